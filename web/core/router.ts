// The client-side router for paths below /ui/. Links are ordinary anchors; internal ones navigate without a page load.

import { signal } from "@preact/signals";
import { prefix } from "./site";

interface Place {
  /** The path below /ui/, without leading and trailing slashes: "console/trace/order/11". */
  readonly path: string;
  readonly query: URLSearchParams;
}

const root = `${prefix}/ui/`;

function placeNow(): Place {
  const { pathname, searchParams } = new URL(location.href);
  return { path: pathname.slice(root.length).replace(/\/$/, ""), query: searchParams };
}

export const place = signal(typeof location === "undefined" ? { path: "", query: new URLSearchParams() } : placeNow());

/** The address of a page: href("console/invariants"). */
export const href = (path: string) => root + path;

/** Navigates to a page. `replace` replaces the current entry of the browser's history. */
export function go(path: string, { replace = false } = {}): void {
  history[replace ? "replaceState" : "pushState"](null, "", href(path));
  place.value = placeNow();
  if (!replace) scrollTo(0, 0);
}

/** Updates the current page's query string, so that a search can be shared as a link. */
export function setQuery(changes: Readonly<Record<string, string | undefined>>): void {
  const query = new URLSearchParams(place.value.query);
  for (const [name, value] of Object.entries(changes)) value ? query.set(name, value) : query.delete(name);
  go(query.size > 0 ? `${place.value.path}?${query}` : place.value.path, { replace: true });
}

const isPlainClick = ({ button, defaultPrevented, metaKey, ctrlKey, shiftKey, altKey }: MouseEvent) =>
  button === 0 && !defaultPrevented && !(metaKey || ctrlKey || shiftKey || altKey);

export function startRouter(): void {
  addEventListener("popstate", () => {
    place.value = placeNow();
  });
  addEventListener("click", event => {
    const link = (event.target as Element).closest?.("a");
    if (!link || link.target || link.download || !isPlainClick(event)) return;
    const url = new URL(link.href);
    const isOurs = url.origin === location.origin && url.pathname.startsWith(root);
    if (!isOurs || (url.hash && url.pathname + url.search === location.pathname + location.search)) return;
    event.preventDefault();
    go(url.pathname.slice(root.length) + url.search + url.hash);
  });
}
