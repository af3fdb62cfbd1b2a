import assert from "node:assert/strict";
import { test } from "node:test";
import { PAGE, RowPages } from "../console/data/list";
import { changesOf } from "../console/data/row";
import { EventWindow } from "../console/events/page";
import type { NodeEvent } from "../core/events";
import { Problem } from "../core/node";

const event = (offset: number, more: object = {}): NodeEvent => ({
  eventType: "Ordered",
  timestamp: "20260101000000",
  id: 1,
  offset,
  traceId: "",
  context: "order",
  ...more,
});
const offsets = (events: readonly NodeEvent[]) => events.map(({ offset }) => offset);

test("events stand newest first, each once, and not too many", () => {
  const window = new EventWindow();
  window.add({ events: [event(5), event(6)], skipped: 0 }, 0);
  window.add({ events: [event(6), event(7)], skipped: 0 }, 100);
  window.addPast([event(3), event(4), event(5)]);
  assert.deepEqual(offsets(window.snapshot(200).events), [7, 6, 5, 4, 3]);
  window.add({ events: Array.from({ length: 1000 }, (_, i) => event(8 + i)), skipped: 0 }, 200);
  const { events } = window.snapshot(200);
  assert.equal(events.length, 150);
  assert.equal(events[0]?.offset, 1007);
});

test("while it is paused it stands still, and counts what is missed", () => {
  const window = new EventWindow();
  window.add({ events: [event(1)], skipped: 0 }, 0);
  window.pause();
  window.add({ events: [event(90)], skipped: 88 }, 100);
  window.pause(); // somebody opens an event meanwhile
  assert.deepEqual([offsets(window.snapshot(100).events), window.snapshot(100).missed], [[1], 89]);
  window.goOn();
  assert.deepEqual(offsets(window.snapshot(100).events), [90, 1]);
});

test("it is a sample only while events were left out lately", () => {
  const window = new EventWindow();
  window.add({ events: [event(1)], skipped: 29 }, 0);
  assert.deepEqual([window.snapshot(100).isSample, window.snapshot(100).perSecond], [true, 10]);
  assert.deepEqual([window.snapshot(4000).isSample, window.snapshot(4000).perSecond], [false, 0]);
});

test("of a flood only the newest are shown, and all of them again while it is paused", () => {
  const window = new EventWindow();
  window.add({ events: Array.from({ length: 100 }, (_, i) => event(1 + i)), skipped: 900 }, 0);
  assert.deepEqual([window.snapshot(100).events.length, window.snapshot(100).events[0]?.offset], [30, 100]);
  window.pause();
  assert.equal(window.snapshot(100).events.length, 100);
});

test("a history tells what each event changed", () => {
  const [first, then] = [event(1, { qty: 2, note: null }), event(9, { qty: 3, note: null, eventType: "Changed" })];
  assert.deepEqual(changesOf(first, undefined), [{ name: "qty", before: undefined, after: 2 }]);
  assert.deepEqual(changesOf(then, first), [{ name: "qty", before: 2, after: 3 }]);
});

const turn = () => new Promise(resolve => setImmediate(resolve));

const numberIn = (position: string) => Number(position.split("=")[1]);

function listOf(total: number) {
  const asked: number[] = [];
  const read = async (position: string) => {
    const page = numberIn(position);
    asked.push(page);
    const rows = Array.from({ length: Math.min(PAGE, total - page * PAGE) }, (_, i) => ({ id: page * PAGE + i }));
    const _links = (page + 1) * PAGE < total ? { next: { href: `/rows?cursor=${page + 1}` } } : {};
    return { _embedded: { rows }, _links, page: { totalElements: total } };
  };
  return { asked, read };
}

test("pages join without a gap or a repeated row while newer rows arrive", async () => {
  let newest = 1000;
  const pages = new RowPages(async position => {
    const first = position.startsWith("cursor") ? numberIn(position) : newest - PAGE * numberIn(position);
    const rows = Array.from({ length: PAGE }, (_, i) => ({ id: first - i }));
    return { _embedded: { rows }, _links: { next: { href: `/rows?cursor=${first - PAGE}&size=100` } }, page: {} };
  });
  const joint = () => [pages.at(PAGE - 1)?.id, pages.at(PAGE)?.id];
  pages.show(0, 20);
  await turn();
  newest += 5;
  pages.show(PAGE - 5, PAGE + 5);
  await turn();
  assert.deepEqual([joint(), pages.total.value, pages.isCounted], [[901, 900], 2 * PAGE, false]);
  await pages.refresh();
  await turn();
  assert.deepEqual(joint(), [906, 905]);
});

