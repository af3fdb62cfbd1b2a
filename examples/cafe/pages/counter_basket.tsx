// The basket at the counter: a new order, or the changes to one that is not paid yet.

import { Act } from "crema-web/parts/act";
import { notify } from "crema-web/parts/notices";
import { Empty } from "crema-web/parts/shown";
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import { type Basket, corrected, type Dining, isComplete, type Line, type Product, requestOf, totalOf } from "./basket";
import { BasketLines, DiningChoice, MissingChoice, wordsOf } from "./basket_parts";
import { currency } from "./in_shop";
import { changeFor } from "./order_panel";
import { type Order, send } from "./staff_orders";
import { say } from "./staff_texts";
import { type Payment, Tender, Total } from "./tender";

export interface Draft {
  readonly basket: Basket;
  readonly dining: Dining;
  readonly note: string;
  /** The order that it changes, and the version that was seen. */
  readonly order?: Order;
  readonly version?: string | undefined;
  /** The draft is locked until the node responds. */
  readonly isSent?: boolean;
}

export const basketOf = (order?: Order): Basket =>
  (order?.lines ?? []).map(line => ({
    ...line,
    unitPrice: line.unitPrice.amount,
    options: line.options.map(({ name }) => name),
  }));

const keyOf = ({ productId, options }: Line) => JSON.stringify([productId, options.toSorted()]);

// The order's existing lines keep their prices. New lines follow the menu.
function priced({ basket, order }: Draft, menu: readonly Product[]) {
  const sold = basketOf(order);
  const each = basket.map(line => {
    const before = sold.find(one => keyOf(one) === keyOf(line));
    return before ? { basket: [{ ...line, unitPrice: before.unitPrice }], corrections: [] } : corrected([line], menu);
  });
  return { basket: each.flatMap(one => one.basket), corrections: each.flatMap(one => one.corrections) };
}

interface Props {
  readonly menu: readonly Product[];
  readonly draft: Draft;
  readonly offersProvider: boolean;
  readonly onChange: (draft: Draft) => void;
  /** Called without an order if the draft was discarded. */
  readonly onEnd: (order?: Order, instruction?: string) => void;
}

export function CounterBasket({ menu, draft, offersProvider, onChange, onEnd }: Props) {
  const { order, dining, note, version, isSent = false } = draft;
  const { basket, corrections } = isSent ? { ...draft, corrections: [] } : priced(draft, menu);
  useEffect(() => {
    for (const words of new Set(corrections.map(wordsOf))) notify(words, "unknown");
    if (corrections.length > 0) onChange({ ...draft, basket });
  }, [corrections.length]);
  const list = useRef<HTMLDivElement>(null);
  useLayoutEffect(
    () => void list.current?.querySelector("li:last-child")?.scrollIntoView({ block: "nearest" }),
    [basket.length],
  );

  const amt = totalOf(basket);
  const submit = async (path: string, more: object, instruction?: string) => {
    onChange({ ...draft, basket, isSent: true });
    try {
      onEnd(await send(path, { ...requestOf(basket, currency()), dining, ...more }, version), instruction);
    } catch (why) {
      onChange({ ...draft, basket });
      throw why;
    }
  };
  const sell = (payment: Payment) =>
    submit("/orders", { ...payment, note: note.trim() || undefined }, changeFor(payment, amt));
  const isEmpty = basket.length === 0;
  return (
    <>
      <div class="title-bar">
        <h2>{order ? say("amending", { id: order.id }) : say("newOrder")}</h2>
        <button type="button" class="quiet" disabled={isSent || (isEmpty && !order)} onClick={() => onEnd()}>
          {say(order ? "back" : "clear")}
        </button>
      </div>
      <div class="scrolls" inert={isSent} ref={list}>
        <DiningChoice value={dining} onChange={next => onChange({ ...draft, dining: next })} />
        <BasketLines menu={menu} basket={basket} onChange={next => onChange({ ...draft, basket: next })} />
        {isEmpty ? (
          <Empty>{say("tapAProduct")}</Empty>
        ) : (
          <input
            aria-label={say("note")}
            placeholder={say("note")}
            maxLength={200}
            value={note}
            onInput={({ currentTarget }) => onChange({ ...draft, note: currentTarget.value })}
          />
        )}
      </div>
      <MissingChoice menu={menu} basket={basket} />
      <Total amt={amt} />
      <fieldset disabled={isSent || isEmpty || !isComplete(basket, menu)}>
        {order ? (
          <div class="tender">
            <Act kind="main" onAct={() => submit(`/orders/${order.id}/amend`, { note: note.trim() })}>
              {say("saveChanges")}
            </Act>
          </div>
        ) : (
          <Tender key={amt} due={amt} offersProvider={offersProvider} onPay={sell} />
        )}
      </fieldset>
    </>
  );
}
