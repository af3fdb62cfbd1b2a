// What stands around every page: the menu, who is signed in, language and colours, and whether the page is current.

import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { isIncomplete, isOutOfDate } from "../core/freshness";
import { useLoaded } from "../core/live";
import { language, type Theme, theme } from "../core/preferences";
import { href, place } from "../core/router";
import { hasRole, loadSession, session, signInNeeded, signOut } from "../core/session";
import { findPage, isListed, type Page } from "../pages";
import { Act } from "./act";
import { Notices } from "./notices";
import { say } from "./texts";

interface Menu {
  readonly title: string;
  readonly pages: readonly Page[];
}

function Links({ title, pages }: Menu) {
  const here = findPage(pages, place.value.path)?.page;
  const shown = pages.filter(isListed);
  if (shown.length === 0) return null;
  return (
    <section>
      <h2>{title}</h2>
      <ul>
        {shown.map(page => (
          <li key={page.path}>
            <a href={href(page.path)} aria-current={page === here ? "page" : undefined}>
              {page.title()}
            </a>
          </li>
        ))}
      </ul>
    </section>
  );
}

const themes: readonly Theme[] = ["auto", "light", "dark"];
const themeNames = { auto: "themeAuto", light: "themeLight", dark: "themeDark" } as const;

function Choices() {
  const now = session.value;
  const nextLanguage = () => {
    language.value = language.value === "ko" ? "en" : "ko";
  };
  const nextTheme = () => {
    theme.value = themes[(themes.indexOf(theme.value) + 1) % themes.length] ?? "auto";
  };
  return (
    <div class="row choices">
      {now?.signedIn && <span>{now.name}</span>}
      {now?.signedIn && (
        <Act kind="quiet" onAct={signOut}>
          {say("signOut")}
        </Act>
      )}
      <button type="button" class="quiet" onClick={nextLanguage}>
        {say("language")}
      </button>
      <button type="button" class="quiet" onClick={nextTheme}>
        {say(themeNames[theme.value])}
      </button>
    </div>
  );
}

// The frame has a source of its own, so that a page without data also learns that the node is gone or the sign-in has expired.
function OutOfDate() {
  const isSignedIn = !signInNeeded.value;
  const after = isSignedIn && hasRole("manager") ? { after: { when: () => false } } : {};
  useLoaded(session.value && "/session", { read: loadSession, ...after });
  return (
    <div role="status">
      {isOutOfDate.value && isSignedIn && <p class="lost">{say("lost")}</p>}
      {isIncomplete.value && !isOutOfDate.value && isSignedIn && <p class="lost">{say("incomplete")}</p>}
    </div>
  );
}

export function Frame({ menus, children }: { menus: readonly Menu[]; children: ComponentChildren }) {
  const [open, setOpen] = useState(false);
  const toggle = () => setOpen(!open);
  useEffect(() => setOpen(false), [place.value.path]);
  return (
    <>
      <a class="skip" href="#content">
        {say("skip")}
      </a>
      <header>
        <a class="brand" href={href("")}>
          Crema
        </a>
        <button type="button" class="quiet menu" aria-expanded={open} aria-controls="menu" onClick={toggle}>
          {say("menu")}
        </button>
        <Choices />
      </header>
      <nav id="menu" class={open ? "open" : ""} aria-label={say("menu")}>
        {menus.map(menu => (
          <Links key={menu.title} {...menu} />
        ))}
      </nav>
      <main id="content" tabIndex={-1}>
        <OutOfDate />
        {children}
      </main>
      <Notices />
    </>
  );
}
