// A quantity stepper: two buttons around a number.

import "./quantity.css";
import { say } from "./texts";

interface Props {
  readonly label: string;
  readonly value: number;
  readonly min?: number;
  readonly max: number;
  readonly onChange: (value: number) => void;
}

export function Quantity({ label, value, min = 1, max, onChange }: Props) {
  return (
    <fieldset class="how-many">
      <legend class="unseen">{label}</legend>
      <button type="button" aria-label={say("fewer")} disabled={value <= min} onClick={() => onChange(value - 1)}>
        −
      </button>
      <output aria-live="polite">{value}</output>
      <button type="button" aria-label={say("oneMore")} disabled={value >= max} onClick={() => onChange(value + 1)}>
        +
      </button>
    </fieldset>
  );
}
