// What a drill has to know of a system: which request begins the whole way, and who takes part in it.

import type { Collection, Declaration } from "../../core/declaration";
import { fromMenu } from "../../welcome/first";

export interface Subject {
  /** The collection whose rows customers make. */
  readonly orders: string;
  /** The context that is asked before the customer has his answer. */
  readonly partner?: string;
  /** The context that is told afterwards. */
  readonly later: string;
  /** Fields of an order that depend on what the system sells now. */
  readonly offered?: () => Promise<object>;
  /** What has to be there first, and the field that names it. */
  readonly needs?: readonly {
    readonly collection: string;
    readonly as: string;
    readonly body?: Readonly<Record<string, unknown>>;
  }[];
}

const ENOUGH = 100_000;

export const subjects: Readonly<Record<string, Subject>> = {
  cafeteria: { orders: "orders", partner: "payment", later: "drink", offered: fromMenu },
  hotel: { orders: "books", partner: "pay", later: "alarm" },
  preorder: { orders: "preReservations", partner: "payment", later: "receipt" },
  rewards: { orders: "missions", later: "reward" },
  breakfast: {
    orders: "orders",
    partner: "pay",
    later: "delivery",
    needs: [
      { collection: "customers", as: "customerid" },
      { collection: "foodCatalogs", as: "foodcaltalogid", body: { stock: ENOUGH } },
    ],
  },
};

export const collectionNamed = ({ collections }: Declaration, name: string): Collection | undefined =>
  collections.find(collection => collection.name === name);

/** A body that would be taken, as the declaration has it. */
export const exampleOf = (collection: Collection | undefined): Readonly<Record<string, unknown>> =>
  collection?.commands.find(({ method }) => method === "POST")?.example ?? {};

/** How a row is taken back: it is removed, or canceled. */
export function cancelOf({ canRemove, commands }: Collection) {
  if (canRemove) return { method: "DELETE" as const };
  const cancel = commands.find(({ status, fields }) => status && /cancel/i.test(status) && fields.length === 0);
  return cancel && { method: "PATCH" as const, body: { status: cancel.status } };
}
