import assert from "node:assert/strict";
import { test } from "node:test";
import { Conflict, save } from "../core/edits";
import { read } from "../core/node";
import { type Answer, answering, rejection } from "./fake_node";

const toast = (stock: number, price: number, version: number) => ({ status: 200, version, body: { stock, price } });
const stale = rejection(412, "stale");

async function change(price: number, ...answers: Answer[]) {
  answering(toast(100, 5, 1));
  const row = await read<{ stock: number; price: number }>("/foods/1");
  const asked = answering(...answers);
  const saved = save({ path: "/foods/1", row, edits: [{ name: "price", before: 5, mine: price }] });
  return { asked, saved };
}

test("only what was changed is sent, for the version that was shown; a proxy that compresses weakens the tag", async () => {
  const { asked, saved } = await change(6, toast(100, 6, 2));
  await saved;
  assert.deepEqual(
    asked.map(({ method, ifMatch, body }) => [method, ifMatch, body]),
    [["PATCH", '"1"', { price: 6 }]],
  );
});

test("where others have changed other fields, it is saved in the new version", async () => {
  const { asked, saved } = await change(6, stale, toast(70, 5, 4), toast(70, 6, 5));
  await saved;
  assert.deepEqual(
    asked.map(({ method, ifMatch, body }) => [method, ifMatch, body]),
    [
      ["PATCH", '"1"', { price: 6 }],
      ["GET", null, undefined],
      ["PATCH", '"4"', { price: 6 }],
    ],
  );
});

test("where somebody else has changed the same field, nothing is saved, and both values are told", async () => {
  const { asked, saved } = await change(6, stale, toast(100, 7, 2));
  await assert.rejects(saved, why => {
    assert.ok(why instanceof Conflict);
    assert.deepEqual(why.fields, [{ name: "price", before: 5, mine: 6, theirs: 7 }]);
    return true;
  });
  assert.equal(asked.length, 2);
});

test("two who want the same do not disagree", async () => {
  const { saved } = await change(6, stale, toast(100, 6, 2), toast(100, 6, 2));
  await saved;
});
