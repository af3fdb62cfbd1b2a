import assert from "node:assert/strict";
import { test } from "node:test";
import { type Basket, corrected, LINES_MAX, requestOf, withOption, withProduct, withQty } from "../pages/basket";

const won = (amount: number) => ({ amount, currency: "KRW" });
const options = [
  { name: "Hot", price: won(0), group: "Temperature" },
  { name: "Iced", price: won(500), group: "Temperature" },
  { name: "Large", price: won(700) },
  { name: "Shot", price: won(600) },
];
const latte = { id: 1, productName: "Latte", price: won(4500), soldOut: false, options };
const scone = { id: 2, productName: "Scone", price: won(3000), soldOut: false };
const latteWith = (...names: string[]) =>
  names.reduce((basket, name) => withOption(basket, 0, latte, name), withProduct([], latte));

test("an option replaces the other of its group, and a second tap removes it", () => {
  assert.deepEqual(requestOf(latteWith("Shot", "Hot", "Large", "Iced"), "KRW").lines, [
    { productId: 1, qty: 1, options: ["Iced", "Large", "Shot"], unitPrice: won(6300) },
  ]);
  assert.deepEqual(latteWith("Iced", "Iced"), latteWith());
});

test("a second drink has its own options, and equal lines are ordered as one", () => {
  const two = withProduct(latteWith(), latte);
  assert.equal(requestOf(withOption(two, 1, latte, "Iced"), "KRW").amt.amount, 9500);
  assert.deepEqual(requestOf(two, "KRW"), {
    lines: [{ productId: 1, qty: 2, options: [], unitPrice: won(4500) }],
    amt: won(9000),
  });
  assert.deepEqual(withQty(two, 0, 0), latteWith());
});

test("a full basket takes more of a line, but no new line", () => {
  const full = Array.from({ length: LINES_MAX }, (_, id) => ({ ...scone, id })).reduce<Basket>(withProduct, []);
  assert.equal(withProduct(full, { ...scone, id: 99 }), full);
  assert.equal(withProduct(full, scone)[2]?.qty, 2);
});

test("each difference from the menu is corrected and named", () => {
  const basket = withProduct(latteWith("Iced", "Shot"), scone);
  assert.deepEqual(corrected(basket, [latte, scone]), { basket, corrections: [] });
  assert.deepEqual(corrected(basket, [latte]).corrections, [{ kind: "removed", productName: "Scone" }]);
  assert.deepEqual(
    corrected(basket, [
      { ...latte, options: options.slice(0, 3) },
      { ...scone, soldOut: true },
    ]),
    {
      basket: latteWith("Iced"),
      corrections: [
        { kind: "optionRemoved", productName: "Latte", option: "Shot" },
        { kind: "priceChanged", productName: "Latte", before: 5600, now: 5000 },
        { kind: "soldOut", productName: "Scone" },
      ],
    },
  );
});

test("of two options that have become one group, the first stays", () => {
  const menu = [{ ...latte, options: options.map(option => ({ ...option, group: "One" })) }];
  assert.deepEqual(corrected(latteWith("Large", "Shot"), menu).basket, latteWith("Large"));
});
