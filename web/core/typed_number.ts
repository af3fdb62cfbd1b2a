// Parses typed numbers. A browser's own number field drops a comma that its language does not expect: "3,50" becomes 350.

const withGroups = (mark: string) => `[1-9]\\d{0,2}(?:${mark}\\d{3})+`;

// The accepted ways to write a number. Each pattern captures the whole part, and the digits after the decimal mark.
const spellings = [
  /^(\d*)(?:[.,](\d*))?$/,
  new RegExp(`^(${withGroups(",")})(?:\\.(\\d+))?$`),
  new RegExp(`^(${withGroups("\\.")})(?:,(\\d+))?$`),
  new RegExp(`^(${withGroups(" ")})(?:[.,](\\d+))?$`),
];

/** Why a number was rejected. "unclear": its comma may separate thousands or decimals. "tooExact": it has too many decimal places. */
export type Misspelling = "notANumber" | "unclear" | "tooExact";

/**
 * A point or a comma is the decimal mark: "3.50", "3,50". Thousands may be grouped: "1,234.50", "1.234,50". "4,500" means 4500 in a field
 * for whole numbers. In a field with decimals it is ambiguous, and is rejected as "unclear".
 */
export function parseNumber(typed: string, decimalsMax: number): number | Misspelling {
  const [, sign = "", text = ""] =
    typed
      .normalize("NFKC")
      .trim()
      .match(/^(-?)(.*)$/) ?? [];
  if (/^[1-9]\d{0,2},\d{3}$/.test(text)) return decimalsMax === 0 ? Number(sign + text.replace(",", "")) : "unclear";
  const found = spellings.map(spelling => text.match(spelling)).find(match => match !== null);
  if (!found || !/\d/.test(text)) return "notANumber";
  const [, whole = "", decimals = ""] = found;
  if (decimals.length > decimalsMax) return "tooExact";
  return Number(`${sign}${whole.replace(/\D/g, "")}.${decimals}0`);
}
