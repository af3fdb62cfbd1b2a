// What a newcomer does first in each system, with one click: the same as run.sh proposes.

import { read } from "../core/node";
import { type AnyRow, create, type Numbered, rowsOf } from "../core/rows";
import { hasRole, own, session } from "../core/session";

export interface First {
  readonly collection: string;
  /** A context that nobody waits for: while it is stopped, orders go on. */
  readonly stops: string;
  readonly body: () => Promise<object>;
}

const ownNumber = (field: string, otherwise: number) => Number(own(field) || otherwise);

const day = (daysAhead: number) => new Date(Date.now() + daysAhead * 86_400_000).toISOString().slice(0, 10);

// Some stay in the coming year, so that it is free where the hotel looks at that.
function stay() {
  const arrival = 1 + Math.floor(Math.random() * 360);
  return { startDate: day(arrival), endDate: day(arrival + 3) };
}

async function anyOf(collection: string, fits: (row: AnyRow) => boolean, made: object): Promise<number> {
  const rows = rowsOf<AnyRow>(await read(`/${collection}?sort=id,desc`));
  return rows.find(fits)?.id ?? (await create(`/${collection}`, made)).id;
}

/** Where a cafeteria has a menu, it takes no other order than of that. */
export async function fromMenu(): Promise<object> {
  type Product = Numbered & { productName: string; price: number; soldOut: boolean };
  const menu = rowsOf<Product>(await read("/products?size=1000"));
  const product = menu.find(({ soldOut }) => !soldOut);
  return product ? { productName: product.productName, qty: 2, amt: 2 * product.price } : {};
}

async function toast(): Promise<object> {
  const food = { name: "toast", stock: 100, price: 1000 };
  const foodcaltalogid = await anyOf("foodCatalogs", row => Number(row.stock) > 0, food);
  const customerid = ownNumber("customerid", 0) || (await anyOf("customers", () => true, { name: "Kim" }));
  return { qty: 1, foodcaltalogid, customerid };
}

export const firsts: Readonly<Record<string, First>> = {
  cafeteria: {
    collection: "orders",
    stops: "drink",
    body: async () => ({
      phoneNumber: own("phoneNumber") || "01012345678",
      productName: "coffee",
      qty: 2,
      amt: 1000,
      ...(await fromMenu()),
    }),
  },
  hotel: {
    collection: "books",
    stops: "alarm",
    body: async () => ({ roomId: 1, price: 1000, ...stay(), guestId: ownNumber("guestId", 3), hostId: 4 }),
  },
  rewards: {
    collection: "missions",
    stops: "wallet",
    body: async () => ({ customerId: ownNumber("customerId", 11), status: "Achieved" }),
  },
  breakfast: { collection: "orders", stops: "delivery", body: toast },
  preorder: {
    collection: "preReservations",
    stops: "receipt",
    body: async () => ({ userId: ownNumber("userId", 1), cardNo: "1234-5678-9012-1234" }),
  },
};

/** Baristas and riders have nothing to order: no row is their own. */
export const mayOrder = () => hasRole("manager") || Object.keys(session.value?.own ?? {}).length > 0;
