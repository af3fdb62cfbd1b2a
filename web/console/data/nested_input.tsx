// The inputs of a record, a list or money, to any depth. To its form they are one hidden input, whose value is JSON text.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { FieldType } from "../../core/declaration";
import { numberIn } from "../../parts/form";
import { amountOf, type Draft, type Drafts, draftOf, isNested, itemOf, sentOf } from "./nested";
import { say } from "./texts";

interface Props {
  readonly field: FieldType;
  /** As the node names it in an error: "lines[2].qty". */
  readonly path: string;
  readonly draft: Draft;
  readonly onChange: (draft: Draft) => void;
}

function Single({ field, path, draft, onChange }: Props) {
  const { kind, required, minLength, maxLength, choices } = field;
  const input = useRef<HTMLInputElement>(null);
  const typed = kind === "number" && draft !== "" ? numberIn(String(draft), field) : 0;
  useLayoutEffect(() => input.current?.setCustomValidity(typeof typed === "string" ? typed : ""), [typed]);
  if (kind === "yesNo")
    return (
      <input
        type="checkbox"
        aria-label={path}
        checked={draft === true}
        onInput={e => onChange(e.currentTarget.checked)}
      />
    );
  const common = { "aria-label": path, required, value: String(draft) };
  if (kind === "choice")
    return (
      <select {...common} onInput={e => onChange(e.currentTarget.value)}>
        <option value="" />
        {choices?.map(choice => (
          <option key={choice}>{choice}</option>
        ))}
      </select>
    );
  return (
    <input
      {...common}
      {...{ minLength, maxLength }}
      ref={input}
      type={(kind === "date" ? "date" : kind === "tel" ? "tel" : "text") as "text"}
      autocomplete="off"
      onInput={e => onChange(e.currentTarget.value)}
    />
  );
}

function Members({ field, path, draft, onChange }: Props) {
  const drafts = draft as Drafts;
  const shown = (part: FieldType) =>
    field.kind === "money" && part.name === "amount" ? amountOf(field, String(drafts.currency).toUpperCase()) : part;
  return (field.parts ?? []).map(part => (
    <div class="field" key={part.name}>
      <span aria-hidden="true">{part.name}</span>
      <Part
        field={shown(part)}
        path={`${path}.${part.name}`}
        draft={drafts[part.name] ?? null}
        onChange={changed => onChange({ ...drafts, [part.name]: changed })}
      />
    </div>
  ));
}

function Items({ field, path, draft, onChange }: Props) {
  const items = draft as readonly Draft[];
  const { minItems = 0, maxItems = 0 } = field;
  return (
    <>
      {items.map((item, at) => (
        <div class="item" key={at}>
          <Part
            field={itemOf(field)}
            path={`${path}[${at}]`}
            draft={item}
            onChange={changed => onChange(items.map((other, i) => (i === at ? changed : other)))}
          />
          {items.length > minItems && (
            <button type="button" onClick={() => onChange(items.filter((_, i) => i !== at))}>
              {say("removePart", { name: `${path}[${at}]` })}
            </button>
          )}
        </div>
      ))}
      {items.length < maxItems && (
        <button type="button" onClick={() => onChange([...items, draftOf(itemOf(field))])}>
          {say("addItem", { name: path })}
        </button>
      )}
    </>
  );
}

function Part(props: Props) {
  const { field, path, draft, onChange } = props;
  if (!isNested(field)) return <Single {...props} />;
  return (
    <fieldset class="nested" aria-label={path}>
      {draft !== null && (field.kind === "list" ? <Items {...props} /> : <Members {...props} />)}
      {!field.required && (
        <button type="button" onClick={() => onChange(draft === null ? draftOf({ ...field, required: true }) : null)}>
          {say(draft === null ? "fillIn" : "removePart", { name: path })}
        </button>
      )}
    </fieldset>
  );
}

export function NestedInput({ field }: { field: FieldType }) {
  const hidden = useRef<HTMLInputElement>(null);
  const [draft, setDraft] = useState(() => draftOf(field));
  useLayoutEffect(() => {
    const input = hidden.current as HTMLInputElement;
    const follow = () => {
      const shown = draftOf(field, JSON.parse(input.value || "null"));
      input.value ||= JSON.stringify(sentOf(field, shown)) ?? "";
      setDraft(shown);
    };
    input.addEventListener("put", follow);
    return () => input.removeEventListener("put", follow);
  }, [field]);
  const change = (changed: Draft) => {
    const input = hidden.current as HTMLInputElement;
    setDraft(changed);
    input.value = JSON.stringify(sentOf(field, changed)) ?? "";
    input.dispatchEvent(new Event("input", { bubbles: true }));
  };
  return (
    <>
      <input ref={hidden} type="hidden" name={field.name} />
      <Part field={field} path={field.name} draft={draft} onChange={change} />
    </>
  );
}
