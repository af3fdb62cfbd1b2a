// An amount input whose result updates while typing: the change due, or the drawer's shortfall.

import { numberIn } from "crema-web/parts/form";
import { useId } from "preact/hooks";
import { amountField, amountLimits } from "./forms";
import { currency } from "./in_shop";
import { fromMajor } from "./money";

/** In minor units, or undefined if the text is not an amount. */
export function amountIn(typed: string): number | undefined {
  const value = numberIn(typed, amountLimits());
  return typeof value === "number" ? fromMajor(value, currency()).amount : undefined;
}

export function AmountInput({
  label,
  typed,
  onType,
}: {
  label: string;
  typed: string;
  onType: (typed: string) => void;
}) {
  const id = useId();
  const isWrong = typed !== "" && amountIn(typed) === undefined;
  return (
    <div class="field amount-input">
      <label for={id}>{amountField("", label).label}</label>
      <input
        id={id}
        inputMode="decimal"
        autocomplete="off"
        value={typed}
        aria-invalid={isWrong}
        aria-describedby={`${id}-why`}
        onInput={({ currentTarget }) => onType(currentTarget.value)}
      />
      <small id={`${id}-why`} class="refused">
        {isWrong && numberIn(typed, amountLimits())}
      </small>
    </div>
  );
}
