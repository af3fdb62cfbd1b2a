// The pages of the operators' console.

import type { Page } from "../pages";
import { say } from "./texts";

const roles = ["operator"];
const readers = ["operator", "manager"];

export const consolePages: readonly Page[] = [
  { path: "console", title: () => say("overview"), load: () => import("./overview/page"), roles },
  { path: "console/invariants", title: () => say("invariants"), load: () => import("./invariants/page"), roles },
  { path: "console/faults", title: () => say("faults"), load: () => import("./faults/page"), roles },
  { path: "console/trace", title: () => say("trace"), load: () => import("./trace/page"), roles },
  { path: "console/events", title: () => say("events"), load: () => import("./events/page"), roles: readers },
  { path: "console/data", title: () => say("data"), load: () => import("./data/page"), roles: readers },
  { path: "console/settings", title: () => say("settings"), load: () => import("./settings/page"), roles },
];
