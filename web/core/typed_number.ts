// Parses typed numbers. A browser's own number field drops a comma that its language does not expect: "3,50" becomes 350.

const withGroups = (mark: string) => `[1-9]\\d{0,2}(?:${mark}\\d{3})+`;

// The whole part, and the digits after the decimal mark.
const spellings = [
  /^(\d*)(?:[.,](\d*))?$/,
  new RegExp(`^(${withGroups(",")})(?:\\.(\\d+))?$`),
  new RegExp(`^(${withGroups("\\.")})(?:,(\\d+))?$`),
  new RegExp(`^(${withGroups(" ")})(?:[.,](\\d+))?$`),
];

/** "unclear": it may be thousands or a fraction. "tooExact": it has too many digits after the decimal mark. */
export type Misspelling = "notANumber" | "unclear" | "tooExact";

/**
 * A point or a comma is the decimal mark: "3.50", "3,50". Thousands may be grouped: "1,234.50", "1.234,50". "4,500" is 4500 where only whole
 * numbers are taken; elsewhere it is not guessed.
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
