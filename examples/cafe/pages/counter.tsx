// The counter: the menu or the open orders on one side, the basket or one order on the other.

import { anyEventOf, useLoaded } from "crema-web/core/live";
import { place, setQuery } from "crema-web/core/router";
import { readAll } from "crema-web/core/rows";
import { stored } from "crema-web/core/stored";
import { Act } from "crema-web/parts/act";
import { notify } from "crema-web/parts/notices";
import { Empty, Shown } from "crema-web/parts/shown";
import { Time } from "crema-web/parts/values";
import { useState } from "preact/hooks";
import { LINES_MAX, type Product, withProduct } from "./basket";
import { MenuGrid } from "./basket_parts";
import { basketOf, CounterBasket, type Draft } from "./counter_basket";
import { type Drink, useDrinks } from "./drinks";
import { EmptyCafe } from "./empty_cafe";
import { inShop, money } from "./in_shop";
import { useMenu } from "./menu";
import { OrderPanel } from "./order_panel";
import { useProvider } from "./provider";
import { SoldOutList } from "./sold_out";
import type { Order } from "./staff_orders";
import { say } from "./staff_texts";
import "./staff.css";
import "./counter.css";

const tabs = ["menu", "unpaid", "inProgress", "soldOut"] as const;
const blank: Draft = { basket: [], dining: "EatIn", note: "" };

interface Drafts {
  readonly sale: Draft;
  /** A new order waits while another is amended. */
  readonly amendment?: Draft | undefined;
}

const drafts = stored<Drafts>(sessionStorage, "counter", { sale: blank });
const setSale = (sale: Draft) => {
  drafts.value = { ...drafts.value, sale };
};
const setAmendment = (amendment: Draft | undefined) => {
  drafts.value = { ...drafts.value, amendment };
};

// A draft that was on its way during a reload is sent again by the kit. Offering it too would sell it twice.
if (drafts.peek().sale.isSent) setSale(blank);
if (drafts.peek().amendment?.isSent) setAmendment(undefined);

const shownOrder = () => Number(place.value.query.get("order"));
const showOrder = (id?: number) => setQuery({ order: id?.toString() });

const Orders = ({ rows }: { rows: readonly (Order | Drink)[] }) =>
  rows.length === 0 ? (
    <Empty>{say("noOrders")}</Empty>
  ) : (
    <ul class="card entries">
      {rows.map(row => (
        <li key={row.id}>
          <button type="button" class="entry" aria-current={row.id === shownOrder()} onClick={() => showOrder(row.id)}>
            <b class="entry-number">{row.pickupNumber ?? `#${row.id}`}</b>
            <span class="grows">
              {row.productName}{" "}
              <small>
                {say("amt" in row ? row.paymentMethod : row.status)} · <Time at={row.createTime} />
              </small>
            </span>

            {"amt" in row && <b>{money(row.amt)}</b>}
          </button>
        </li>
      ))}
    </ul>
  );

function InProgress() {
  const { loaded, readAgain, all } = useDrinks();
  const rows = all.toSorted((a, b) => a.createTime.localeCompare(b.createTime));
  return (
    <Shown of={loaded} onRetry={readAgain}>
      {() => <Orders rows={rows} />}
    </Shown>
  );
}

function Counter({ menu, readMenu }: { menu: readonly Product[]; readMenu: () => void }) {
  const [unpaid, readUnpaid] = useLoaded("/orders/search/findByStatus?status=AwaitingPayment", {
    read: readAll<Order>,
    after: anyEventOf("order"),
  });
  const offersProvider = Boolean(useProvider());
  const [tab, setTab] = useState<(typeof tabs)[number]>("menu");
  const { sale, amendment } = drafts.value;
  const [last, setLast] = useState<{ id: number; instruction: string | undefined }>();
  const [draft, setDraft] = amendment ? [amendment, setAmendment] : [sale, setSale];
  const id = shownOrder();

  const toBasket = () => {
    if (id) showOrder();
    setLast(undefined);
    setTab("menu");
  };
  const add = (product: Product) => {
    const basket = withProduct(draft.basket, product);
    if (basket === draft.basket) notify(say("basketIsFull", { count: LINES_MAX }), "not-done");
    setDraft({ ...draft, basket });
    toBasket();
  };
  const amend = (order: Order, version: string | undefined) => {
    setAmendment({ order, version, basket: basketOf(order), dining: order.dining, note: order.note ?? "" });
    toBasket();
  };
  const end = (order = draft.order, instruction?: string) => {
    if (amendment) setAmendment(undefined);
    else setSale(blank);
    setLast(order && { id: order.id, instruction });
    showOrder(order?.id);
  };
  const waiting = unpaid.value.data?.filter(order => !order.paymentUrl || order.paymentFailure).length ?? 0;
  return (
    <div class="till">
      <h1 class="unseen">{say("counter")}</h1>
      <div class="till-side" inert={draft.isSent === true}>
        <div class="segments">
          {tabs.map(name => (
            <button
              key={name}
              type="button"
              aria-pressed={name === tab}
              disabled={amendment && name !== "menu"}
              onClick={() => {
                setTab(name);
                setLast(undefined);
              }}
            >
              {say(name)} {name === "unpaid" && waiting > 0 && <span>{waiting}</span>}
            </button>
          ))}
        </div>
        <div class="scrolls" key={tab}>
          {tab === "menu" && <MenuGrid menu={menu} basket={draft.basket} onChoose={add} />}
          {tab === "unpaid" && (
            <Shown of={unpaid} onRetry={readUnpaid}>
              {rows => <Orders rows={rows} />}
            </Shown>
          )}
          {tab === "inProgress" && <InProgress />}
          {tab === "soldOut" && <SoldOutList menu={menu} onChanged={readMenu} />}
        </div>
      </div>
      <section class="card till-side" aria-label={say("order")}>
        {id ? (
          <>
            <div class="scrolls">
              <OrderPanel
                key={id}
                id={id}
                instruction={last?.id === id ? last.instruction : undefined}
                onAmend={amend}
              />
            </div>
            <div class="large-buttons">
              <Act onAct={async () => toBasket()}>{say("newOrder")}</Act>
            </div>
          </>
        ) : (
          <CounterBasket menu={menu} draft={draft} offersProvider={offersProvider} onChange={setDraft} onEnd={end} />
        )}
      </section>
    </div>
  );
}

export default inShop(() => {
  const [menu, readMenu] = useMenu();
  return (
    <Shown of={menu} onRetry={readMenu}>
      {all => (all.length > 0 ? <Counter menu={all} readMenu={readMenu} /> : <EmptyCafe />)}
    </Shown>
  );
});
