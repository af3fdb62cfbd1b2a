// The cafeteria's pages for customers, baristas and the manager.

import { hasRole, session } from "crema-web/core/session";
import type { FirstOrder, Page } from "crema-web/pages";
import { isCafe } from "./in_shop";
import { say } from "./texts";

export { useStorefront } from "./in_shop";
export { roleNames } from "./roles";
export { booksInKorean } from "./texts";

const customers = ["customer", "manager"];
const staff = ["barista", "manager"];

const inCafeOnly = (page: Page): Page => ({
  ...page,
  get unlisted() {
    return !isCafe();
  },
});

export const system = "cafeteria";

export const pages: readonly Page[] = [
  { path: "shop", title: () => say("shop"), load: () => import("./shop"), roles: customers, isPublic: isCafe },
  inCafeOnly({ path: "counter", title: () => say("counter"), load: () => import("./counter"), roles: staff }),
  { path: "barista", title: () => say("barista"), load: () => import("./barista"), roles: staff },
  inCafeOnly({ path: "receipts", title: () => say("receipts"), load: () => import("./receipts"), roles: staff }),
  inCafeOnly({ path: "day", title: () => say("day"), load: () => import("./day"), roles: ["manager"] }),
  { path: "my-orders", title: () => say("myOrders"), load: () => import("./my_orders"), roles: customers },
  {
    path: "sales",
    title: () => say(hasRole("manager") ? "sales" : "myMonths"),
    load: () => import("./sales"),
    roles: customers,
  },
  { path: "report", title: () => say("report"), load: () => import("./report"), roles: ["manager"] },
  { path: "products", title: () => say("products"), load: () => import("./products"), roles: ["manager"] },
  inCafeOnly({ path: "poster", title: () => say("poster"), load: () => import("./poster"), roles: ["manager"] }),
  inCafeOnly({
    path: "wall",
    title: () => say("wall"),
    load: () => import("./wall"),
    roles: ["display", ...staff],
    frame: "none",
  }),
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

export const firstOrder: FirstOrder = {
  label: () => say("firstOrder"),
  collection: "orders",
  crashes: "payment",
  stops: "drink",
  setUp: ["shops", "products"],
  body: async () => ({ phoneNumber: "01012345678", productName: "coffee", qty: 2, amt: 1000 }),
};
