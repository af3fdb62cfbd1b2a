// Places in pages that a module can fill.

import type { ComponentType } from "preact";

/** The properties that each slot passes. */
export interface SlotProps {
  /** Above the books. */
  readonly books: { readonly names: readonly string[] };
  /** Below the ways to read as a consumer group. */
  readonly consumers: object;
  /** For a manager: open items, disputes and payouts. `orderPath`: the page of an order. `onlyIfOpen`: empty without open items. */
  readonly providerBook: {
    readonly timeZone?: string;
    readonly orderPath?: (number: number) => string;
    readonly onlyIfOpen?: boolean;
  };
  /** Among the ways to sign in. `isOnlyWay`: the node accepts no tokens, and the page has no other content. */
  readonly signIn: { readonly isOnlyWay: boolean };
}

export type Slots = { readonly [Name in keyof SlotProps]?: ComponentType<SlotProps[Name]> };

/** pages.ts fills it, as it does declaredInKorean. */
export const filledSlots: Slots[] = [];

export function Slot<Name extends keyof SlotProps>({ name, props }: { name: Name; props: SlotProps[Name] }) {
  const fillings = filledSlots.map(slots => slots[name] as ComponentType<object> | undefined);
  return <>{fillings.map(Filling => Filling && <Filling key={Filling} {...props} />)}</>;
}
