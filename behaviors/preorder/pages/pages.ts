// The pages for customers who pre-order a phone.

import type { Page } from "../../../web/pages";
import { say } from "./texts";

const roles = ["customer", "manager"];

export const pages: readonly Page[] = [
  { path: "reserve", title: () => say("reserve"), load: () => import("./reserve"), roles },
  { path: "reservations", title: () => say("myReservations"), load: () => import("./reservations"), roles },
  { path: "receipt", title: () => say("receipt"), load: () => import("./receipt"), roles, unlisted: true },
];
