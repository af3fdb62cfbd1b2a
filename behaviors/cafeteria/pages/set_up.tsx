// What the manager keeps: currency and time zone of the shop, and its menu.

import { useState } from "preact/hooks";
import { request } from "../../../web/core/node";
import { language } from "../../../web/core/preferences";
import { Act } from "../../../web/parts/act";
import { type Field, Form, type Values } from "../../../web/parts/form";
import { notify } from "../../../web/parts/notices";
import { Empty, Shown } from "../../../web/parts/shown";
import { Sure } from "../../../web/parts/sure";
import { Cup } from "./cup";
import { currency, inShop, money, type SetUp, setUp, timeZone } from "./in_shop";
import { nameOf, type Product, useMenu } from "./menu";
import { minorUnitsOf } from "./minor_units";
import { say } from "./texts";
import "./manager.css";

function ShopForm() {
  const names = new Intl.DisplayNames(language.value, { type: "currency" });
  const choices = Intl.supportedValuesOf("currency").map(value => ({ value, label: `${value} · ${names.of(value)}` }));
  const fields: readonly Field[] = [
    { name: "currency", label: say("currency"), kind: "choice", choices, value: currency(), hint: say("currencyHint") },
    {
      name: "timeZone",
      label: say("timeZone"),
      kind: "text",
      required: true,
      suggestions: Intl.supportedValuesOf("timeZone"),
      value: timeZone(),
      hint: say("timeZoneHint"),
    },
    { name: "asksForEmail", label: say("asksForEmail"), kind: "yesNo", value: setUp.value?.asksForEmail ?? false },
  ];
  const save = async (body: Values) => {
    setUp.value = await request<SetUp>("POST", "/shops", { body });
    notify(say("saved"));
  };
  return <Form fields={fields} send={say("save")} onSend={save} />;
}

// People type 3.50, and the node counts cents.
function priceField(price?: number): Field {
  const units = minorUnitsOf(currency());
  const label = currency() ? `${say("price")} (${currency()})` : say("price");
  return {
    name: "price",
    label,
    kind: "number",
    required: true,
    min: 0,
    step: 1 / units,
    ...(price !== undefined && { value: price / units }),
  };
}

const priceIn = (values: Values) => Math.round(Number(values.price) * minorUnitsOf(currency()));

function ProductRow({
  product: { id, productName, price, soldOut },
  onChanged,
}: {
  product: Product;
  onChanged: () => void;
}) {
  const [isPricing, setPricing] = useState(false);
  const send = async (method: "PATCH" | "DELETE", body?: object) => {
    await request(method, `/products/${id}`, { body });
    setPricing(false);
    onChanged();
  };
  return (
    <li class="card">
      <Cup product={productName} />
      <p>
        <strong>{nameOf(productName)}</strong> {money(price)}{" "}
        {soldOut && <span class="badge bad">{say("soldOut")}</span>}
      </p>
      <span class="row">
        <button type="button" aria-expanded={isPricing} onClick={() => setPricing(!isPricing)}>
          {say("changePrice")}
        </button>
        <Act onAct={() => send("PATCH", { soldOut: !soldOut })}>{say(soldOut ? "sellAgain" : "markSoldOut")}</Act>
        <Sure kind="quiet" question={say("removeIt", { name: nameOf(productName) })} onAct={() => send("DELETE")}>
          {say("remove")}
        </Sure>
      </span>
      {isPricing && (
        <Form
          fields={[priceField(price)]}
          send={say("save")}
          onSend={values => send("PATCH", { price: priceIn(values) })}
        />
      )}
    </li>
  );
}

export const SetUpPage = inShop(() => {
  const [menu, readMenu] = useMenu();
  const name: Field = { name: "productName", label: say("product"), kind: "text", required: true, maxLength: 100 };
  const add = async (values: Values) => {
    await request("POST", "/products", {
      body: { productName: String(values.productName).trim(), price: priceIn(values) },
    });
    readMenu();
  };
  return (
    <>
      <h1>{say("setUp")}</h1>
      <div class="set-up">
        <section class="card" aria-label={say("theShop")}>
          <h2>{say("theShop")}</h2>
          <ShopForm />
        </section>
        <section aria-label={say("menu")}>
          <div class="card">
            <h2>{say("menu")}</h2>
            <Form fields={[name, priceField()]} send={say("add")} onSend={add} clears />
          </div>
          <Shown of={menu} onRetry={readMenu}>
            {all =>
              all.length === 0 ? (
                <Empty>{say("noMenu")}</Empty>
              ) : (
                <ul class="products">
                  {all.map(product => (
                    <ProductRow key={product.id} product={product} onChanged={readMenu} />
                  ))}
                </ul>
              )
            }
          </Shown>
        </section>
      </div>
    </>
  );
});
