import { session } from "../core/session";
import type { Page } from "../pages";
import { say } from "./texts";

export const devicePages: readonly Page[] = [
  {
    path: "devices",
    title: () => say("devices"),
    load: () => import("./page"),
    roles: ["manager"],
    get unlisted() {
      return !session.value?.deviceRoles;
    },
  },
  {
    path: "join",
    title: () => say("joinTitle"),
    load: () => import("./join"),
    unlisted: true,
    frame: "compact",
    isPublic: () => true,
  },
];
