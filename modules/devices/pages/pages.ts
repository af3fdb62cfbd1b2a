import { session } from "crema-web/core/session";
import type { Page } from "crema-web/pages";
import { HowToJoin } from "./how_to_join";
import { deviceOf, deviceRolesOf } from "./session";
import { say } from "./texts";

export const moduleName = "devices";

export const slots = { signIn: HowToJoin };

// A device would need a new link after one wrong tap.
export const hidesSignOut = () => deviceOf(session.value) !== undefined;

export const pages: readonly Page[] = [
  {
    path: "devices",
    title: () => say("devices"),
    load: () => import("./page"),
    roles: ["manager"],
    get unlisted() {
      return !deviceRolesOf(session.value);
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
