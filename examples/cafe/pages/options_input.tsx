// A product's options in its form. The value is the JSON of the rows as they are typed.

import type { Value } from "crema-web/core/edits";
import { fromMajor, type Money, toMajor } from "crema-web/core/money";
import { Problem } from "crema-web/core/node";
import { numberIn } from "crema-web/parts/form";
import { amountLimits, useControl } from "./forms";
import { currency, money } from "./in_shop";
import type { Product } from "./menu";
import { say } from "./owner_texts";

const OPTIONS_MAX = 20;
const columns = [
  ["name", "optionName"],
  ["price", "optionPrice"],
  ["group", "optionGroup"],
] as const;

type Row = Readonly<Record<"name" | "price" | "group", string> & { isRequired: boolean; former?: Money }>;

const rowsIn = (value: Value | undefined): readonly Row[] => JSON.parse(String(value || "[]"));

const groupsOf = (rows: readonly Row[]) => [...new Set(rows.flatMap(({ group }) => group.trim() || []))];

export const requiredGroupsIn = (value: Value | undefined) => groupsOf(rowsIn(value).filter(row => row.isRequired));

export const optionsAsValue = (product?: Product) =>
  JSON.stringify(
    (product?.options ?? []).map(
      ({ name, price, group }): Row => ({
        name,
        ...(price.currency === currency() || price.amount === 0
          ? { price: String(toMajor(price)) }
          : { price: "", former: price }),
        group: group ?? "",
        isRequired: product?.requiredGroups?.includes(group ?? "") ?? false,
      }),
    ),
  );

export const optionsInWords = (value: Value) =>
  rowsIn(value)
    .map(({ name, price }) => `${name} +${price || 0}`)
    .join(", ") || "–";

/** Converts the options to the API's format. Throws a Problem for the field. */
export const optionsIn = (value: Value | undefined) =>
  rowsIn(value).map((row, at, all) => {
    const name = row.name.trim();
    if (!name) throw new Problem(422, say("optionNeedsName"), "options");
    const isTwice = all.findIndex(other => other.name.trim() === name) < at;
    const price = isTwice ? say("optionTwice") : numberIn(row.price.trim() || (row.former ? "" : "0"), amountLimits());
    if (typeof price === "string") throw new Problem(422, `${name}: ${price}`, "options");
    return { name, price: fromMajor(price, currency()), group: row.group.trim() || undefined };
  });

export function OptionsInput({ menu }: { menu: readonly Product[] }) {
  const { value, set, hidden } = useControl("options");
  const rows = rowsIn(value);
  const change = (next: readonly Row[]) => set(JSON.stringify(next));
  const models = menu.filter(({ options }) => options?.length);
  return (
    <fieldset class="options-input" aria-label={say("options")}>
      {hidden}
      {rows.length > 0 && (
        <div aria-hidden="true">
          {columns.map(([key, title]) => (
            <small key={key}>{say(title)}</small>
          ))}
        </div>
      )}
      {rows.map((row, at) => (
        <div key={at}>
          {columns.map(([key, title]) => (
            <input
              key={key}
              aria-label={`${say(title)} ${at + 1}`}
              required={key === "name" || (key === "price" && row.former !== undefined)}
              placeholder={key === "price" && row.former ? money(row.former) : undefined}
              maxLength={30}
              inputMode={key === "price" ? "decimal" : "text"}
              value={row[key]}
              onInput={({ currentTarget }) => change(rows.with(at, { ...row, [key]: currentTarget.value }))}
            />
          ))}
          <button
            type="button"
            class="quiet"
            aria-label={say("removeOption", { number: at + 1 })}
            onClick={() => change(rows.toSpliced(at, 1))}
          >
            ✕
          </button>
        </div>
      ))}
      {groupsOf(rows).map(group => (
        <label key={group} class="row">
          <input
            type="checkbox"
            checked={requiredGroupsIn(value).includes(group)}
            onInput={({ currentTarget: { checked } }) =>
              change(rows.map(row => (row.group.trim() === group ? { ...row, isRequired: checked } : row)))
            }
          />
          {say("isRequired", { group })}
        </label>
      ))}
      <span class="row">
        <button
          type="button"
          disabled={rows.length >= OPTIONS_MAX}
          onClick={() => change([...rows, { name: "", price: "", group: "", isRequired: false }])}
        >
          {say("addOption")}
        </button>
        {rows.length === 0 && models.length > 0 && (
          <select aria-label={say("copyOptions")} onChange={({ currentTarget }) => set(currentTarget.value)}>
            <option value="">{say("copyOptions")}</option>
            {models.map(product => (
              <option key={product.id} value={optionsAsValue(product)}>
                {product.productName}
              </option>
            ))}
          </select>
        )}
      </span>
    </fieldset>
  );
}
