// Amounts are whole numbers of a currency's minor unit: won, cents.

// ISO 4217's own list. Intl tells how many digits people write, which is fewer for some (IQD) and may change with the browser's version.
const notTwo: Readonly<Record<number, string>> = {
  0: "BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX UYI VND VUV XAF XOF XPF",
  3: "BHD IQD JOD KWD LYD OMR TND",
  4: "CLF UYW",
};

/** How many of them make one: 100 of "EUR". 1 without a currency. */
export const minorUnitsOf = (currency: string): number =>
  currency ? 10 ** Number(Object.entries(notTwo).find(([, codes]) => codes.includes(currency))?.[0] ?? 2) : 1;
