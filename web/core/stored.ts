// State that outlives a page and a reload, because the browser stores it.

import { effect, type Signal, signal } from "@preact/signals";

/** A signal whose value is kept as JSON under `name`. sessionStorage keeps it for one tab, and localStorage for the whole browser. */
export function stored<T>(storage: Storage | undefined, name: string, initial: T): Signal<T> {
  const key = `crema.${name}`;
  const kept = signal<T>(JSON.parse(storage?.getItem(key) ?? "null") ?? initial);
  effect(() => (kept.value === initial ? storage?.removeItem(key) : storage?.setItem(key, JSON.stringify(kept.value))));
  // Browsers send this event to the other tabs, which would otherwise overwrite the change.
  globalThis.addEventListener?.("storage", event => {
    if (event.storageArea === storage && event.key === key)
      kept.value = JSON.parse(event.newValue ?? "null") ?? initial;
  });
  return kept;
}