test("short and empty pages of a scan are joined, in both directions", async () => {
  const [every, budget] = [10, 7];
  const pages = new RowPages(async position => {
    const at = numberIn(position) * (position.startsWith("page") ? PAGE * every : 1);
    const from = at < 0 ? -at - budget : at;
    const rows = Array.from({ length: budget }, (_, i) => ({ id: from + i })).filter(({ id }) => id % every === 0);
    const _links = { prev: { href: `?cursor=${-from}` }, next: { href: `?cursor=${from + budget}` } };
    return { _embedded: { rows }, _links, page: {} };
  });
  for (const page of [5, 6, 4]) {
    pages.show(page * PAGE, page * PAGE);
    await turn();
  }
  for (let index = 4 * PAGE; index < 7 * PAGE; ++index) assert.equal(pages.at(index)?.id, index * every);
});

test("only the pages in view are read, and each once", async () => {
  const { asked, read } = listOf(100_000);
  const pages = new RowPages(read);
  pages.show(0, 20);
  await turn();
  pages.show(PAGE - 5, PAGE + 20);
  pages.show(PAGE - 4, PAGE + 21);
  await turn();
  assert.deepEqual(asked, [0, 1]);
  assert.deepEqual([pages.total.value, pages.at(PAGE)?.id, pages.at(5 * PAGE)], [100_000, PAGE, undefined]);
  pages.show(90_000, 90_020);
  await turn();
  assert.deepEqual([asked, pages.at(90_010)?.id], [[0, 1, 900], 90_010]);
});

test("pages that are far away are forgotten", async () => {
  const { read } = listOf(100_000);
  const pages = new RowPages(read);
  for (let page = 0; page < 40; page++) {
    pages.show(page * PAGE, page * PAGE);
    await turn();
  }
  assert.equal(pages.at(0), undefined);
  assert.equal(pages.at(39 * PAGE)?.id, 39 * PAGE);
});

test("a plain array does not say how many rows there are, so one looks further until they end", async () => {
  const rows = Array.from({ length: PAGE + 7 }, (_, id) => ({ id }));
  const pages = new RowPages(async position => rows.slice(numberIn(position) * PAGE).slice(0, PAGE));
  pages.show(0, 20);
  await turn();
  assert.deepEqual([pages.total.value, pages.isCounted], [PAGE, false]);
  pages.show(PAGE, PAGE + 20);
  await turn();
  assert.equal(pages.total.value, PAGE + 7);
  pages.show(PAGE, 2 * PAGE);
  await turn();
  assert.equal(pages.total.value, PAGE + 7, "an empty page behind the end adds no rows");
});

test("what fails is told, and rows that were read stay", async () => {
  let fails = false;
  const { read } = listOf(10);
  const pages = new RowPages(async position => {
    if (fails) throw new Problem(500, "It threw.");
    return read(position);
  });
  pages.show(0, 9);
  await turn();
  fails = true;
  pages.refresh();
  await turn();
  assert.deepEqual([pages.problem.value?.message, pages.at(3)?.id], ["It threw.", 3]);
  fails = false;
  pages.refresh();
  await turn();
  assert.equal(pages.problem.value, undefined);
});

test("after a refresh, what was out of view is read again", async () => {
  const { asked, read } = listOf(500);
  const pages = new RowPages(read);
  pages.show(0, 10);
  await turn();
  pages.show(400, 410);
  await turn();
  pages.refresh();
  await turn();
  pages.show(0, 10);
  await turn();
  assert.deepEqual(asked, [0, 4, 4, 0]);
});

test("what changed while it was read is read again", async () => {
  const { asked, read } = listOf(50);
  const pages = new RowPages(read);
  pages.show(0, 10);
  pages.refresh();
  await turn();
  assert.deepEqual(asked, [0, 0]);
});
