// Every page there is: its address, its name in the menu, who has a use for it, and the file that draws it, loaded when it is first shown.

import ofSystems from "pages of systems";
import type { ComponentType } from "preact";
import { hasRole } from "./core/session";
import { systemName } from "./core/site";

export interface PageProps {
  /** What stands in the address behind the page's own path: "order/11" of console/trace/order/11. */
  readonly rest: string;
}

export interface Page {
  readonly path: string;
  readonly title: () => string;
  readonly load: () => Promise<{ default: ComponentType<PageProps> }>;
  /** Roles that have a use for it; none: everybody. */
  readonly roles?: readonly string[];
  /** Not in the menu: other pages lead there. */
  readonly unlisted?: boolean;
  /** Whether it is shown without a sign-in. */
  readonly isPublic?: () => boolean;
  /** "compact": a header of one line. "none": the page has the whole screen. By default, see Storefront. */
  readonly frame?: "compact" | "none";
}

/** A business with a name of its own. Its pages have a compact header with that name, in place of the console's navigation. */
export interface Storefront {
  readonly name: string;
  /** The path of the page that the reader starts on. */
  readonly home: string;
}

/** What behaviors/SYSTEM/pages/pages.ts exports. */
export interface SystemPages {
  readonly pages: readonly Page[];
  /** A hook. It reads nothing unless `isNeeded`. Undefined: there is no storefront. */
  readonly useStorefront?: (isNeeded: boolean) => Storefront | "loading" | undefined;
  /** What the Devices page calls the system's roles. */
  readonly roleNames?: Readonly<Record<string, () => string>>;
}

/** Those of behaviors/SYSTEM/pages/. A system without any has the console's Data page. */
export const pagesOfSystem: readonly Page[] = ofSystems[systemName]?.pages ?? [];

export const roleNames = ofSystems[systemName]?.roleNames ?? {};

export const useStorefront = ofSystems[systemName]?.useStorefront ?? (() => undefined);

/** Whether the reader is shown a link to it. */
export const isListed = ({ unlisted, roles, isPublic }: Page) =>
  !unlisted && (!roles || isPublic?.() || hasRole(...roles));

/** The page whose path begins the address, and what is behind it. */
export function findPage(pages: readonly Page[], path: string): { page: Page; rest: string } | undefined {
  const found = pages
    .filter(page => path === page.path || path.startsWith(`${page.path}/`) || page.path === "")
    .sort((a, b) => b.path.length - a.path.length)[0];
  if (!found || (found.path === "" && path !== "")) return undefined;
  return { page: found, rest: path.slice(found.path.length).replace(/^\//, "") };
}
