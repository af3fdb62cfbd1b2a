// The breakfast system's pages for customers, riders and the manager.

import type { Page } from "crema-web/pages";
import { say } from "./texts";

export { firstOrder } from "./first_order";
export { invariantsInKorean } from "./texts";

export const system = "breakfast";

export const pages: readonly Page[] = [
  {
    path: "catalogue",
    title: () => say("catalogue"),
    load: () => import("./catalogue"),
    isForCustomers: true,
    roles: ["customer", "manager"],
  },
  {
    path: "my-orders",
    title: () => say("myOrders"),
    load: () => import("./my_orders"),
    isForCustomers: true,
    roles: ["customer", "manager"],
  },
  { path: "delivery", title: () => say("delivery"), load: () => import("./delivery"), roles: ["rider", "manager"] },
  { path: "supply", title: () => say("supply"), load: () => import("./supply"), roles: ["manager"] },
];
