// The frame around every page: menu, signed-in user, language, colours, and the staleness warning.

import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { isBehind, isOutOfDate, missingShards } from "../core/freshness";
import { useLoaded } from "../core/live";
import { language, type Theme, theme } from "../core/preferences";
import { href, place } from "../core/router";
import { hasRole, loadSession, session, signInNeeded, signOut } from "../core/session";
import { findPage, hidesSignOut, isListed, type Page } from "../pages";
import { Act } from "./act";
import { keepFocus } from "./focus";
import { Notices, namesOfShards } from "./notices";
import { say } from "./texts";
import "./frame.css";

interface Menu {
  readonly title: string;
  readonly pages: readonly Page[];
}

function Links({ pages, here }: { pages: readonly Page[]; here: Page | undefined }) {
  return (
    <ul>
      {pages.map(page => (
        <li key={page.path}>
          <a href={href(page.path)} aria-current={page === here ? "page" : undefined}>
            {page.title()}
          </a>
        </li>
      ))}
    </ul>
  );
}

function Section({ title, pages }: Menu) {
  const shown = pages.filter(isListed);
  if (shown.length === 0) return null;
  return (
    <section>
      <h2>{title}</h2>
      <Links pages={shown} here={findPage(pages, place.value.path)?.page} />
    </section>
  );
}

const themes: readonly Theme[] = ["auto", "light", "dark"];
const themeNames = { auto: "themeAuto", light: "themeLight", dark: "themeDark" } as const;

function LanguageButton() {
  const nextLanguage = () => {
    language.value = language.value === "ko" ? "en" : "ko";
  };
  return (
    <button type="button" class="quiet" onClick={nextLanguage}>
      {say("language")}
    </button>
  );
}

function Choices({ children }: { children?: ComponentChildren }) {
  const now = session.value;
  const nextTheme = () => {
    theme.value = themes[(themes.indexOf(theme.value) + 1) % themes.length] ?? "auto";
  };
  return (
    <div class="row choices">
      {now?.signedIn && <span>{now.name}</span>}
      {now?.signedIn && !hidesSignOut() && (
        <Act kind="quiet" onAct={signOut}>
          {say("signOut")}
        </Act>
      )}
      {children}
      <button type="button" class="quiet" onClick={nextTheme}>
        {say(themeNames[theme.value])}
      </button>
    </div>
  );
}

// The frame watches the session, so that even a page without data notices that the node is unreachable or the sign-in has expired.
function OutOfDate({ hasPage }: { hasPage: boolean }) {
  const isSignedIn = !signInNeeded.value;
  const after = isSignedIn && hasRole("manager") ? { after: { when: () => false } } : {};
  useLoaded(session.value && "/session", { read: loadSession, ...after });
  const names = namesOfShards(missingShards.value);
  const partly = names ? say("incomplete", { names }) : isBehind.value && say("behind");
  const warning = isOutOfDate.value ? say("lost") : partly;
  return (
    <div role="status" class="warning-place">
      {warning && hasPage && <p class="lost">{warning}</p>}
    </div>
  );
}

interface NavigationProps {
  readonly brand: string;
  /** The system's menu, followed by the console's menu. Empty while no page is shown. */
  readonly menus: readonly Menu[];
}

function useMenuButton() {
  const [isOpen, setOpen] = useState(false);
  useEffect(() => setOpen(false), [place.value]);
  useEffect(() => {
    if (!isOpen) return;
    const end = new AbortController();
    const { signal } = end;
    addEventListener("keydown", ({ key }) => key === "Escape" && setOpen(false), { signal });
    document.querySelector("main")?.addEventListener("click", () => setOpen(false), { signal });
    return () => end.abort();
  }, [isOpen]);
  const button = {
    class: "quiet menu",
    "aria-expanded": isOpen,
    "aria-controls": "menu",
    onClick: () => setOpen(!isOpen),
  };
  return { isOpen, button };
}

function ConsoleNavigation({ brand, menus }: NavigationProps) {
  const { isOpen, button } = useMenuButton();
  return (
    <>
      <header>
        <a class="brand" href={href("")}>
          {brand}
        </a>
        <button type="button" {...button}>
          {say("menu")}
        </button>
        <Choices>
          <LanguageButton />
        </Choices>
      </header>
      <nav id="menu" class={isOpen ? "open" : ""} aria-label={say("menu")}>
        {menus.map(menu => (
          <Section key={menu.title} {...menu} />
        ))}
      </nav>
    </>
  );
}

const LINKS_IN_HEADER = 5;

function CompactNavigation({ brand, menus: [own, ...others] }: NavigationProps) {
  const { isOpen, button } = useMenuButton();
  const pages = own?.pages.filter(page => page.path !== "" && isListed(page)) ?? [];
  const here = findPage(pages, place.value.path)?.page;
  // Every other menu is one link, to its first page.
  const entrances = others.flatMap(menu =>
    menu.pages
      .filter(isListed)
      .slice(0, 1)
      .map(page => ({ ...page, title: () => menu.title })),
  );
  return (
    <>
      <header class="compact">
        <a class="brand" href={href("")}>
          {brand}
        </a>
        {pages.length > 1 && <Links pages={pages.slice(0, LINKS_IN_HEADER)} here={here} />}
        <LanguageButton />
        <button type="button" {...button} aria-label={say("menu")}>
          <svg width="20" height="20" viewBox="0 0 20 20" aria-hidden="true">
            <path d="M2 4h16M2 10h16M2 16h16" stroke="currentColor" stroke-width="2" stroke-linecap="round" />
          </svg>
        </button>
      </header>
      <nav id="menu" class={isOpen ? "compact open" : "compact"} aria-label={say("menu")}>
        <Links pages={[...pages, ...entrances]} here={here} />
        <Choices />
      </nav>
    </>
  );
}

interface Props extends NavigationProps {
  readonly kind: "console" | "compact" | "none";
  readonly children: ComponentChildren;
}

export function Frame({ kind, children, ...navigation }: Props) {
  useEffect(keepFocus, []);
  // The skip link must not change the address, because the URL fragment may hold a key that the page needs.
  const skip = (event: Event) => {
    event.preventDefault();
    document.querySelector("main")?.focus();
  };
  return (
    <>
      {/* biome-ignore lint/a11y/useValidAnchor: screen readers expect a link here */}
      <a class="skip" href="#content" onClick={skip}>
        {say("skip")}
      </a>
      {kind === "console" && <ConsoleNavigation {...navigation} />}
      {kind === "compact" && <CompactNavigation {...navigation} />}
      <main id="content" class={kind} tabIndex={-1}>
        <OutOfDate hasPage={navigation.menus.length > 0} />
        {children}
      </main>
      <Notices hasPage={navigation.menus.length > 0} />
    </>
  );
}
