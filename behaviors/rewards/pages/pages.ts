// The rewards system's pages for customers.

import type { FirstOrder, Page } from "crema-web/pages";
import { say } from "./texts";

export { invariantsInKorean } from "./texts";

const roles = ["customer", "manager"];

export const system = "rewards";

export const pages: readonly Page[] = [
  { path: "missions", title: () => say("missions"), load: () => import("./missions"), isForCustomers: true, roles },
  { path: "wallet", title: () => say("wallet"), load: () => import("./wallet"), isForCustomers: true, roles },
  {
    path: "exchange",
    title: () => say("exchange"),
    load: () => import("./exchange"),
    isForCustomers: true,
    roles,
    unlisted: true,
  },
  { path: "my-page", title: () => say("myPage"), load: () => import("./my_page"), isForCustomers: true, roles },
];

export const firstOrder: FirstOrder = {
  label: () => say("firstOrder"),
  collection: "missions",
  crashes: "reward",
  stops: "wallet",
  setUp: [],
  body: async () => ({ customerId: 11, status: "Achieved" }),
};
