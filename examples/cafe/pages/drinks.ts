// The drinks that are not handed over yet.

import type { WithId } from "crema-web/core/rows";
import { useBoardRows } from "crema-web/parts/board";
import type { Present } from "./present";
import type { components } from "./schema";

export type Drink = Present<components["schemas"]["drink"]> & WithId;

const open: readonly Drink["status"][] = ["PaymentApproved", "Receipted", "Made"];

export function useDrinks() {
  const drinks = useBoardRows<Drink>("drinks", "drink", open);
  return { ...drinks, all: open.flatMap(status => drinks.in(status).rows) };
}
