// The café's pages for guests, staff and the manager.

import { own } from "crema-web/core/session";
import type { Page } from "crema-web/pages";
import { say } from "./texts";

export { useStorefront } from "./in_shop";
export { roleNames } from "./roles";
export { invariantsInKorean } from "./texts";

const staff = ["barista", "manager"];
const isPublic = () => true;

export const pages: readonly Page[] = [
  { path: "shop", title: () => say("shop"), load: () => import("./shop"), isForCustomers: true, isPublic },
  { path: "counter", title: () => say("counter"), load: () => import("./counter"), roles: staff },
  { path: "barista", title: () => say("barista"), load: () => import("./barista"), roles: staff },
  { path: "receipts", title: () => say("receipts"), load: () => import("./receipts"), roles: staff },
  { path: "day", title: () => say("day"), load: () => import("./day"), roles: ["manager"] },
  { path: "report", title: () => say("report"), load: () => import("./report"), roles: ["manager"] },
  { path: "products", title: () => say("products"), load: () => import("./products"), roles: ["manager"] },
  { path: "poster", title: () => say("poster"), load: () => import("./poster"), roles: ["manager"] },
  {
    path: "wall",
    title: () => say("wall"),
    load: () => import("./wall"),
    roles: ["display", ...staff],
    frame: "none",
  },
  { path: "set-up", title: () => say("setUp"), load: () => import("./set_up"), roles: ["manager"] },
  {
    path: "personal-data",
    title: () => say("personalData"),
    load: () => import("./personal_data"),
    roles: ["manager"],
  },
  {
    path: "order",
    title: () => say("recentOrders"),
    load: () => import("./order"),
    isForCustomers: true,
    isPublic,
    get unlisted() {
      return own("phoneNumber") !== "";
    },
  },
  {
    path: "my-orders",
    title: () => say("myOrders"),
    load: () => import("./my_orders"),
    isForCustomers: true,
    roles: ["customer"],
    get unlisted() {
      return own("phoneNumber") === "";
    },
  },
];
