// The cafeteria's pages for customers, baristas and the manager.

import { hasRole } from "crema-web/core/session";
import type { FirstOrder, Page } from "crema-web/pages";
import { say } from "./texts";

export { invariantsInKorean } from "./texts";

export const system = "cafeteria";

const customers = ["customer", "manager"];

export const pages: readonly Page[] = [
  { path: "shop", title: () => say("shop"), load: () => import("./shop"), isForCustomers: true, roles: customers },
  { path: "barista", title: () => say("barista"), load: () => import("./barista"), roles: ["barista", "manager"] },
  {
    path: "my-orders",
    title: () => say("myOrders"),
    load: () => import("./my_orders"),
    isForCustomers: true,
    roles: customers,
  },
  {
    path: "sales",
    title: () => say(hasRole("manager") ? "sales" : "myMonths"),
    load: () => import("./sales"),
    isForCustomers: true,
    roles: customers,
  },
];

export const firstOrder: FirstOrder = {
  label: () => say("firstOrder"),
  collection: "orders",
  crashes: "payment",
  stops: "drink",
  setUp: [],
  body: async () => ({ phoneNumber: "01012345678", productName: "coffee", qty: 2, amt: 1000 }),
};
