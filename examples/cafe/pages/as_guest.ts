import { withHeader } from "crema-web/core/node";

/** Marks a path to be requested as a guest, regardless of the session. */
export const asGuest = (key: string, path: string) => withHeader("Crema-Guest-Key", key, path);
