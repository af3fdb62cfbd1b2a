// The filters of a list. They are stored in the URL under their API names, so that links can be shared.

import { useRef, useState } from "preact/hooks";
import type { Collection, Filter } from "../../core/declaration";
import { exactTime } from "../../core/format";
import { place, setQuery } from "../../core/router";
import { type Field, Form, type Values } from "../../parts/form";
import { say } from "./texts";

/** The filters in the URL, with their values. */
export const activeFilters = ({ filters }: Collection, query: URLSearchParams) =>
  filters.map(filter => ({ ...filter, value: query.get(filter.parameter) ?? "" })).filter(({ value }) => value);

/** By default, a range is listed in the order of its index. Any other order would read the whole range. */
export function sortOf(collection: Collection, query: URLSearchParams): string {
  const range = activeFilters(collection, query)
    .filter(({ operator }) => /^[gl]te?$/.test(operator))
    .map(({ field }) => field.name)
    .find(name => collection.indexed.some(indexed => [indexed, `${indexed}.amount`].includes(name)));
  return query.get("sort") ?? `${range ?? "created"},desc`;
}

function inWords({ field, sign, value }: Filter & { value: string }): string {
  const isTime = field.kind === "time" && !Number.isNaN(Date.parse(value));
  return `${field.name} ${sign} ${isTime ? exactTime(new Date(value)) : value}`;
}

function valueField({ field: { kind, choices, step } }: Filter): Field {
  const common = { name: "value", label: say("value"), required: true };
  const offered = kind === "yesNo" ? ["true", "false"] : choices;
  if (offered) return { ...common, kind: "choice", choices: offered.map(value => ({ value, label: value })) };
  if (kind === "number") return { ...common, kind, step: step ?? 1 };
  return { ...common, kind: kind === "time" ? "dateTime" : kind === "date" ? "date" : "text" };
}

export function Filters({ collection }: { collection: Collection }) {
  const { filters, indexed } = collection;
  const [parameter, choose] = useState<string>();
  const first = useRef<HTMLSelectElement>(null);
  const chosen = filters.find(filter => filter.parameter === parameter) ?? filters[0];
  if (!chosen) return null;
  const filtersOf = (name: string) => filters.filter(({ field }) => field.name === name);
  const chooseField = (name: string) =>
    choose(filtersOf(name).find(({ field, operator }) => field.kind !== "time" || operator === "gte")?.parameter);
  const add = async ({ value = "" }: Values) =>
    setQuery({ [chosen.parameter]: chosen.field.kind === "time" ? new Date(`${value}`).toISOString() : `${value}` });
  const remove = (filter: Filter) => {
    first.current?.focus();
    setQuery({ [filter.parameter]: undefined });
  };
  return (
    <search class="data-filters" aria-label={say("filters")}>
      <label class="field">
        {say("field")}
        <select ref={first} value={chosen.field.name} onChange={event => chooseField(event.currentTarget.value)}>
          {[...new Set(filters.map(({ field }) => field.name))].map(name => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </label>
      <label class="field">
        {say("comparison")}
        <select value={chosen.parameter} onChange={event => choose(event.currentTarget.value)}>
          {filtersOf(chosen.field.name).map(({ parameter, sign }) => (
            <option key={parameter} value={parameter}>
              {sign}
            </option>
          ))}
        </select>
      </label>
      <Form
        key={`${chosen.field.name} ${chosen.field.kind}`}
        fields={[valueField(chosen)]}
        send={say("addFilter")}
        onSend={add}
      />
      <p class="row">
        {activeFilters(collection, place.value.query).map(filter => (
          <button
            key={filter.parameter}
            type="button"
            aria-label={say("removePart", { name: inWords(filter) })}
            onClick={() => remove(filter)}
          >
            {inWords(filter)} ×
          </button>
        ))}
        {indexed.length > 0 && <small>{say("indexed", { names: indexed.join(", ") })}</small>}
      </p>
    </search>
  );
}
