// A form whose fields are declared by a page, or by a JSON Schema of the node (core/declaration.ts). The form checks the fields' limits
// before it sends anything. Its own errors and those of the node are shown at their fields.
//
// When editing a row, untouched fields follow its live values, so `value` may change at any time.

import type { ComponentChildren } from "preact";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Limits } from "../core/declaration";
import { type Both, Conflict, type Edit, nullIfEmpty, save, type Value } from "../core/edits";
import { number } from "../core/format";
import { asProblem, Problem } from "../core/node";
import { parseNumber } from "../core/typed_number";
import { useOnce } from "./act";
import { notify, notifyFailure, reasonOf } from "./notices";
import { say } from "./texts";

export interface Field extends Limits {
  readonly name: string;
  readonly label: string;
  readonly kind: "text" | "tel" | "number" | "date" | "time" | "dateTime" | "choice" | "yesNo";
  readonly required?: boolean;
  readonly value?: Value | undefined;
  readonly choices?: readonly { readonly value: string; readonly label: string }[] | undefined;
  /** Texts that the input suggests. The user may type any other text, too. */
  readonly suggestions?: readonly string[];
  readonly hint?: string | undefined;
  /** Replaces the node's message if it rejects the field's value. */
  readonly whenRejected?: string;
  /**
   * A component that replaces the usual input. It must contain a hidden input with the field's name, which receives the event "put" when
   * the form sets the value.
   */
  readonly control?: ComponentChildren;
  /** Formats a control's value for display. */
  readonly inWords?: (value: Value) => string;
}

export type Values = Record<string, string | number | boolean>;

interface Props {
  readonly fields: readonly Field[];
  readonly send: string;
  /** `edits` lists the fields that the user has changed. If the function throws a Conflict, the form shows the conflict at its fields. */
  readonly onSend: (values: Values, edits: readonly Edit[]) => Promise<unknown>;
  readonly children?: ComponentChildren;
  /** Empties the form after it was sent. */
  readonly clears?: boolean;
}

const DECIMALS_MAX = 6; // the node's precision

const decimalsOf = ({ step = 1 }: Limits) => (step === "any" ? DECIMALS_MAX : Math.round(-Math.log10(step)));

/** Returns the number that was typed, or an error message if the text is not a valid number within the limits. */
export function numberIn(typed: string, limits: Limits): number | string {
  const { min = Number.NEGATIVE_INFINITY, max = Number.POSITIVE_INFINITY } = limits;
  const decimals = decimalsOf(limits);
  const value = parseNumber(typed, decimals, limits.unit);
  if (value === "tooExact") return decimals === 0 ? say("notWhole") : say("tooExact", { decimals });
  if (value === "unclear") return say("unclear", { whole: typed.replace(",", ""), fraction: typed.replace(",", ".") });
  if (value === "otherUnit") return say("otherUnit", { unit: limits.unit ?? "" });
  if (value === "notANumber") return say("notANumber");
  if (value < min) return say("atLeast", { min: number(min, decimals) });
  return value > max ? say("atMost", { max: number(max, decimals) }) : value;
}

/** Chooses the touch keyboard. Numeric keypads have no minus sign, so a field that may be negative gets the text keyboard. */
const keysFor = (field: Field) => ((field.min ?? -1) < 0 ? "text" : decimalsOf(field) > 0 ? "decimal" : "numeric");

/** Reads the values of the form. An invalid number is represented by its error message. Spaces alone are no value. */
function valuesOf(form: HTMLFormElement, fields: readonly Field[]): Values {
  const values: Values = {};
  for (const field of fields) {
    const { name, kind } = field;
    const input = form.elements.namedItem(name) as HTMLInputElement | HTMLSelectElement;
    if (kind === "yesNo") values[name] = (input as HTMLInputElement).checked;
    else if (input.value.trim() !== "") values[name] = kind === "number" ? numberIn(input.value, field) : input.value;
  }
  return values;
}

/** The first field that the form cannot send, and why. A browser takes spaces for the value of a required field. */
function faultIn(values: Values, fields: readonly Field[]): { field: string; reason: string } | undefined {
  for (const { name, kind, required, control } of fields) {
    if (kind === "number" && typeof values[name] === "string") return { field: name, reason: values[name] };
    if (required && !control && !(name in values)) return { field: name, reason: say("blank") };
  }
  return undefined;
}

