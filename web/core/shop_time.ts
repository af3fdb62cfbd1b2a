// The day where the shop is: days and months begin when they do there, wherever the reader is. The node writes the time zone into the page.

export const shopZone = (typeof document !== "undefined" && document.documentElement.dataset.timeZone) || "UTC";

/** "2026-12-21". */
export const dayInShop = (at = new Date(), timeZone = shopZone): string =>
  new Intl.DateTimeFormat("sv-SE", { dateStyle: "short", timeZone }).format(at); // Swedes write dates as ISO 8601 has them
