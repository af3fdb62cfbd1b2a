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
}

/** Those of behaviors/SYSTEM/pages/. A system without any has the console's Data page. */
export const pagesOfSystem: readonly Page[] = ofSystems[systemName] ?? [];

/** Whether the reader is shown a link to it. */
export const isListed = ({ unlisted, roles }: Page) => !unlisted && (!roles || hasRole(...roles));

/** The page whose path begins the address, and what is behind it. */
export function findPage(pages: readonly Page[], path: string): { page: Page; rest: string } | undefined {
  const found = pages
    .filter(page => path === page.path || path.startsWith(`${page.path}/`) || page.path === "")
    .sort((a, b) => b.path.length - a.path.length)[0];
  if (!found || (found.path === "" && path !== "")) return undefined;
  return { page: found, rest: path.slice(found.path.length).replace(/^\//, "") };
}
