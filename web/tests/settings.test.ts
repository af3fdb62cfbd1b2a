import assert from "node:assert/strict";
import { test } from "node:test";
import type { Setting } from "../console/answers";
import { bySection, search, valueText } from "../console/settings/page";

const setting = (name: string, more: Partial<Setting> = {}): Setting => ({
  name,
  type: "integer",
  meaning: "",
  default: 1,
  bounds: "",
  value: 1,
  origin: "default",
  environment: "",
  secret: false,
  restart: true,
  ...more,
});
const all = [
  setting("http.listen", { meaning: "The address of the front door.", origin: "--listen" }),
  setting("payment.bulkhead.callTimeoutMs", { unit: "ms", value: 610 }),
  setting("http.threads"),
];
const namesOf = (found: readonly Setting[]) => found.map(({ name }) => name);

test("all words have to be there, in any place", () => {
  assert.deepEqual(namesOf(search(all, "door HTTP")), ["http.listen"]);
  assert.deepEqual(namesOf(search(all, "610 ms")), ["payment.bulkhead.callTimeoutMs"]);
  assert.equal(search(all, "").length, 3);
});

test("sections keep their order", () =>
  assert.deepEqual(
    bySection(all).map(([section, settings]) => [section, settings.length]),
    [
      ["http", 2],
      ["payment", 1],
    ],
  ));

test("a value is written with its unit, and a list with commas", () => {
  assert.equal(valueText(setting("a", { unit: "ms" }), 610), "610 ms");
  assert.equal(valueText(setting("a"), ["x", "y"]), "x, y");
  assert.equal(valueText(setting("a", { unit: "ms" }), ""), "");
});
