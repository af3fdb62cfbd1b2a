// The welcome page's sample order. It needs a food in stock and a customer, and creates them if there are none.

import { findOrCreate } from "crema-web/core/rows";
import type { FirstOrder } from "crema-web/pages";
import { say } from "./texts";

// Rows with these names were made here.
const SAMPLE_FOOD = "sample toast";
const SAMPLE_CUSTOMER = "Sample customer";

async function toast(): Promise<object> {
  const food = { name: SAMPLE_FOOD, stock: 100, price: 1000 };
  const foodcaltalogid = await findOrCreate(
    "/foodCatalogs",
    row => row.name === SAMPLE_FOOD && Number(row.stock) > 0,
    food,
  );
  const customerid = await findOrCreate("/customers", row => row.name === SAMPLE_CUSTOMER, { name: SAMPLE_CUSTOMER });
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
