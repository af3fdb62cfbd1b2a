// Slots are part of every page, so their content is loaded only where it is shown.

import { notifyFailure } from "crema-web/parts/notices";
import type { SlotProps } from "crema-web/parts/slot";
import { useEffect, useState } from "preact/hooks";

export function LazyProviderBook(props: SlotProps["providerBook"]) {
  const [loaded, setLoaded] = useState<typeof import("./provider_book")>();
  useEffect(() => void import("./provider_book").then(setLoaded, notifyFailure), []);
  return loaded ? <loaded.ProviderBook {...props} /> : null;
}

export const AboveBooks = ({ names }: SlotProps["books"]) =>
  names.includes("provider-net") ? <LazyProviderBook /> : null;
