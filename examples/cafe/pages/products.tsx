// The owner's menu editor. Categories are not stored: each is positioned by its first product.

import { grouped } from "crema-web/core/grouped";
import { request } from "crema-web/core/node";
import { Act } from "crema-web/parts/act";
import { Form, type Values } from "crema-web/parts/form";
import { Empty, Shown } from "crema-web/parts/shown";
import { useState } from "preact/hooks";
import { EmptyCafe, SampleMenuButton } from "./empty_cafe";
import { inShop, setUp } from "./in_shop";
import { type Product, useMenu } from "./menu";
import { say } from "./owner_texts";
import { Detail, Panes } from "./panes";
import { ProductForm } from "./product_form";
import { isPartOfSample } from "./sample_menu";
import { ProductEntry, SoldOutButton } from "./sold_out";
import "./manager.css";

const change = ({ id }: Product, body: object) => request("PATCH", `/products/${id}`, { body });

interface MovesProps<T> {
  readonly name: string;
  readonly one: T;
  readonly among: readonly T[];
  readonly onMove: (all: T[]) => Promise<void>;
}

function Moves<T>({ name, one, among, onMove }: MovesProps<T>) {
  const at = among.indexOf(one);
  const move = (to: number, text: "moveUp" | "moveDown", arrow: string) => (
    <Act disabled={to < 0 || to >= among.length} onAct={() => onMove(among.toSpliced(at, 1).toSpliced(to, 0, one))}>
      <span role="img" aria-label={say(text, { name })}>
        {arrow}
      </span>
    </Act>
  );
  return (
    <>
      {move(at - 1, "moveUp", "↑")}
      {move(at + 1, "moveDown", "↓")}
    </>
  );
}

function CategoryForm({ products, onClose }: { products: readonly Product[]; onClose: () => void }) {
  const [value] = useState(products[0]?.category);
  const rename = async ({ category = "" }: Values) => {
    for (const product of products) await change(product, { category: String(category).trim() });
    onClose();
  };
  return (
    <Detail title={value || say("noCategory")} onClose={onClose}>
      <Form
        fields={[{ name: "category", label: say("category"), kind: "text", maxLength: 50, value }]}
        send={say("save")}
        onSend={rename}
      />
    </Detail>
  );
}

function Editor({ menu, readMenu }: { menu: readonly Product[]; readMenu: () => void }) {
  const [edited, edit] = useState<{ id?: number; category?: string }>();
  const [isArranging, setArranging] = useState(false);
  const [isMoving, setMoving] = useState(false);
  const categories = grouped(menu, ({ category }) => category ?? "");
  const groups = [...categories.values()];
  const arrange = async (next: readonly Product[][]) => {
    setMoving(true); // two moves at once would mix their positions
    try {
      for (const [at, product] of next.flat().entries())
        if (product.position !== at + 1) await change(product, { position: at + 1 });
    } finally {
      setMoving(false);
      readMenu();
    }
  };
  const close = () => {
    edit(now => (now === edited ? undefined : now));
    readMenu();
  };
  const formOf = ({ id, category }: NonNullable<typeof edited>) => {
    if (category !== undefined)
      return <CategoryForm key={category} products={categories.get(category) ?? []} onClose={close} />;
    const product = menu.find(one => one.id === id);
    return (product || !id) && <ProductForm key={id} product={product} menu={menu} onClose={close} />;
  };
  return (
    <Panes hint={say(menu.length > 0 ? "chooseProduct" : "whatAProductHas")} detail={edited && formOf(edited)}>
      <div class="title-bar">
        <h1>{say("products")}</h1>
        {menu.length > 1 && (
          <button type="button" aria-pressed={isArranging} onClick={() => setArranging(!isArranging)}>
            {say("arrange")}
          </button>
        )}
        <button type="button" class="main" onClick={() => edit({})}>
          {say("newProduct")}
        </button>
      </div>
      {menu.length === 0 && <Empty>{say("noMenu")}</Empty>}
      {isPartOfSample(menu) && (
        <div class="title-bar">
          <SampleMenuButton />
        </div>
      )}
      <div class="stack" inert={isMoving}>
        {[...categories].map(([category, products], at) => (
          <section key={category} class="category card">
            <div class="title-bar">
              <h2>{category || say("noCategory")}</h2>
              {isArranging ? (
                <Moves name={category || say("noCategory")} one={products} among={groups} onMove={arrange} />
              ) : (
                <button type="button" class="quiet" onClick={() => edit({ category })}>
                  {say("rename")}
                </button>
              )}
            </div>
            <ul class="entries">
              {products.map(product => (
                <li key={product.id}>
                  <button
                    type="button"
                    class="entry"
                    aria-current={product.id === edited?.id}
                    onClick={() => edit({ id: product.id })}
                  >
                    <ProductEntry product={product} />
                  </button>
                  {isArranging ? (
                    <Moves
                      name={product.productName}
                      one={product}
                      among={products}
                      onMove={next => arrange(groups.with(at, next))}
                    />
                  ) : (
                    <SoldOutButton product={product} onChanged={readMenu} />
                  )}
                </li>
              ))}
            </ul>
          </section>
        ))}
      </div>
    </Panes>
  );
}

export default inShop(() => {
  const [menu, readMenu] = useMenu();
  if (!setUp.value) return <EmptyCafe />;
  return (
    <div class="office">
      <Shown of={menu} onRetry={readMenu}>
        {all => <Editor menu={all} readMenu={readMenu} />}
      </Shown>
    </div>
  );
});
