// The user's language and colour scheme in this browser. They default to the browser's settings.

import { effect, signal } from "@preact/signals";

type Language = "en" | "ko";
export type Theme = "auto" | "light" | "dark";

function stored<T extends string>(name: string, allowed: readonly T[], otherwise: T): T {
  const value = globalThis.localStorage?.getItem(`crema.${name}`) as T | null;
  return value && allowed.includes(value) ? value : otherwise;
}

const preferred: Language = globalThis.navigator?.language?.startsWith("ko") ? "ko" : "en";

export const language = signal<Language>(stored("language", ["en", "ko"], preferred));
export const theme = signal<Theme>(stored("theme", ["auto", "light", "dark"], "auto"));

/** Applies the preferences to the document, and stores them. */
export function applyPreferences(): void {
  effect(() => {
    document.documentElement.lang = language.value;
    if (language.value !== preferred) localStorage.setItem("crema.language", language.value);
    else localStorage.removeItem("crema.language");
  });
  effect(() => {
    document.documentElement.dataset.theme = theme.value;
    localStorage.setItem("crema.theme", theme.value);
  });
}
