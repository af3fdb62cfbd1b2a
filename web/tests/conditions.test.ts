import assert from "node:assert/strict";
import { test } from "node:test";
import { opened } from "../console/addresses";
import type { Condition } from "../console/answers";
import { summaryOf } from "../console/overview/condition_types";
import { linkOf } from "../console/overview/conditions";
import { language } from "../core/preferences";
import { place } from "../core/router";

const condition = (type: string, subject = "") => ({ type, subject, summary: "In English" }) as Condition;

test("a condition leads to the box or the page of its subject, also where a node is named after a context", () =>
  assert.deepEqual(
    [
      condition("MicroserviceDown", "drink"),
      condition("DiskFull", "drink"),
      condition("DiskFull"),
      condition("NoLeader", "shard 2"),
      condition("InvariantViolated", "drinks"),
      condition("OfALaterVersion", "drink"),
    ].map(one => linkOf(one)?.[0]),
    [
      "/ui/console?context=drink",
      "/ui/console?node=drink",
      "/ui/console?system",
      "/ui/console?system",
      "/ui/console/invariants",
      undefined,
    ],
  ));

test("a summary is translated by its type, and is the node's if the type is unknown", () => {
  const all = [condition("DiskSlow", "n2"), condition("DiskSlow"), condition("OfALaterVersion")];
  language.value = "ko";
  assert.deepEqual(all.map(summaryOf), ["n2 노드의 디스크가 느립니다", "이 노드의 디스크가 느립니다", "In English"]);
  language.value = "en";
  assert.equal(summaryOf(condition("DiskSlow")), "In English");
});

test("a filter of the backlog and the choice of a process for the charts leave the open box as it is", () => {
  const openedAt = (query: string) => {
    place.value = { path: "console", query: new URLSearchParams(query) };
    return opened()?.address;
  };
  assert.equal(openedAt("minutes=15"), undefined);
  assert.equal(openedAt("aggregate=drink/17"), "/ui/console?aggregate=drink/17");
  assert.equal(openedAt("node=n1&aggregate=drink/17&context=drink"), "/ui/console?context=drink");
  assert.equal(openedAt("system=&aggregate=drink/17"), "/ui/console?system");
});
