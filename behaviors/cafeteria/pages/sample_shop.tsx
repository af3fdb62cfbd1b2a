// The shop until it has a name: choose one drink, order it with a phone number, and see it being made.

import { language } from "crema-web/core/preferences";
import { href } from "crema-web/core/router";
import { create } from "crema-web/core/rows";
import { own } from "crema-web/core/session";
import { type Field, Form, type Values } from "crema-web/parts/form";
import { me, setMe } from "crema-web/parts/me";
import { explained, notify } from "crema-web/parts/notices";
import { Quantity } from "crema-web/parts/quantity";
import { Empty, Shown } from "crema-web/parts/shown";
import { useState } from "preact/hooks";
import { money, setUp } from "./in_shop";
import { Cup, nameOf, type Product, samples, useMenu } from "./menu";
import { type LiveOrders, type Order, OrderCard, phoneField, useOrders } from "./orders";
import { say } from "./texts";
import "./sample_shop.css";

const QTY_MAX = 20; // for one customer at the counter; the node takes more
const SHOWN = 4;
const WAIT_S = 5; // for the provider's page; after that, the order's card offers it

interface MenuProps {
  readonly menu: readonly Product[];
  readonly chosen: Product | undefined;
  readonly onChoose: (name: string) => void;
}

function Menu({ menu, chosen, onChoose }: MenuProps) {
  return (
    <fieldset class="menu-card">
      <legend>{say("whatToDrink")}</legend>
      {menu.map(({ id, productName, price, soldOut }) => (
        <label key={id}>
          <input
            type="radio"
            name="drink"
            checked={id === chosen?.id}
            disabled={soldOut}
            onChange={() => onChoose(productName)}
          />
          <Cup product={productName} size={64} />
          <span>{nameOf(productName)}</span>
          <small>{soldOut ? say("soldOut") : money(price)}</small>
        </label>
      ))}
    </fieldset>
  );
}

const emailFields = (): readonly Field[] =>
  setUp.value?.asksForEmail
    ? [{ name: "email", label: say("email"), kind: "text", maxLength: 254, hint: say("emailHint") }]
    : [];

// Customers who have signed in order for themselves.
function phoneFields(): readonly Field[] {
  if (own("phoneNumber")) return [];
  return [{ ...phoneField(me("phoneNumber")), hint: say("phoneHint") }];
}

// If the selected drink sells out, no other is selected automatically, so that a customer cannot order one by accident.
function Counter({ menu, live }: { menu: readonly Product[]; live: LiveOrders }) {
  const offered = menu.filter(({ soldOut }) => !soldOut);
  const [productName, choose] = useState(offered[0]?.productName);
  const [qty, setQty] = useState(1);
  const drink = offered.find(product => product.productName === productName);
  const amt = (drink?.price ?? 0) * qty;
  const order = async (values: Values) => {
    const phoneNumber = own("phoneNumber") || String(values.phoneNumber).trim();
    const body = { phoneNumber, productName, qty, amt, language: language.value, email: values.email };
    const isShown = phoneNumber === me("phoneNumber");
    if (!isShown) setMe("phoneNumber", phoneNumber); // first: a reload meanwhile finds the order
    const ordered = await explained(create<Order>("/orders", body, WAIT_S), { overloaded: say("tryLater") });
    if (isShown) live.put(ordered);
    setQty(1);
    if (ordered.paymentUrl) location.assign(ordered.paymentUrl);
    else if (ordered.status === "AwaitingPayment") scrollTo(0, 0);
    else if (ordered.status === "PaymentFailed") notify(say("paymentFailed"), "not-done");
    else notify(say("ordered", { id: ordered.id, name: nameOf(productName ?? ""), qty }));
  };
  return (
    <section class="card counter">
      <Menu menu={menu} chosen={drink} onChoose={choose} />
      <div class="how-many-drinks">
        <span aria-hidden="true">{say("howMany")}</span>
        <Quantity label={say("howMany")} value={qty} max={QTY_MAX} onChange={setQty} />
      </div>
      <div hidden={!drink}>
        <Form fields={[...phoneFields(), ...emailFields()]} send={say("order", { amt: money(amt) })} onSend={order} />
      </div>
      {!drink && <Empty>{say(offered.length > 0 ? "chooseDrink" : "allSoldOut")}</Empty>}
    </section>
  );
}

const isUnpaid = ({ status }: Order) => status === "AwaitingPayment";

// Shown above the order form, so that a customer who closed the provider's page sees the unpaid order before ordering again.
function Unpaid({ live }: { live: LiveOrders }) {
  const unpaid = live.rows.filter(isUnpaid);
  if (unpaid.length === 0) return null;
  return (
    <section aria-label={say("unpaid")}>
      <h2>{say("unpaid")}</h2>
      <ul class="orders all">
        {unpaid.map(order => (
          <OrderCard key={order.id} order={order} live={live} />
        ))}
      </ul>
    </section>
  );
}

function Latest({ live }: { live: LiveOrders }) {
  const rows = live.rows.filter(order => !isUnpaid(order));
  if (rows.length === 0 && live.rows.length > 0) return null;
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
          {() => live.rows.length === 0 && <Empty>{say("noOrders")}</Empty>}
        </Shown>
      ) : (
        <Empty>{say("noOrders")}</Empty>
      )}
    </section>
  );
}

export function SampleShop() {
  const live = useOrders(me("phoneNumber"));
  const [menu, readMenu] = useMenu();
  return (
    <>
      <h1>{say("shop")}</h1>
      <Unpaid live={live} />
      <div class="split shop">
        <Shown of={menu} onRetry={readMenu}>
          {all => <Counter menu={all.length > 0 ? all : samples} live={live} />}
        </Shown>
        <Latest live={live} />
      </div>
    </>
  );
}
