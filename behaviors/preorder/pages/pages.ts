// The pages for customers who pre-order a phone.

import type { FirstOrder, Page } from "crema-web/pages";
import { say } from "./texts";

export { invariantsInKorean } from "./texts";

const roles = ["customer", "manager"];

export const system = "preorder";

export const pages: readonly Page[] = [
  { path: "reserve", title: () => say("reserve"), load: () => import("./reserve"), isForCustomers: true, roles },
  {
    path: "reservations",
    title: () => say("myReservations"),
    load: () => import("./reservations"),
    isForCustomers: true,
    roles,
  },
  {
    path: "receipt",
    title: () => say("receipt"),
    load: () => import("./receipt"),
    isForCustomers: true,
    roles,
    unlisted: true,
  },
];

export const firstOrder: FirstOrder = {
  label: () => say("firstOrder"),
  collection: "preReservations",
  crashes: "payment",
  stops: "receipt",
  setUp: [],
  body: async () => ({ userId: 1, cardNo: "1234-5678-9012-1234" }),
};
