// The hotel's pages for guests, hosts and the manager.

import type { FirstOrder, Page } from "crema-web/pages";
import { say } from "./texts";

export { invariantsInKorean } from "./texts";

export const system = "hotel";

export const pages: readonly Page[] = [
  { path: "rooms", title: () => say("rooms"), load: () => import("./rooms"), roles: ["guest", "manager"] },
  { path: "stays", title: () => say("myStays"), load: () => import("./stays"), roles: ["guest", "manager"] },
  { path: "host", title: () => say("host"), load: () => import("./host"), roles: ["host", "manager"] },
  {
    path: "notifications",
    title: () => say("notifications"),
    load: () => import("./notifications"),
    roles: ["manager"],
  },
];

const day = (daysAhead: number) => new Date(Date.now() + daysAhead * 86_400_000).toISOString().slice(0, 10);

// A random stay in the coming year, likely to be free if the hotel rejects overlaps.
function stay() {
  const arrival = 1 + Math.floor(Math.random() * 360);
  return { startDate: day(arrival), endDate: day(arrival + 3) };
}

export const firstOrder: FirstOrder = {
  label: () => say("firstOrder"),
  collection: "books",
  crashes: "pay",
  stops: "alarm",
  setUp: ["rooms"],
  body: async () => ({ roomId: 1, price: 1000, ...stay(), guestId: 3, hostId: 4 }),
};
