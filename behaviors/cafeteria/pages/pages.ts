// What customers, baristas and the manager of a cafeteria use.

import { hasRole } from "../../../web/core/session";
import type { Page } from "../../../web/pages";
import { say } from "./texts";

export const pages: readonly Page[] = [
  {
    path: "shop",
    title: () => say("shop"),
    load: async () => (await import("./shop")).Shop,
    roles: ["customer", "manager"],
  },
  {
    path: "barista",
    title: () => say("barista"),
    load: async () => (await import("./barista")).Barista,
    roles: ["barista", "manager"],
  },
  {
    path: "my-orders",
    title: () => say("myOrders"),
    load: async () => (await import("./my_orders")).MyOrders,
    roles: ["customer", "manager"],
  },
  {
    path: "sales",
    title: () => say(hasRole("manager") ? "sales" : "myMonths"),
    load: async () => (await import("./sales")).Sales,
    roles: ["customer", "manager"],
  },
  {
    path: "report",
    title: () => say("report"),
    load: async () => (await import("./report")).Report,
    roles: ["manager"],
  },
  {
    path: "set-up",
    title: () => say("setUp"),
    load: async () => (await import("./set_up")).SetUpPage,
    roles: ["manager"],
  },
];
