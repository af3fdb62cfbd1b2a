// The payments module's open items, disputes and payouts, with links to the café's receipts.

import { Slot } from "crema-web/parts/slot";
import { timeZone } from "./in_shop";
import { useProvider } from "./provider";

const orderPath = (id: number) => `receipts?order=${id}`;

/** Items may be left from a provider that is no longer in use. */
export function ProviderLedger({ onlyIfOpen = false }) {
  const hasProvider = Boolean(useProvider());
  return (
    <Slot name="providerLedger" props={{ timeZone: timeZone(), orderPath, onlyIfOpen: onlyIfOpen || !hasProvider }} />
  );
}
