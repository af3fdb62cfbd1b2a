// The pages of the operators' console.

import type { Page } from "../pages";
import { say } from "./texts";

const roles = ["operator"];
const readers = ["operator", "manager"];

export const consolePages: readonly Page[] = [
  { path: "console", title: () => say("overview"), load: () => import("./overview/page"), roles },
  { path: "console/books", title: () => say("books"), load: () => import("./books/page"), roles },
  { path: "console/supervision", title: () => say("supervision"), load: () => import("./supervision/page"), roles },
  { path: "console/contexts", title: () => say("contexts"), load: () => import("./contexts/page"), roles },
  { path: "console/faults", title: () => say("faults"), load: () => import("./faults/page"), roles },
  { path: "console/trace", title: () => say("trace"), load: () => import("./trace/page"), roles },
  { path: "console/stuck", title: () => say("stuck"), load: () => import("./stuck/page"), roles },
  { path: "console/services", title: () => say("services"), load: () => import("./services/page"), roles },
  { path: "console/events", title: () => say("events"), load: () => import("./events/page"), roles: readers },
  { path: "console/groups", title: () => say("groups"), load: () => import("./groups/page"), roles },
  { path: "console/data", title: () => say("data"), load: () => import("./data/page"), roles: readers },
  { path: "console/erasures", title: () => say("erasures"), load: () => import("./erasures/page"), roles: readers },
  { path: "console/cluster", title: () => say("cluster"), load: () => import("./cluster/page"), roles },
  { path: "console/settings", title: () => say("settings"), load: () => import("./settings/page"), roles },
];
