// The manager's catalogue page: add foods, and edit stock and prices.

import { number, won } from "crema-web/core/format";
import { anyEventOf, useLoaded } from "crema-web/core/live";
import { request } from "crema-web/core/node";
import { Sure } from "crema-web/parts/act";
import { Details } from "crema-web/parts/details";
import { EditForm, type Field, Form, type Values } from "crema-web/parts/form";
import { notify } from "crema-web/parts/notices";
import { Shown } from "crema-web/parts/shown";
import { type Food, FoodCards } from "./foods";
import type { components } from "./schema";
import { say } from "./texts";
import "./breakfast.css";

type Catalog = components["schemas"]["foodCatalog"];

const STOCK_MAX = 1_000_000_000_000;
const PRICE_MAX = 1_000_000_000;

const amount = { kind: "number", required: true, min: 0 } as const;

const fieldsOf = (food?: Catalog): readonly Field[] => [
  { name: "name", label: say("foodName"), kind: "text", required: true, maxLength: 100, value: food?.name },
  { name: "price", label: say("price"), ...amount, max: PRICE_MAX, step: "any", unit: "KRW", value: food?.price },
  { name: "stock", label: say("stock"), ...amount, max: STOCK_MAX, step: 1, value: food?.stock },
];

async function add(values: Values): Promise<void> {
  await request("POST", "/foodCatalogs", { body: values });
  notify(say("offered", { food: String(values.name), price: won(Number(values.price)) }));
}

/** View rows have no versions, so the form loads the aggregate itself. */
function Change({ path }: { path: string }) {
  const [food, readAgain] = useLoaded<Catalog>(path, { after: anyEventOf("foodCatalog") });
  return (
    <Shown of={food} onRetry={readAgain}>
      {now => <EditForm path={path} row={now} fields={fieldsOf(now)} send={say("save")} onSaved={readAgain} />}
    </Shown>
  );
}

function Offered({ food }: { food: Food }) {
  const path = `/foodCatalogs/${food.foodCatalogId}`;
  const remove = () => request("DELETE", path);
  return (
    <>
      <h2>{food.name}</h2>
      <p>{say("atPrice", { price: won(food.price), count: number(food.stock) })}</p>
      <Details title={say("change")}>
        <Change path={path} />
      </Details>
      <Sure
        keep={say("keep")}
        question={say("removeQuestion", { food: food.name })}
        onAct={remove}
        done={say("withdrawn", { food: food.name })}
      >
        {say("remove")}
      </Sure>
    </>
  );
}

export default function Supply() {
  return (
    <>
      <h1>{say("supply")}</h1>
      <section class="card supply">
        <h2>{say("newFood")}</h2>
        <Form fields={fieldsOf()} send={say("offer")} onSend={add} clears />
      </section>
      <FoodCards empty={say("noFoods")}>{food => <Offered food={food} />}</FoodCards>
    </>
  );
}
