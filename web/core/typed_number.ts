// Parses typed numbers. A browser's own number field drops a comma that its language does not expect: "3,50" becomes 350.

const withGroups = (mark: string) => `[1-9]\\d{0,2}(?:${mark}\\d{3})+`;

// The accepted ways to write a number. Each pattern captures the whole part, and the digits after the decimal mark.
const spellings = [
  /^(\d*)(?:[.,](\d*))?$/,
  new RegExp(`^(${withGroups(",")})(?:\\.(\\d+))?$`),
  new RegExp(`^(${withGroups("\\.")})(?:,(\\d+))?$`),
  new RegExp(`^(${withGroups(" ")})(?:[.,](\\d+))?$`),
];

/**
 * Why a number was rejected. "unclear": its comma may separate thousands or decimals. "tooExact": it has too many decimal places.
 * "otherUnit": it has a sign or a word that is not the field's unit.
 */
export type Misspelling = "notANumber" | "unclear" | "tooExact" | "otherUnit";

/** The ways to write a unit, in lower case: "eur", "€" and "euros" for "EUR". */
function spellingsOf(unit: string): readonly string[] {
  if (!/^[A-Z]{3}$/.test(unit)) return [unit];
  const written = (["symbol", "narrowSymbol", "name"] as const).flatMap(currencyDisplay =>
    ["en", "ko"].flatMap(locale => {
      const options = { style: "currency", currency: unit, currencyDisplay, minimumFractionDigits: 0 } as const;
      const format = new Intl.NumberFormat(locale, options);
      return [1, 2].flatMap(amount => format.formatToParts(amount).filter(({ type }) => type === "currency"));
    }),
  );
  // People say only the last word of a name: "won", "원".
  return [unit, ...written.map(({ value }) => value.split(" ").at(-1) ?? "")].map(one =>
    one.normalize("NFKC").toLowerCase(),
  );
}

/**
 * A point or a comma is the decimal mark: "3.50", "3,50". Thousands may be grouped: "1,234.50", "1.234,50". "4,500" means 4500 in a field
 * for whole numbers. In a field with decimals it is ambiguous, and is rejected as "unclear". The field's `unit` may stand before or after
 * the number: "€3.50", "19 %".
 */
export function parseNumber(typed: string, decimalsMax: number, unit = ""): number | Misspelling {
  const clean = typed.normalize("NFKC").replace("−", "-").trim();
  const [, early = "", before = "", late = "", text = "", after = ""] =
    clean.match(/^([+-]?)\s*([^\d\s.,+-]*)\s*([+-]?)([\d.,](?:[\d., ]*[\d.,])?)\s*([^\d\s.,+-]*)$/) ?? [];
  if ((early && late) || (before && after)) return "notANumber";
  const named = (before + after).toLowerCase();
  if (named && !spellingsOf(unit).includes(named)) return unit ? "otherUnit" : "notANumber";
  const sign = early + late;
  if (/^[1-9]\d{0,2},\d{3}$/.test(text)) return decimalsMax === 0 ? Number(sign + text.replace(",", "")) : "unclear";
  const found = spellings.map(spelling => text.match(spelling)).find(match => match !== null);
  if (!found || !/\d/.test(text)) return "notANumber";
  const [, whole = "", decimals = ""] = found;
  if (decimals.length > decimalsMax) return "tooExact";
  return Number(`${sign}${whole.replace(/\D/g, "")}.${decimals}0`);
}
