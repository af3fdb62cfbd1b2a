// Basket components for the shop and the counter: the menu by categories, the options of a line, and the lines.

import { grouped } from "crema-web/core/grouped";
import { useLoaded } from "crema-web/core/live";
import { Quantity } from "crema-web/parts/quantity";
import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import {
  type Basket,
  type Correction,
  countOf,
  type Dining,
  missingChoices,
  type Product,
  QTY_MAX,
  withOption,
  withQty,
} from "./basket";
import { say } from "./basket_texts";
import { money, publicPath } from "./in_shop";
import { longestWordEm, ProductName } from "./product_name";
import "./basket.css";

/** Loaded lazily. Without a picture, shows the first letters of the product's name. */
export function Picture({ product: { pictureId, productName } }: { product: Product }) {
  const box = useRef<HTMLSpanElement>(null);
  const [isNear, setNear] = useState(false);
  useEffect(() => {
    const observer = new IntersectionObserver(seen => seen.some(one => one.isIntersecting) && setNear(true), {
      rootMargin: "300px",
    });
    if (box.current) observer.observe(box.current);
    return () => observer.disconnect();
  }, []);
  const path = pictureId && isNear ? publicPath(`/pictures/${pictureId}`) : undefined;
  const { data } = useLoaded<{ dataUrl: string }>(path, { isConstant: true })[0].value;
  return (
    <span class={pictureId ? "product-picture has-picture" : "product-picture"} ref={box}>
      {data && <img src={data.dataUrl} alt="" />}
      {!pictureId && <span aria-hidden="true" data-letters={[...productName].slice(0, 2).join("")} />}
    </span>
  );
}

interface MenuProps {
  readonly menu: readonly Product[];
  readonly basket: Basket;
  readonly onChoose: (product: Product) => void;
  /** By default, sold-out products are disabled. */
  readonly isDisabled?: (product: Product) => boolean;
}

function Tile({ product, basket, onChoose, isDisabled }: MenuProps & { product: Product }) {
  const { id, productName, price, soldOut } = product;
  const count = countOf(basket.filter(({ productId }) => productId === id));
  return (
    <button
      type="button"
      class={soldOut ? "product-tile sold-out" : "product-tile"}
      disabled={isDisabled?.(product) ?? soldOut}
      onClick={() => onChoose(product)}
    >
      <Picture product={product} />
      <ProductName name={productName} />
      <span class="amount">{soldOut ? say("soldOut") : money(price)}</span>
      {count > 0 && (
        <span class="in-basket">
          {count}
          <span class="unseen"> {say("inBasket")}</span>
        </span>
      )}
    </button>
  );
}

/** All products, under their categories. A category's button scrolls to it, so no product is more than one tap away. */
export function MenuGrid(props: MenuProps) {
  const categories = [...grouped(props.menu, ({ category }) => category || say("otherProducts"))];
  const root = useRef<HTMLDivElement>(null);
  const [current, setCurrent] = useState(0);
  useEffect(() => {
    const follow = () => {
      const sections = [...(root.current?.querySelectorAll("section") ?? [])];
      const isAtEnd = scrollY > 0 && scrollY + innerHeight >= document.documentElement.scrollHeight - 1;
      const begun = sections.filter(one => isAtEnd || one.getBoundingClientRect().top < innerHeight / 3);
      setCurrent(Math.max(0, begun.length - 1));
    };
    addEventListener("scroll", follow, true);
    return () => removeEventListener("scroll", follow, true);
  }, []);
  const show = (index: number) => root.current?.querySelectorAll("section")[index]?.scrollIntoView();
  return (
    <div class="menu-grid" ref={root}>
      {categories.length > 1 && (
        <ul class="category-tabs" aria-label={say("categories")}>
          {categories.map(([name], index) => (
            <li key={name}>
              <button type="button" aria-current={index === current} onClick={() => show(index)}>
                {name}
              </button>
            </li>
          ))}
        </ul>
      )}
      {categories.map(([name, products]) => (
        <section key={name}>
          {categories.length > 1 && <h2>{name}</h2>}
          <ul style={{ "--longest-word": longestWordEm(products.map(({ productName }) => productName).join(" ")) }}>
            {products.map(product => (
              <li key={product.id}>
                <Tile {...props} product={product} />
              </li>
            ))}
          </ul>
        </section>
      ))}
    </div>
  );
}

