// What pages say, in English and Korean. Each folder has a texts.ts of its own; no text stands in the code.

import { language } from "./preferences";

type Values = Readonly<Record<string, string | number>>;

/** Returns what says a text by its name, in the reader's language. `{name}` in a text stands for a value. */
export function texts<Name extends string>(all: Readonly<Record<Name, readonly [english: string, korean: string]>>) {
  return (name: Name, values: Values = {}): string => {
    const [english, korean] = all[name];
    return (language.value === "ko" ? korean : english).replace(/\{(\w+)\}/g, (whole, key) =>
      String(values[key] ?? whole),
    );
  };
}
