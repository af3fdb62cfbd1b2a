// The one-click first request of each system: the same as run.sh proposes. It creates real rows, so it is offered only while the system is
// not in use.

import { read } from "../core/node";
import { type AnyRow, create, rowsOf } from "../core/rows";
import { session } from "../core/session";
import { nodeCurrency } from "../core/site";

export interface First {
  readonly collection: string;
  /** An asynchronous context: orders succeed while it is stopped. */
  readonly stops: string;
  /** Collections that are filled when the system is set up. */
  readonly setUp: readonly string[];
  readonly body: () => Promise<object>;
}

// Rows with these names were made here.
const SAMPLE_FOOD = "sample toast";
const SAMPLE_CUSTOMER = "Sample customer";

const day = (daysAhead: number) => new Date(Date.now() + daysAhead * 86_400_000).toISOString().slice(0, 10);

// A random stay in the coming year, likely to be free if the hotel rejects overlaps.
function stay() {
  const arrival = 1 + Math.floor(Math.random() * 360);
  return { startDate: day(arrival), endDate: day(arrival + 3) };
}

async function anyOf(collection: string, fits: (row: AnyRow) => boolean, made: object): Promise<number> {
  const rows = rowsOf<AnyRow>(await read(`/${collection}?sort=created,desc`));
  return rows.find(fits)?.id ?? (await create(`/${collection}`, made)).id;
}

async function toast(): Promise<object> {
  const food = { name: SAMPLE_FOOD, stock: 100, price: 1000 };
  const foodcaltalogid = await anyOf("foodCatalogs", row => row.name === SAMPLE_FOOD && Number(row.stock) > 0, food);
  const customerid = await anyOf("customers", row => row.name === SAMPLE_CUSTOMER, { name: SAMPLE_CUSTOMER });
  return { qty: 1, foodcaltalogid, customerid };
}

export const firsts: Readonly<Record<string, First>> = {
  cafeteria: {
    collection: "orders",
    stops: "drink",
    setUp: ["shops", "products"],
    body: async () => ({ phoneNumber: "01012345678", productName: "coffee", qty: 2, amt: 1000 }),
  },
  hotel: {
    collection: "books",
    stops: "alarm",
    setUp: ["rooms"],
    body: async () => ({ roomId: 1, price: 1000, ...stay(), guestId: 3, hostId: 4 }),
  },
  rewards: {
    collection: "missions",
    stops: "wallet",
    setUp: [],
    body: async () => ({ customerId: 11, status: "Achieved" }),
  },
  breakfast: { collection: "orders", stops: "delivery", setUp: ["foodCatalogs"], body: toast },
  preorder: {
    collection: "preReservations",
    stops: "receipt",
    setUp: [],
    body: async () => ({ userId: 1, cardNo: "1234-5678-9012-1234" }),
  },
};

/** The node asks for tokens, has a currency, or has something of its own to sell. */
export async function isInUse({ setUp }: First, end?: AbortSignal): Promise<boolean> {
  if (session.peek()?.asks || nodeCurrency) return true;
  const answers = await Promise.all(setUp.map(collection => read(`/${collection}`, end)));
  return answers.flatMap(answer => rowsOf<AnyRow>(answer)).some(row => row.name !== SAMPLE_FOOD);
}
