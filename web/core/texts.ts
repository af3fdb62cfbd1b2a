// UI text in English and Korean. Each folder has its own texts.ts; components contain no literal text.

import { language } from "./preferences";

type Values = Readonly<Record<string, string | number>>;

/** Returns a function that looks up a text in the user's language. `{name}` in a text is a placeholder. */
export function texts<Name extends string>(all: Readonly<Record<Name, readonly [english: string, korean: string]>>) {
  return (name: Name, values: Values = {}): string => {
    const [english, korean] = all[name];
    return (language.value === "ko" ? korean : english).replace(/\{(\w+)\}/g, (whole, key) =>
      String(values[key] ?? whole),
    );
  };
}

/**
 * The Korean translations of the English texts in the system's declaration. pages.ts fills this object. The console cannot import pages.ts
 * instead, because the systems' styles would then be bundled before the console's styles, and could not override them.
 */
export const declaredInKorean: Record<string, string> = {};
