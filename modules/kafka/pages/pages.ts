import { HowToConnect } from "./how_to_connect";

export const moduleName = "kafka";

export const pages = [];

export const slots = { consumers: HowToConnect };
