// What operators use.

import type { Page } from "../pages";
import { say } from "./texts";

const roles = ["operator"];

export const consolePages: readonly Page[] = [
  { path: "console", title: () => say("overview"), load: async () => (await import("./overview")).Overview, roles },
  { path: "console/books", title: () => say("books"), load: async () => (await import("./books")).Books, roles },
  {
    path: "console/supervision",
    title: () => say("supervision"),
    load: async () => (await import("./supervision")).Supervision,
    roles,
  },
  {
    path: "console/contexts",
    title: () => say("contexts"),
    load: async () => (await import("./contexts")).Contexts,
    roles,
  },
  { path: "console/faults", title: () => say("faults"), load: async () => (await import("./faults")).Faults, roles },
  { path: "console/trace", title: () => say("trace"), load: async () => (await import("./trace")).Trace, roles },
  { path: "console/stuck", title: () => say("stuck"), load: async () => (await import("./stuck")).Stuck, roles },
  {
    path: "console/events",
    title: () => say("events"),
    load: async () => (await import("./events")).Events,
    roles: ["operator", "manager"],
  },
  { path: "console/groups", title: () => say("groups"), load: async () => (await import("./groups")).Groups, roles },
  {
    path: "console/data",
    title: () => say("data"),
    load: async () => (await import("./data")).Data,
    roles: ["operator", "manager"],
  },
  {
    path: "console/cluster",
    title: () => say("cluster"),
    load: async () => (await import("./cluster")).Cluster,
    roles,
  },
  {
    path: "console/settings",
    title: () => say("settings"),
    load: async () => (await import("./settings")).Settings,
    roles,
  },
];
