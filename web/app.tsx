// Starts the pages: finds out which system this is and who reads, and shows the page that the address names.

import "./style.css"; // first: the styles of parts and pages override it
import { type ComponentType, render } from "preact";
import { useEffect, useState } from "preact/hooks";
import { consolePages } from "./console/pages";
import { applyPreferences } from "./core/preferences";
import { place, startRouter } from "./core/router";
import { awaitSession, identityOf, session, signInNeeded, watchSession } from "./core/session";
import { systemName } from "./core/site";
import { findPage, type Page, type PageProps, pagesOfSystem } from "./pages";
import { Frame } from "./parts/frame";
import { Empty, Loading } from "./parts/shown";
import { say } from "./parts/texts";
import { SignIn } from "./welcome/sign_in";
import { say as sayWelcome } from "./welcome/texts";

const welcome: Page = { path: "", title: () => sayWelcome("welcome"), load: () => import("./welcome/welcome") };
const menus = [
  { title: systemName, pages: [welcome, ...pagesOfSystem] },
  { title: say("console"), pages: consolePages },
];
const pages = menus.flatMap(menu => menu.pages);

// A part that did not come: the node is away, or serves a newer version. Once it answers, the page begins anew.
async function beginAnew(): Promise<never> {
  await awaitSession();
  location.reload();
  return new Promise(() => undefined);
}

function Present({ page, rest }: { page: Page; rest: string }) {
  const [loaded, setLoaded] = useState<{ page: Page; Draw: ComponentType<PageProps> }>();
  useEffect(() => {
    document.title = `${page.title()} · Crema`;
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

function App() {
  const now = session.value;
  const found = findPage(pages, place.value.path);
  const needsSignIn = signInNeeded.value !== undefined;
  const hasPage = now !== undefined && (!now.asks || now.signedIn);
  // After a sign-in has expired, the page is only hidden: the same person finds it again as it was, with all that was typed.
  return (
    <Frame menus={hasPage && !needsSignIn ? menus : []}>
      {!now && <Loading />}
      {needsSignIn && <SignIn />}
      {hasPage && (
        <div key={identityOf(now)} hidden={needsSignIn}>
          {found ? <Present {...found} /> : <Empty>{say("notFound")}</Empty>}
        </div>
      )}
    </Frame>
  );
}

applyPreferences();
startRouter();
watchSession();
render(<App />, document.body);
