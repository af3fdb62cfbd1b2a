// The entry point: determines the system and the user, and renders the page for the URL.

import "./style.css"; // first: the styles of parts and pages override it
import { type ComponentType, render } from "preact";
import { useEffect, useState } from "preact/hooks";
import { consolePages } from "./console/pages";
import { applyPreferences } from "./core/preferences";
import { place, startRouter } from "./core/router";
import { awaitSession, identityOf, session, signInNeeded, watchSession } from "./core/session";
import { systemName } from "./core/site";
import {
  findPage,
  type Page,
  type PageProps,
  pagesOfModules,
  pagesOfSystem,
  type Storefront,
  useStorefront,
} from "./pages";
import { Frame } from "./parts/frame";
import { isForCustomers } from "./parts/notices";
import { Empty, Loading, Redirect } from "./parts/shown";
import { say } from "./parts/texts";
import { SignIn } from "./welcome/sign_in";
import { say as sayWelcome } from "./welcome/texts";

const welcome: Page = { path: "", title: () => sayWelcome("welcome"), load: () => import("./welcome/welcome") };
// The sign-in route for public pages. It requires a session, then redirects to the home page.
const signIn: Page = {
  path: "sign-in",
  title: () => sayWelcome("signInAt"),
  load: async () => ({ default: () => <Redirect to="" /> }),
  get unlisted() {
    return !signInNeeded.value;
  },
};
const menus = [
  { title: systemName, pages: [welcome, ...pagesOfSystem, ...pagesOfModules, signIn] },
  { title: say("console"), pages: consolePages },
];
const pages = menus.flatMap(menu => menu.pages);

// A chunk failed to load: the node is down or serves a newer version. Reloads the page once the node responds.
async function beginAnew(): Promise<never> {
  await awaitSession();
  location.reload();
  return new Promise(() => undefined);
}

function Present({ page, rest, brand }: { page: Page; rest: string; brand: string }) {
  const [loaded, setLoaded] = useState<{ page: Page; Draw: ComponentType<PageProps> }>();
  const title = `${page.title()} · ${brand}`;
  useEffect(() => {
    document.title = title;
  }, [title]);
  useEffect(() => {
    isForCustomers.value = page.isForCustomers === true;
  }, [page]);
  useEffect(() => {
    let wanted = true;
    page
      .load()
      .catch(beginAnew)
      .then(({ default: Draw }) => wanted && setLoaded({ page, Draw }));
    return () => {
      wanted = false;
    };
  }, [page]);
  return loaded?.page === page ? <loaded.Draw key={rest} rest={rest} /> : <Loading />;
}

const isOfConsole = (page: Page | undefined) => page !== undefined && consolePages.includes(page);

function frameOf(page: Page | undefined, hasStorefront: boolean) {
  return page?.frame ?? (hasStorefront && !isOfConsole(page) ? "compact" : "console");
}

function Site({ found, storefront }: { found: ReturnType<typeof findPage>; storefront: Storefront | undefined }) {
  const now = session.value;
  const page = found?.page;
  const brand = storefront?.name ?? "Crema";
  const isPublic = page?.isPublic?.() === true;
  const needsSignIn = signInNeeded.value !== undefined && !isPublic;
  const hasPage = !now?.asks || now.signedIn || isPublic;
  // When a session expires, the page is only hidden, so the same user gets it back with all input.
  return (
    <Frame kind={frameOf(page, storefront !== undefined)} brand={brand} menus={hasPage && !needsSignIn ? menus : []}>
      {needsSignIn && <SignIn />}
      {hasPage && (
        <div key={isPublic ? "public" : identityOf(now)} hidden={needsSignIn}>
          {found ? <Present {...found} brand={brand} /> : <Empty>{say("notFound")}</Empty>}
        </div>
      )}
    </Frame>
  );
}

function App() {
  const found = findPage(pages, place.value.path);
  // The console does not depend on the system's data: operators need it most when those are unavailable.
  const loaded = useStorefront(session.value !== undefined && !isOfConsole(found?.page));
  const storefront = loaded === "loading" ? undefined : loaded;
  const isLoading = !session.value || loaded === "loading";
  const home = found?.page === welcome ? storefront?.home : undefined;
  if (isLoading || home) return <main class="none">{home ? <Redirect to={home} /> : <Loading />}</main>;
  return <Site found={found} storefront={storefront} />;
}

applyPreferences();
startRouter();
watchSession();
render(<App />, document.body);
