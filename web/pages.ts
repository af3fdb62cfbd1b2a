// The page registry: each page's path, menu name, roles and lazily loaded module.

import ofSystems from "pages of systems";
import type { ComponentType } from "preact";
import type { AnyRow } from "./core/rows";
import { hasRole } from "./core/session";
import { moduleNames, systemName } from "./core/site";
import { declaredInKorean } from "./core/texts";
import { filledSlots, type Slots } from "./parts/slot";

export interface PageProps {
  /** The part of the URL after the page's own path: "order/11" of console/trace/order/11. */
  readonly rest: string;
}

export interface Page {
  readonly path: string;
  readonly title: () => string;
  readonly load: () => Promise<{ default: ComponentType<PageProps> }>;
  /** The roles that use the page. If absent, everyone. */
  readonly roles?: readonly string[];
  /** If true, the page is not in the menu, and is reached by links on other pages. */
  readonly unlisted?: boolean;
  /** The page's users are customers. They read why a request failed in plain words, and never the node's own message. */
  readonly isForCustomers?: boolean;
  /** Whether the page is shown without a sign-in. */
  readonly isPublic?: () => boolean;
  /** "compact": a header of one line. "none": the page has the whole screen. By default, see Storefront. */
  readonly frame?: "compact" | "none";
}

/** A business with a name of its own. Its pages have a compact header with that name, in place of the console's navigation. */
export interface Storefront {
  readonly name: string;
  /** The path of the page that the user starts on. */
  readonly home: string;
}

/** The sample order that the welcome page places with one click, and then traces. */
export interface FirstOrder {
  readonly label: () => string;
  readonly collection: string;
  readonly body: () => Promise<object>;
  /** A context that takes part in the order. The visitor can crash its actor. */
  readonly crashes: string;
  /** An asynchronous context: orders succeed while it is stopped. */
  readonly stops: string;
  /** Collections that are filled when the system is set up. Once one has a row, no sample order is offered. */
  readonly setUp: readonly string[];
  /** Rows of `setUp` that do not count, because `body` created them. */
  readonly isSample?: (row: AnyRow) => boolean;
}

/** The exports of the file pages.ts in a directory of pages. */
export interface SystemPages {
  /** The system that has these pages. If absent, every system of the program. */
  readonly system?: string;
  /** The module that has these pages. A program without it does not show them. */
  readonly moduleName?: string;
  readonly pages: readonly Page[];
  readonly slots?: Slots;
  /** Whether the header leaves out the button for signing out. */
  readonly hidesSignOut?: () => boolean;
  /** A hook that returns the storefront, or undefined if there is none. It sends no request unless `isNeeded` is true. */
  readonly useStorefront?: (isNeeded: boolean) => Storefront | "loading" | undefined;
  /** The names under which pages display the system's roles. */
  readonly roleNames?: Readonly<Record<string, () => string>>;
  readonly firstOrder?: FirstOrder;
  /** For the Invariants page: the sentences and sides of the system's invariants, keyed by their English text. */
  readonly invariantsInKorean?: Readonly<Record<string, string>>;
}

const own = ofSystems.filter(
  ({ system = systemName, moduleName }) => system === systemName && (!moduleName || moduleNames.includes(moduleName)),
);

/** The export of this name. Only one directory of a system may have it. */
function exported<Name extends keyof SystemPages>(name: Name): SystemPages[Name] | undefined {
  const found = own.filter(exports => name in exports);
  if (found.length > 1) console.error(`Several pages.ts of ${systemName} export ${name}. Only the first is used.`);
  return found[0]?.[name];
}

/** The system's own pages. A system without any shows the console's Data page instead. */
export const pagesOfSystem: readonly Page[] = own.flatMap(({ pages, moduleName }) => (moduleName ? [] : pages));

export const pagesOfModules: readonly Page[] = own.flatMap(({ pages, moduleName }) => (moduleName ? pages : []));

export const hidesSignOut = () => own.some(exports => exports.hidesSignOut?.());

export const roleNames = exported("roleNames") ?? {};

export const firstOrder = exported("firstOrder");

for (const { invariantsInKorean, slots } of own) {
  Object.assign(declaredInKorean, invariantsInKorean);
  if (slots) filledSlots.push(slots);
}

export const useStorefront = exported("useStorefront") ?? (() => undefined);

/** Whether the menu shows the page to this user. */
export const isListed = ({ unlisted, roles, isPublic }: Page) =>
  !unlisted && (!roles || isPublic?.() || hasRole(...roles));

/** Finds the page by path prefix, and returns the rest of the path. */
export function findPage(pages: readonly Page[], path: string): { page: Page; rest: string } | undefined {
  const found = pages
    .filter(page => path === page.path || path.startsWith(`${page.path}/`) || page.path === "")
    .sort((a, b) => b.path.length - a.path.length)[0];
  if (!found || (found.path === "" && path !== "")) return undefined;
  return { page: found, rest: path.slice(found.path.length).replace(/^\//, "") };
}
