// The base path, and the system's configuration that the node embeds in the page.

const isInBrowser = typeof document !== "undefined"; // unit tests have no document
const written: DOMStringMap = isInBrowser ? document.documentElement.dataset : {};

/** "" or "/cafeteria": the prefix of all API paths. */
export const prefix = isInBrowser ? new URL("..", import.meta.url).pathname.replace(/\/$/, "") : "";

/** The executable, for commands that a page suggests. */
export const programName = written.program || "crema";

export const systemName = written.system ?? "";

/** The modules that the program has. */
export const moduleNames = written.modules?.split(" ") ?? [];

/** The name of each shard's microservice, indexed by shard. A shard that belongs to no microservice has no name. */
export const microserviceNames = written.microservices?.split(",") ?? [];

/** The currency codes that the node accepts. */
export const currencyCodes = written.currencies?.split(" ") ?? [];

/** Days and months follow the node's time zone, not the user's. */
export const nodeTimeZone = written.timeZone || "UTC";

/** The value of http.sseHeartbeatMs. */
export const heartbeatMs = Number(written.heartbeatMs || 15_000);
