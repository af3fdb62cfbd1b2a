// The welcome page's sample order. It needs a food in stock and a customer, and creates them if there are none.

import { read } from "crema-web/core/node";
import { type AnyRow, create, rowsOf } from "crema-web/core/rows";
import type { FirstOrder } from "crema-web/pages";
import { say } from "./texts";

// Rows with these names were made here.
const SAMPLE_FOOD = "sample toast";
const SAMPLE_CUSTOMER = "Sample customer";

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

export const firstOrder: FirstOrder = {
  label: () => say("firstOrder"),
  collection: "orders",
  crashes: "pay",
  stops: "delivery",
  setUp: ["foodCatalogs"],
  isSample: row => row.name === SAMPLE_FOOD,
  body: toast,
};
