// The hotel's pages for guests, hosts and the manager.

import type { Page } from "crema-web/pages";
import { say } from "./texts";

export { firstOrder } from "./first_order";
export { invariantsInKorean } from "./texts";

export const system = "hotel";

export const pages: readonly Page[] = [
  {
    path: "rooms",
    title: () => say("rooms"),
    load: () => import("./rooms"),
    isForCustomers: true,
    roles: ["guest", "manager"],
  },
  {
    path: "stays",
    title: () => say("myStays"),
    load: () => import("./stays"),
    isForCustomers: true,
    roles: ["guest", "manager"],
  },
  {
    path: "host",
    title: () => say("host"),
    load: () => import("./host"),
    isForCustomers: true,
    roles: ["host", "manager"],
  },
  {
    path: "notifications",
    title: () => say("notifications"),
    load: () => import("./notifications"),
    roles: ["manager"],
  },
];
