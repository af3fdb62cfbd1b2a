// A guest's order tracking page: order?id=N#KEY. The provider returns here without the key. Without an id: the recent orders.

import { go, href, place } from "crema-web/core/router";
import { hasRole } from "crema-web/core/session";
import { Sure } from "crema-web/parts/act";
import { explained } from "crema-web/parts/notices";
import { Empty, Shown } from "crema-web/parts/shown";
import { Copied } from "crema-web/parts/values";
import { Way } from "crema-web/parts/way";
import { useEffect } from "preact/hooks";
import { LineSummary } from "./basket_parts";
import { say as sayBasket } from "./basket_texts";
import {
  cancelOrder,
  isUnderWay,
  type Order,
  type OrderLink,
  pageOf,
  recentOrders,
  remember,
  useOrder,
} from "./guest_orders";
import { say } from "./guest_texts";
import { inShop } from "./in_shop";
import { useMenu } from "./menu";
import { OrderLinks } from "./order_links";
import { lacksPaymentPage, News, PayLink, stepsOf } from "./order_status";
import { PaymentFailure, TestMode } from "./payment_notes";
import { PrintReceipt, Receipt } from "./receipt";
import "./order.css";

/** The number that is called out, or that the counter asks for. */
function CalledNumber({ order }: { order: Order }) {
  const { id, status, pickupNumber, paymentFailure } = order;
  const isToPay = lacksPaymentPage(order) || (status === "AwaitingPayment" && paymentFailure);
  if (!isToPay && !(pickupNumber && isUnderWay(order))) return null;
  return (
    <p class="called-number">
      {say(isToPay ? "orderNumber" : "pickupNumber")} <strong>{isToPay ? `#${id}` : pickupNumber}</strong>
    </p>
  );
}

function Lines({ order: { id, lines, dining, note, amt, refunded } }: { order: Order }) {
  return (
    <section class="card ordered-lines">
      <h2>
        {say("orderOf", { id })} · {sayBasket(dining)}
      </h2>
      {lines.map((line, index) => (
        <LineSummary
          key={index}
          name={`${line.productName} ×\u00a0${line.qty}`}
          options={line.options.map(({ name }) => name)}
          amt={line.amt.amount}
        />
      ))}
      {note && <q class="muted">{note}</q>}
      <div class="sum">
        <LineSummary name={say("total")} options={[]} amt={amt.amount} />
        {refunded && <LineSummary name={say("refunded")} options={[]} amt={-refunded.amount} />}
      </div>
    </section>
  );
}

/** The first product of an unpaid order that is sold out, or no longer on the menu. */
function useSoldOut({ status, lines }: Order): string | undefined {
  const { data: menu, isPartial } = useMenu(status === "AwaitingPayment")[0].value;
  if (!menu || isPartial) return undefined;
  return lines.find(({ productId }) => !menu.some(({ id, soldOut }) => id === productId && !soldOut))?.productName;
}

function Details({ link, order, onChanged }: { link: OrderLink; order: Order; onChanged: () => void }) {
  const { status, receipts } = order;
  const soldOut = useSoldOut(order);
  useEffect(() => {
    if (!link.key) return;
    remember(link); // only now: a mistyped key must not replace the right one
    go(pageOf(link), { replace: true });
  }, []);
  const cancel = async () => {
    await explained(cancelOrder(link), { conflict: say("cannotCancel"), forbidden: say("cannotCancel") });
    onChanged();
  };
  return (
    <>
      <section class={status === "Made" ? "card order-status is-ready" : "card order-status"}>
        <div aria-live="polite">
          <h1>{say(status)}</h1>
          <TestMode of={order} />
          <PaymentFailure of={order} />
          <CalledNumber order={order} />
          <News order={order} soldOut={soldOut} />
        </div>
        <Way steps={stepsOf(status)} />
        {!soldOut && <PayLink order={order} />}
      </section>
      <Lines order={order} />
      {receipts.length > 0 && (
        <details class="card">
          <summary>{say("receipts")}</summary>
          {receipts.map(receipt => (
            <div key={receipt.receiptNumber} class="printable">
              <Receipt receipt={receipt} />
              <PrintReceipt receipt={receipt} />
            </div>
          ))}
        </details>
      )}
      {link.key && (
        <details class="card">
          <summary>{say("keepLink")}</summary>
          <p class="muted">{say("keepLinkHint")}</p>
          <Copied text={location.origin + href(pageOf(link))} />
        </details>
      )}
      {status === "AwaitingPayment" && (
        <Sure kind="plain" question={say("cancelIt")} keep={say("keepIt")} onAct={cancel}>
          {say("cancel")}
        </Sure>
      )}
    </>
  );
}

const AskCounter = ({ id }: { id: number }) => (
  <section class="card order-status">
    <h1>{say("orderOf", { id })}</h1>
    <p>{say("askCounter")}</p>
  </section>
);

function Followed({ link }: { link: OrderLink }) {
  const [loaded, again] = useOrder(link, true);
  return (
    <Shown of={loaded} onRetry={again} missing={<AskCounter id={link.id} />}>
      {order => <Details link={link} order={order} onChanged={again} />}
    </Shown>
  );
}

function Recent() {
  const links = recentOrders();
  return (
    <>
      <h1>{say("recent")}</h1>
      {links.length > 0 ? <OrderLinks of={links} /> : <Empty>{say("noOrders")}</Empty>}
    </>
  );
}

function Content() {
  const id = Number(place.value.query.get("id"));
  if (!Number.isSafeInteger(id) || id < 1) return <Recent />;
  const key = location.hash.match(/^#([0-9a-f]{32})$/)?.[1] ?? recentOrders().find(one => one.id === id)?.key ?? "";
  if (!key && !hasRole("customer", "manager")) return <AskCounter id={id} />;
  return <Followed key={`${id} ${key}`} link={{ id, key }} />;
}

export default inShop(() => (
  <div class="order-page">
    <Content />
    <a class="button" href={href("shop")}>
      {say("toMenu")}
    </a>
  </div>
));
