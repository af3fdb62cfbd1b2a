// Amounts of money in the API's format, and their conversion from and to what users type.

export interface Money {
  /** An integer in minor units. */
  readonly amount: number;
  readonly currency: string;
}

// Currencies that do not have two decimal places, from ISO 4217. Intl gives the customary number of digits, which is fewer for some (IQD)
// and may change with the browser's version.
const notTwo: Readonly<Record<number, string>> = {
  0: "BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX VND VUV XAF XOF XPF",
  3: "BHD IQD JOD KWD LYD OMR TND",
};

/** Minor units per major unit: 100 for "EUR". */
export const minorUnitsOf = (currency: string): number =>
  10 ** Number(Object.entries(notTwo).find(([, codes]) => codes.split(" ").includes(currency))?.[0] ?? 2);

/** Converts a typed amount, such as 3.50, to minor units, such as 350 cents. */
export const fromMajor = (typed: unknown, currency: string): Money => ({
  amount: Math.round(Number(typed ?? 0) * minorUnitsOf(currency)),
  currency,
});

export const toMajor = ({ amount, currency }: Money) => amount / minorUnitsOf(currency);

export const less = (a: Money, b: Money): Money => ({ ...a, amount: a.amount - b.amount });
