// The shop: choose one drink, order it with a phone number, and see it being made.

import { won } from "crema-web/core/format";
import { asProblem } from "crema-web/core/node";
import { href } from "crema-web/core/router";
import { create } from "crema-web/core/rows";
import { own } from "crema-web/core/session";
import { type Field, Form, type Values } from "crema-web/parts/form";
import { me, setMe } from "crema-web/parts/me";
import { explained, notify } from "crema-web/parts/notices";
import { Quantity } from "crema-web/parts/quantity";
import { Empty, NoRows, Shown } from "crema-web/parts/shown";
import { useState } from "preact/hooks";
import { Cup, type Drink, drinks, nameOf } from "./menu";
import { type LiveOrders, type Order, OrderCard, phoneField, useOrders } from "./orders";
import { say } from "./texts";
import "./shop.css";

const QTY_MAX = 20; // for one customer at the counter; the node takes more
const SHOWN = 4;

function Menu({ chosen, onChoose }: { chosen: Drink; onChoose: (drink: Drink) => void }) {
  return (
    <fieldset class="menu-card">
      <legend>{say("whatToDrink")}</legend>
      {drinks.map(drink => (
        <label key={drink.product}>
          <input type="radio" name="drink" checked={drink === chosen} onChange={() => onChoose(drink)} />
          <Cup product={drink.product} size={64} />
          <span>{nameOf(drink.product)}</span>
          <small>{won(drink.price)}</small>
        </label>
      ))}
    </fieldset>
  );
}

// Customers who have signed in order for themselves.
function phoneFields(): readonly Field[] {
  if (own("phoneNumber")) return [];
  return [{ ...phoneField(me("phoneNumber")), hint: say("phoneHint"), whenRejected: say("notAPhone") }];
}

function Counter({ live }: { live: LiveOrders }) {
  const [drink, choose] = useState(drinks[0]);
  const [qty, setQty] = useState(1);
  const amt = drink.price * qty;
  const order = async (values: Values) => {
    const phoneNumber = own("phoneNumber") || String(values.phoneNumber).trim();
    const body = { phoneNumber, productName: drink.product, qty, amt };
    const before = me("phoneNumber");
    const isShown = phoneNumber === before;
    if (!isShown) setMe("phoneNumber", phoneNumber); // first: a reload meanwhile finds the order
    const placed = create<Order>("/orders", body).catch(why => {
      if (!isShown && asProblem(why).outcome === "not-done") setMe("phoneNumber", before);
      throw why;
    });
    const ordered = await explained(placed, { overloaded: say("tryLater") });
    if (isShown) live.put(ordered);
    setQty(1);
    notify(say("ordered", { id: ordered.id, name: nameOf(drink.product), qty }));
  };
  return (
    <section class="card counter">
      <Menu chosen={drink} onChoose={choose} />
      <div class="how-many-drinks">
        <span aria-hidden="true">{say("howMany")}</span>
        <Quantity label={say("howMany")} value={qty} max={QTY_MAX} onChange={setQty} />
      </div>
      <Form fields={phoneFields()} send={say("order", { amt: won(amt) })} onSend={order} />
    </section>
  );
}

function Latest({ live }: { live: LiveOrders }) {
  const { rows } = live;
  return (
    <section>
      <h2>{say("latest")}</h2>
      {rows.length > 0 && (
        <ul class="orders">
          {rows.slice(0, SHOWN).map(order => (
            <OrderCard key={order.id} order={order} live={live} />
          ))}
        </ul>
      )}
      {rows.length > SHOWN && <a href={href("my-orders")}>{say("allOrders")}</a>}
      {me("phoneNumber") ? (
        <Shown of={live.newest} onRetry={live.reload}>
          {() =>
            rows.length === 0 && (
              <NoRows of={live.newest.value}>
                <Empty>{say("noOrders")}</Empty>
              </NoRows>
            )
          }
        </Shown>
      ) : (
        <Empty>{say("noOrders")}</Empty>
      )}
    </section>
  );
}

export default function Shop() {
  const live = useOrders(me("phoneNumber"));
  return (
    <>
      <h1>{say("shop")}</h1>
      <div class="split shop">
        <Counter live={live} />
        <Latest live={live} />
      </div>
    </>
  );
}