const inputTypes: Partial<Record<Field["kind"], string>> = {
  text: "text",
  tel: "tel",
  number: "text",
  date: "date",
  time: "time",
  dateTime: "datetime-local",
};

function Input({ field, id, rejected }: { field: Field; id: string; rejected: string | undefined }) {
  const about = rejected || field.hint ? `${id}-about` : undefined;
  const common = {
    id,
    name: field.name,
    required: field.required,
    "aria-invalid": rejected !== undefined,
    "aria-describedby": about,
  };
  if (field.kind === "choice")
    return (
      <select {...common}>
        {!field.required && <option value="" />}
        {field.choices?.map(({ value, label }) => (
          <option key={value} value={value}>
            {label}
          </option>
        ))}
      </select>
    );
  const { kind, minLength, maxLength } = field;
  if (field.kind === "yesNo")
    return <input {...common} required={false} type="checkbox" defaultChecked={field.value === true} />;
  const list = field.suggestions && `${id}-list`;
  return (
    <>
      <input
        {...common}
        type={inputTypes[kind] as "text"}
        inputMode={kind === "number" ? keysFor(field) : undefined}
        defaultValue={String(field.value ?? "")}
        {...{ minLength, maxLength }}
        list={list}
        autocomplete="off"
      />
      {list && (
        <datalist id={list}>
          {field.suggestions?.map(text => (
            <option key={text} value={text} />
          ))}
        </datalist>
      )}
    </>
  );
}

const given = ({ kind, value }: Field): Value => (kind === "yesNo" ? value === true : nullIfEmpty(value ?? null));

function put(form: HTMLFormElement, { name, required }: Field, value: Value): void {
  const input = form.elements.namedItem(name) as HTMLInputElement | HTMLSelectElement;
  if (input instanceof HTMLInputElement && input.type === "checkbox") input.checked = value === true;
  else if (value !== null || !(input instanceof HTMLSelectElement && required)) input.value = String(value ?? "");
  input.dispatchEvent(new Event("put"));
}

/** Tracks a form's edits against the values that it displayed. */
function useEdited(fields: readonly Field[]) {
  const form = useRef<HTMLFormElement>(null);
  const shown = useRef(new Map<string, Value>()).current;
  const touched = useRef(new Set<string>()).current;

  const show = (field: Field, value: Value) => {
    shown.set(field.name, value);
    if (form.current) put(form.current, field, value);
  };
  useLayoutEffect(() => {
    for (const field of fields) if (!touched.has(field.name)) show(field, given(field));
  }, [JSON.stringify(fields.map(field => [field.name, given(field)]))]);

  return {
    form,
    onInput: ({ target }: Event) => void touched.add((target as HTMLInputElement).name),
    editsIn: (values: Values): readonly Edit[] =>
      [...touched]
        .filter(name => shown.has(name))
        .map(name => ({ name, before: shown.get(name) ?? null, mine: values[name] ?? null }))
        .filter(({ before, mine }) => before !== mine),
    /** `sent` was saved. `now` is the form's content, as the user may have kept typing. */
    accept: (sent: Values, now: Values) => {
      for (const { name } of fields) {
        if (touched.has(name)) shown.set(name, sent[name] ?? null);
        if (sent[name] === now[name]) touched.delete(name);
      }
    },
    /** A user who resubmits has seen the conflicting values. */
    see: (conflict: Conflict) => {
      for (const { name, theirs } of conflict.fields) shown.set(name, theirs);
    },
    take: (field: Field, theirs: Value) => {
      touched.delete(field.name);
      show(field, theirs);
    },
  };
}

