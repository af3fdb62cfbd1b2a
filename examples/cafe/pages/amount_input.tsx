// An amount input whose result updates while typing: the change due, or the drawer's shortfall.

import { fromMajor } from "crema-web/core/money";
import { numberIn } from "crema-web/parts/form";
import { useId } from "preact/hooks";
import { amountField, amountLimits } from "./forms";
import { currency } from "./in_shop";

/** In minor units, or undefined if the text is not an amount. */
export function amountIn(typed: string, code = currency()): number | undefined {
  const value = numberIn(typed, amountLimits(code));
  return typeof value === "number" ? fromMajor(value, code).amount : undefined;
}

export function AmountInput({
  label,
  typed,
  onType,
  code = currency(),
}: {
  label: string;
  typed: string;
  onType: (typed: string) => void;
  code?: string;
}) {
  const id = useId();
  const isWrong = typed !== "" && amountIn(typed, code) === undefined;
  return (
    <div class="field amount-input">
      <label for={id}>{amountField("", label, undefined, code).label}</label>
      <input
        id={id}
        inputMode="decimal"
        autocomplete="off"
        value={typed}
        aria-invalid={isWrong}
        aria-describedby={`${id}-why`}
        onInput={({ currentTarget }) => onType(currentTarget.value)}
      />
      <small id={`${id}-why`} class="rejected">
        {isWrong && numberIn(typed, amountLimits(code))}
      </small>
    </div>
  );
}
