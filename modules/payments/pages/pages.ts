import { Reconciliation } from "./reconcile";

export { booksInKorean } from "./texts";

export const moduleName = "payments";

export const pages = [];

export const slots = { books: Reconciliation };
