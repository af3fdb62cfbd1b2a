// Slots are part of every page, so their content is loaded only where it is shown.

import { notifyFailure } from "crema-web/parts/notices";
import type { SlotProps } from "crema-web/parts/slot";
import { useEffect, useState } from "preact/hooks";

export function LazyProviderLedger(props: SlotProps["providerLedger"]) {
  const [loaded, setLoaded] = useState<typeof import("./provider_ledger")>();
  useEffect(() => void import("./provider_ledger").then(setLoaded, notifyFailure), []);
  return loaded ? <loaded.ProviderLedger {...props} /> : null;
}

export const AboveInvariants = ({ names }: SlotProps["invariants"]) =>
  names.includes("provider-net") ? <LazyProviderLedger /> : null;
