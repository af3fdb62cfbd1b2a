// Where the pages are served, and what the node has written into the page about its system.

const isInBrowser = typeof document !== "undefined"; // unit tests have no document
const written: DOMStringMap = isInBrowser ? document.documentElement.dataset : {};

/** "" or "/cafeteria": what stands before every path of the node. */
export const prefix = isInBrowser ? new URL("..", import.meta.url).pathname.replace(/\/$/, "") : "";

/** The executable, for commands that a page suggests. */
export const programName = written.program || "crema";

export const systemName = written.system ?? "";

/** The setting shop.currency. Empty: there is none. */
export const nodeCurrency = written.currency ?? "";

/** The codes that the node takes as a currency. */
export const currencyCodes = written.currencies?.split(" ") ?? [];

/** Days and months begin when they do where the shop is, wherever the reader is. */
export const shopZone = written.timeZone || "UTC";

/** The setting http.sseHeartbeatMs. */
export const heartbeatMs = Number(written.heartbeatMs || 15_000);
