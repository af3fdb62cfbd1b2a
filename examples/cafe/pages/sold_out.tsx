// Staff and owner mark a product as sold out, and sell it again.

import { request } from "crema-web/core/node";
import { Act } from "crema-web/parts/act";
import type { Product } from "./basket";
import { Picture } from "./basket_parts";
import { money } from "./in_shop";
import { ProductName } from "./product_name";
import { say } from "./staff_texts";

export const SoldOutButton = ({ product: { id, soldOut }, onChanged }: { product: Product; onChanged: () => void }) => (
  <Act onAct={() => request("POST", `/products/${id}/availability`, { body: { soldOut: !soldOut } }).then(onChanged)}>
    {say(soldOut ? "sellAgain" : "markSoldOut")}
  </Act>
);

export const ProductEntry = ({ product }: { product: Product }) => (
  <>
    <Picture product={product} />
    <span class="grows">
      <ProductName name={product.productName} /> {product.soldOut && <span class="badge bad">{say("soldOut")}</span>}
      <small class="one-line">
        {[money(product.price), ...(product.options ?? []).map(({ name }) => name)].join(" · ")}
      </small>
    </span>
  </>
);

export const SoldOutList = ({ menu, onChanged }: { menu: readonly Product[]; onChanged: () => void }) => (
  <ul class="card entries">
    {menu.map(product => (
      <li key={product.id}>
        <ProductEntry product={product} />
        <SoldOutButton product={product} onChanged={onChanged} />
      </li>
    ))}
  </ul>
);
