// Adds a product to the menu, or changes or removes one.

import type { Edit, Value } from "crema-web/core/edits";
import { fromMajor } from "crema-web/core/money";
import { asProblem, Problem, read, request, versionOf } from "crema-web/core/node";
import { create } from "crema-web/core/rows";
import { Sure } from "crema-web/parts/act";
import { type Field, Form, type Values } from "crema-web/parts/form";
import { notify } from "crema-web/parts/notices";
import { useRef } from "preact/hooks";
import { amountField, formerPrice, percent, withEdits } from "./forms";
import { currency, money, setUp } from "./in_shop";
import type { Product } from "./menu";
import { OptionsInput, optionsAsValue, optionsIn, optionsInWords, requiredGroupsIn } from "./options_input";
import { say } from "./owner_texts";
import { Detail } from "./panes";
import { isNewPicture, PictureInput } from "./picture_input";

const shopRate = () => setUp.value?.taxRate ?? 0;

function fieldsOf(product: Product | undefined, menu: readonly Product[]): readonly Field[] {
  const suggestions = [...new Set(menu.flatMap(({ category }) => category || []))];
  return [
    {
      name: "productName",
      label: say("productName"),
      kind: "text",
      required: true,
      maxLength: 100,
      value: product?.productName,
    },
    { ...amountField("price", say("price"), product?.price), required: true, hint: formerPrice(product?.price) },
    { name: "category", label: say("category"), kind: "text", maxLength: 50, suggestions, value: product?.category },
    {
      name: "taxRate",
      label: say("taxRate"),
      ...percent,
      value: product?.taxRate,
      hint: say("ownRateHint", { rate: shopRate() }),
    },
    {
      name: "takeAwayTaxRate",
      label: say("takeAwayTaxRate"),
      ...percent,
      value: product?.takeAwayTaxRate,
      hint: say("ownTakeAwayRateHint"),
    },
    { name: "readyMade", label: say("readyMade"), kind: "yesNo", value: product?.readyMade ?? false },
    {
      name: "options",
      label: say("options"),
      hint: say("optionsHint"),
      kind: "text",
      value: optionsAsValue(product),
      control: <OptionsInput menu={menu} />,
      inWords: optionsInWords,
    },
    {
      name: "pictureId",
      label: say("picture"),
      kind: "text",
      value: String(product?.pictureId || ""),
      control: <PictureInput />,
      inWords: value => say(isNewPicture(value) ? "yourPicture" : value ? "theirPicture" : "noPicture"),
    },
  ];
}

function forNode(name: string, value: Value): unknown {
  if (name === "price") return fromMajor(value, currency());
  if (name === "options") return optionsIn(value);
  if (["taxRate", "takeAwayTaxRate", "readyMade"].includes(name)) return value; // null clears a rate
  return name === "pictureId" ? (value ?? 0) : String(value ?? "").trim();
}

/** The edited fields. After a change of the shop's currency, also all prices. */
function bodyOf(product: Product | undefined, values: Values, edits: readonly Edit[]): Record<string, unknown> {
  const edited = Object.fromEntries(edits.map(({ name, mine }) => [name, forNode(name, mine)]));
  if ("options" in edited) edited.requiredGroups = requiredGroupsIn(values.options);
  if (!product || product.price.currency === currency()) return edited;
  return { ...edited, price: fromMajor(values.price, currency()), options: optionsIn(values.options) };
}

// An orphaned picture only wastes space, so a failed delete does not fail the owner's change.
const deletePicture = (id: number) => request("DELETE", `/pictures/${id}`).catch(() => undefined);

/** Returns a function that uploads the new picture of a body, if it has one, and then sends the body. */
function useUpload() {
  // After an unknown outcome, a product may use the picture. It is kept, and used again if the form is sent again.
  const stored = useRef(new Map<unknown, number>()).current;
  return async <T,>(body: Record<string, unknown>, send: (body: object) => Promise<T>): Promise<T> => {
    const dataUrl = body.pictureId;
    if (!isNewPicture(dataUrl)) return send(body);
    const pictureId = stored.get(dataUrl) ?? (await create("/pictures", { dataUrl })).id;
    stored.set(dataUrl, pictureId);
    return send({ ...body, pictureId }).catch(async why => {
      if (asProblem(why).outcome === "not-done" && stored.delete(dataUrl)) await deletePicture(pictureId);
      throw why;
    });
  };
}

interface Props {
  /** Undefined for a new product. */
  readonly product: Product | undefined;
  readonly menu: readonly Product[];
  readonly onClose: () => void;
}

export function ProductForm({ product, menu, onClose }: Props) {
  const upload = useUpload();
  const path = `/products/${product?.id}`;
  const others = menu.filter(other => other !== product);
  const position = Math.max(0, ...menu.map(other => other.position ?? 0)) + 1;
  const releasePicture = async ({ pictureId }: Product) => {
    if (pictureId && !others.some(other => other.pictureId === pictureId)) await deletePicture(pictureId);
  };
  const save = async (values: Values, edits: readonly Edit[]) => {
    const body = bodyOf(product, values, edits);
    if (others.some(other => other.productName === body.productName))
      throw new Problem(409, say("nameIsTaken"), "productName");
    if (!product) {
      const added = await upload({ ...body, position }, all => create<Product>("/products", all));
      notify(say("added", { name: added.productName, price: money(added.price) }));
    } else if (Object.keys(body).length > 0) {
      const now = await read<Product>(path);
      withEdits(fieldsOf(now, menu), edits);
      // Goes last in its new category, so the category keeps its position.
      const placed = "category" in body ? { ...body, position } : body;
      const saved = await upload(placed, all =>
        request<Product>("PATCH", path, { body: all, ifMatch: versionOf(now) }),
      );
      if (saved.pictureId !== now.pictureId) await releasePicture(now);
      notify(say("saved"));
    }
    onClose();
  };
  const remove = async (removed: Product) => {
    await request("DELETE", path);
    await releasePicture(removed);
    onClose();
  };
  const name = product?.productName ?? say("newProduct");
  return (
    <Detail title={name} onClose={onClose}>
      <div class="product-form">
        <Form fields={fieldsOf(product, menu)} send={say(product ? "save" : "add")} onSend={save} />
      </div>
      {product && (
        <Sure question={say("removeIt", { name })} onAct={() => remove(product)} done={say("removed", { name })}>
          {say("remove")}
        </Sure>
      )}
    </Detail>
  );
}
