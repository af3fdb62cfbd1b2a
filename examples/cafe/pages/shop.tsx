// The café as its guests see it: the menu, and a basket that is always in reach.

import { notify } from "crema-web/parts/notices";
import { Shown } from "crema-web/parts/shown";
import { useEffect, useRef, useState } from "preact/hooks";
import { type Basket, corrected, countOf, merged, type Product, totalOf, withProduct } from "./basket";
import { MenuGrid, OptionChips } from "./basket_parts";
import { Checkout, Corrections, useDraft } from "./checkout";
import { EmptyCafe } from "./empty_cafe";
import { openAttempt, recentOrders } from "./guest_orders";
import { say } from "./guest_texts";
import { inShop, money, setUp } from "./in_shop";
import { useMenu } from "./menu";
import { OpeningStatus } from "./opening_status";
import { OrderLinks } from "./order_links";
import "./shop.css";

const OPEN_ORDERS_MAX = 3;

function CloseButton({ onClick }: { onClick: () => void }) {
  return (
    <button type="button" class="quiet dismiss" aria-label={say("close")} onClick={onClick}>
      ×
    </button>
  );
}

function Ordering({ menu, readMenu }: { menu: readonly Product[]; readMenu: () => void }) {
  const [draft, change] = useDraft();
  const [isChoosing, setChoosing] = useState(false); // the options of the last line
  const [isOpen, setOpen] = useState(() => openAttempt() !== undefined);
  const sheet = useRef<HTMLDialogElement>(null);
  useEffect(() => (isOpen ? sheet.current?.showModal() : sheet.current?.close()), [isOpen]);

  // The draft keeps the prices that the guest has seen, until she accepts the corrections or changes the basket.
  const { basket, corrections } = corrected(draft.basket, menu);
  const onChange = (next: Basket) => change({ basket: next });
  const add = (product: Product) => {
    const next = withProduct(basket, product);
    if (next === basket) return notify(say("fullBasket"), "not-done");
    onChange(next);
    setChoosing(Boolean(product.options?.length));
  };
  const review = () => {
    onChange(merged(draft.basket));
    setChoosing(false);
    setOpen(true);
  };
  const last = isChoosing && corrections.length === 0 ? basket.at(-1) : undefined;
  return (
    <>
      <MenuGrid menu={menu} basket={basket} onChoose={add} />
      <div class="basket-dock">
        {!isOpen && <Corrections of={corrections} onAccept={() => onChange(basket)} />}
        {last && (
          <div class="chosen">
            <strong role="status">{say("added", { name: last.productName })}</strong>
            <CloseButton onClick={() => setChoosing(false)} />
            <OptionChips menu={menu} basket={basket} index={basket.length - 1} onChange={onChange} />
          </div>
        )}
        <button type="button" class={basket.length > 0 ? "main wide-button" : "wide-button"} onClick={review}>
          {basket.length > 0 && <span class="basket-count">{countOf(basket)}</span>}
          {say("viewBasket")}
          <span class="amount">{money(totalOf(basket))}</span>
        </button>
      </div>
      <dialog class="basket-sheet" ref={sheet} aria-label={say("basket")} closedby="any" onClose={() => setOpen(false)}>
        <div class="row">
          <h2>{say("basket")}</h2>
          <CloseButton onClick={() => setOpen(false)} />
        </div>
        <Checkout
          isShown={isOpen}
          menu={menu}
          draft={draft}
          onChange={change}
          onRejected={() => {
            readMenu();
            setOpen(true);
          }}
        />
      </dialog>
    </>
  );
}

function Shop() {
  const [menu, readMenu] = useMenu();
  // "Back" on the provider's page may restore this one as it was left, in the middle of ordering.
  const [visit, setVisit] = useState(0);
  useEffect(() => {
    const onShow = ({ persisted }: PageTransitionEvent) => persisted && setVisit(before => before + 1);
    addEventListener("pageshow", onShow);
    return () => removeEventListener("pageshow", onShow);
  }, []);
  if (menu.value.data?.length === 0) return <EmptyCafe />;
  return (
    <div class="storefront" key={visit}>
      <h1>{say("welcome")}</h1>
      {setUp.value?.address && <p class="muted">{setUp.value.address}</p>}
      <OpeningStatus />
      <OrderLinks of={recentOrders().slice(0, OPEN_ORDERS_MAX)} onlyUnderWay />
      <Shown of={menu} onRetry={readMenu}>
        {all => <Ordering menu={all} readMenu={readMenu} />}
      </Shown>
    </div>
  );
}

export default inShop(Shop);
