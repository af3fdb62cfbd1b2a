// The hotel's pages for guests, hosts and the manager.

import type { Page } from "crema-web/pages";
import { say } from "./texts";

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
