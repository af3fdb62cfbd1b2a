import assert from "node:assert/strict";
import { test } from "node:test";
import type { Actors, StuckStep } from "../console/answers";
import { pressuresOf } from "../console/supervision/pressure";

const context = (name: string, waiting: number, oldestAgeMs: number) => ({ name, waiting, oldestAgeMs });
const step = (name: string, abandoned = false) => ({ context: name, abandoned }) as StuckStep;
const judged = (contexts: Actors["contexts"], stuck: StuckStep[] = []) =>
  pressuresOf({ contexts, stuck }).map(({ name, tone }) => `${name} ${tone}`);

test("a long queue that moves is no trouble", () => assert.deepEqual(judged([context("order", 900, 40)]), []));

test("a context's colour follows its oldest message, and the worst comes first", () =>
  assert.deepEqual(judged([context("sale", 3, 1500), context("drink", 351, 12_034)]), ["drink bad", "sale busy"]));

test("a stuck step makes its context bad at once, also one that has only views", () =>
  assert.deepEqual(
    judged([context("sale", 3, 5000), context("drink", 1, 2100)], [step("drink"), step("customercenter")]),
    ["drink bad", "customercenter bad", "sale busy"],
  ));

test("an abandoned step no longer holds up its context", () =>
  assert.deepEqual(judged([context("drink", 0, 0)], [step("drink", true)]), []));