interface BasketProps {
  readonly menu: readonly Product[];
  readonly basket: Basket;
  readonly onChange: (basket: Basket) => void;
}

/** The options of one line. Nothing, if its product has none. */
export function OptionChips({ menu, basket, index, onChange }: BasketProps & { index: number }) {
  const line = basket[index];
  const product = menu.find(({ id }) => id === line?.productId);
  if (!line || !product?.options?.length) return null;
  const groups = [...grouped(product.options, ({ group }) => group ?? "")];
  const missing = missingChoices(line, menu);
  return (
    <fieldset class="option-chips" aria-label={say("optionsOf", { name: product.productName })}>
      {groups.map(([group, options]) => (
        <fieldset key={group}>
          <legend class={group || groups.length > 1 ? "" : "unseen"}>
            {group || say("extras")} {missing.includes(group) && <b class="bad">{say("required")}</b>}
          </legend>
          {options.map(({ name, price }) => (
            <button
              key={name}
              type="button"
              aria-pressed={line.options.includes(name)}
              onClick={() => onChange(withOption(basket, index, product, name))}
            >
              {name}
              {price.amount !== 0 && <small> {(price.amount > 0 ? "+" : "") + money(price)}</small>}
            </button>
          ))}
        </fieldset>
      ))}
    </fieldset>
  );
}

/** Says why the basket cannot be ordered yet: its first incomplete line may be scrolled out of view. */
export function MissingChoice({ menu, basket }: Omit<BasketProps, "onChange">) {
  const line = basket.find(one => missingChoices(one, menu).length > 0);
  if (!line) return null;
  return (
    <small class="bad" role="status">
      {say("chooseFirst", { name: line.productName, groups: missingChoices(line, menu).join(", ") })}
    </small>
  );
}

export const DiningChoice = ({ value, onChange }: { value: Dining; onChange: (dining: Dining) => void }) => (
  <fieldset class="segments dining-choice" aria-label={say("dining")}>
    {(["EatIn", "TakeAway"] as const).map(dining => (
      <button key={dining} type="button" aria-pressed={dining === value} onClick={() => onChange(dining)}>
        {say(dining)}
      </button>
    ))}
  </fieldset>
);

/** A line's description and price, in a basket or an order. */
export function LineSummary({
  name,
  options,
  amt,
}: {
  name: ComponentChildren;
  options: readonly string[];
  amt: number;
}) {
  return (
    <div class="line-summary">
      <strong>{name}</strong>
      <span class="amount">{money(amt)}</span>
      {options.length > 0 && <small>{options.join(" · ")}</small>}
    </div>
  );
}

/** The lines with their quantities. `opensLast`: the options of the newest line are shown without a tap. */
export function BasketLines({ opensLast = true, ...props }: BasketProps & { opensLast?: boolean }) {
  const { menu, basket, onChange } = props;
  const count = countOf(basket);
  const [opened, setOpened] = useState<{ index: number; count: number }>();
  const byDefault = opensLast ? basket.length - 1 : -1;
  const open = opened?.count === count ? opened.index : byDefault;
  const isOpen = basket.map((line, index) => index === open || missingChoices(line, menu).length > 0);
  return (
    <ul class="basket-lines">
      {basket.map(({ productId, productName, options, qty, unitPrice }, index) => (
        <li key={index}>
          <LineSummary name={productName} options={options} amt={qty * unitPrice} />
          <div class="row">
            <Quantity
              label={say("qtyOf", { name: productName })}
              value={qty}
              min={0}
              max={QTY_MAX}
              onChange={next => onChange(withQty(basket, index, next))}
            />
            {menu.some(product => product.id === productId && product.options?.length) && (
              <button
                type="button"
                class="quiet"
                aria-expanded={isOpen[index]}
                onClick={() => setOpened({ index: index === open ? -1 : index, count })}
              >
                {say("options")}
              </button>
            )}
          </div>
          {isOpen[index] && <OptionChips {...props} index={index} />}
        </li>
      ))}
    </ul>
  );
}

export function wordsOf(correction: Correction): string {
  const name = correction.productName;
  if (correction.kind === "priceChanged")
    return say("priceChanged", { name, before: money(correction.before), now: money(correction.now) });
  if (correction.kind === "optionRemoved") return say("optionRemoved", { name, option: correction.option });
  return say(correction.kind === "soldOut" ? "nowSoldOut" : "removed", { name });
}
