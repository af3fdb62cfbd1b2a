// What customers, baristas and the manager of a cafeteria use.

import { hasRole, session } from "../../../web/core/session";
import type { Page } from "../../../web/pages";
import { isCafe } from "./in_shop";
import { say } from "./texts";

export { useStorefront } from "./in_shop";

const customers = ["customer", "manager"];

export const pages: readonly Page[] = [
  { path: "shop", title: () => say("shop"), load: () => import("./shop"), roles: customers, isPublic: isCafe },
  { path: "barista", title: () => say("barista"), load: () => import("./barista"), roles: ["barista", "manager"] },
  { path: "my-orders", title: () => say("myOrders"), load: () => import("./my_orders"), roles: customers },
  {
    path: "sales",
    title: () => say(hasRole("manager") ? "sales" : "myMonths"),
    load: () => import("./sales"),
    roles: customers,
  },
  { path: "report", title: () => say("report"), load: () => import("./report"), roles: ["manager"] },
  { path: "set-up", title: () => say("setUp"), load: () => import("./set_up"), roles: ["manager"] },
  {
    path: "order",
    title: () => say("recentOrders"),
    load: () => import("./order"),
    isPublic: isCafe,
    get unlisted() {
      return !isCafe() || session.value?.signedIn === true;
    },
  },
];