/** The first segment of a field's path: "lines" for "lines[2].qty". */
const outermost = (path = "") => path.replace(/[.[].*/, "");

interface MeanwhileProps {
  readonly found: Both;
  readonly text: Field["inWords"];
  readonly onTake: () => void;
}

/** Shows both values of a conflicting field, and how to resolve it. */
const Meanwhile = ({ found: { theirs, mine }, text = value => String(value ?? "–"), onTake }: MeanwhileProps) => (
  <p class="rejected" role="alert">
    {say("meanwhile", { theirs: text(theirs), mine: text(mine) })}{" "}
    <button type="button" onClick={onTake}>
      {say("takeTheirs", { theirs: text(theirs) })}
    </button>
  </p>
);

export function Form({ fields, send, onSend, children, clears = false }: Props) {
  const id = useId();
  const { isBusy, isReady, run } = useOnce();
  const edited = useEdited(fields);
  const [rejection, setRejection] = useState<{ field: string; reason: string }>();
  const [meanwhile, setMeanwhile] = useState<readonly Both[]>([]);
  // On a narrow screen, the field may be far above the button.
  useLayoutEffect(() => {
    edited.form.current?.querySelector(".rejected")?.parentElement?.scrollIntoView({ block: "nearest" });
  }, [rejection, meanwhile]);
  const showFailure = (why: unknown) => {
    const at = why instanceof Problem ? fields.find(field => field.name === outermost(why.field)) : undefined;
    if (why instanceof Conflict) {
      edited.see(why);
      setMeanwhile(why.fields);
    } else if (at) setRejection({ field: at.name, reason: at.whenRejected ?? reasonOf(asProblem(why)) });
    else notifyFailure(why);
  };
  const sendOnce = async (form: HTMLFormElement) => {
    const values = valuesOf(form, fields);
    const wrong = faultIn(values, fields);
    setRejection(wrong);
    setMeanwhile([]);
    if (wrong) return;
    try {
      await onSend(values, edited.editsIn(values));
      edited.accept(values, valuesOf(form, fields));
      if (clears) form.reset();
    } catch (why) {
      showFailure(why);
    }
  };
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    return run(() => sendOnce(form));
  };
  const takeTheirs = (field: Field, found: Both) => {
    edited.take(field, found.theirs);
    setMeanwhile(meanwhile.filter(other => other !== found));
  };
  return (
    <form ref={edited.form} onSubmit={submit} onInput={edited.onInput}>
      {fields.map(field => {
        const rejected = rejection?.field === field.name ? rejection.reason : undefined;
        const found = meanwhile.find(({ name }) => name === field.name);
        const inputId = `${id}-${field.name}`;
        return (
          <div class={field.kind === "yesNo" ? "field yesNo" : "field"} key={field.name}>
            {field.control ? <span aria-hidden="true">{field.label}</span> : <label for={inputId}>{field.label}</label>}
            {field.control ?? <Input field={field} id={inputId} rejected={rejected} />}
            {(rejected || field.hint) && (
              <small id={`${inputId}-about`} class={rejected ? "rejected" : ""}>
                {rejected ?? field.hint}
              </small>
            )}
            {found && <Meanwhile found={found} text={field.inWords} onTake={() => takeTheirs(field, found)} />}
          </div>
        );
      })}
      {children}
      <button type="submit" class="main" aria-disabled={!isReady} aria-busy={isBusy}>
        {send}
      </button>
    </form>
  );
}

interface EditProps<R> {
  readonly path: string;
  /** The current row. It must be read from `path`, so that its version is known. */
  readonly row: R;
  readonly fields: readonly Field[];
  readonly send: string;
  readonly method?: "PATCH" | "PUT";
  /** Builds the body if it needs more than the edits. */
  readonly bodyOf?: (edits: readonly Edit[], now: R, values: Values) => object;
  /** True if the form makes a status transition, which is sent even if no field was edited. */
  readonly isStep?: boolean;
  readonly onSaved?: () => void;
}

/** A form for an existing row. It sends only the edits, conditional on the known version. */
export function EditForm<R extends object>(props: EditProps<R>) {
  const { path, row, fields, send, method = "PATCH", bodyOf, isStep = false, onSaved } = props;
  const onSend = async (values: Values, edits: readonly Edit[]) => {
    if (edits.length === 0 && !isStep) return notify(say("unchanged"));
    await save({ path, method, row, edits, bodyOf: now => bodyOf?.(edits, now, values) });
    notify(say("saved"));
    onSaved?.();
  };
  return <Form fields={fields} send={send} onSend={onSend} />;
}
