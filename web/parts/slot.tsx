// Places in pages that a module can fill.

import type { ComponentType } from "preact";

/** The properties that each slot passes. */
export interface SlotProps {
  /** Above the invariants. */
  readonly invariants: { readonly names: readonly string[] };
  /** Below the instructions for reading as a consumer group. */
  readonly consumers: object;
  /**
   * Shows a manager the open items, disputes and payouts. `orderPath` returns the path of an order's page. With `onlyIfOpen`, the slot
   * stays empty unless there are open items.
   */
  readonly providerLedger: {
    readonly timeZone?: string;
    readonly orderPath?: (id: number) => string;
    readonly onlyIfOpen?: boolean;
  };
  /** Among the ways to sign in. `isOnlyWay`: the node accepts no tokens, and the page has no other content. */
  readonly signIn: { readonly isOnlyWay: boolean };
}

export type Slots = { readonly [Name in keyof SlotProps]?: ComponentType<SlotProps[Name]> };

/** The components that modules provide for slots. pages.ts fills this list, for the reason given at declaredInKorean (core/texts.ts). */
export const filledSlots: Slots[] = [];

export function Slot<Name extends keyof SlotProps>({ name, props }: { name: Name; props: SlotProps[Name] }) {
  const fillings = filledSlots.map(slots => slots[name] as ComponentType<object> | undefined);
  return <>{fillings.map(Filling => Filling && <Filling key={Filling} {...props} />)}</>;
}
