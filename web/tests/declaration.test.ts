import assert from "node:assert/strict";
import { test } from "node:test";
import { bodyOfChange, bodyOfNew, inputOf } from "../console/data/fields";
import { type Document, readDeclaration } from "../core/declaration";
import type { Value } from "../core/edits";

const ref = (name: string) => ({ $ref: `#/components/schemas/${name}` });
const answer = (name: string) => ({
  responses: { "200": { content: { "application/hal+json": { schema: ref(name) } } } },
});
const takes = (name: string) => ({
  requestBody: { content: { "application/json": { schema: ref(name) } } },
  responses: {},
});

// A fictional system with one aggregate and one view, in the node's OpenAPI format.
const ovens: Document = {
  paths: {
    "/": { get: answer("linksOnly") },
    "/ovens": { get: answer("ovensPage"), post: takes("build_oven") },
    "/ovens/{id}": {
      get: answer("oven"),
      patch: takes("ovenPatch"),
      put: takes("replace_oven"),
      delete: { responses: {} },
    },
    "/ovens/{id}/events": { get: { responses: {} } },
    "/ovens/{id}/trace": { get: { responses: {} } },
    "/ovens/search": { get: answer("linksOnly") },
    "/ovens/search/findByMaker": {
      get: {
        parameters: [
          {},
          { in: "query", name: "sort", required: false, schema: { type: "array" } },
          { in: "query", name: "maker", required: true, schema: { type: "string", maxLength: 20 } },
        ],
        responses: {},
      },
    },
    "/heats": { get: answer("heatsPage") },
    "/heats/{id}": { get: answer("heat") },
    "/heats/{id}/events": { get: { responses: {} } },
    "/actuator/health": { get: answer("health") },
  },
  components: {
    schemas: {
      event: {
        properties: {
          eventType: { type: "string", "x-extensible-enum": ["Built", "Heated", "Built"] },
          context: { type: "string", "x-extensible-enum": ["oven"] },
        },
      },
      ovensPage: {},
      heatsPage: {},
      health: {},
      heat: { properties: { degrees: { type: "integer" } }, required: ["degrees"] },
      oven: {
        properties: {
          _links: { readOnly: true },
          builtAt: { type: "string", examples: ["2021-02-25T04:28:24.716+0000"], readOnly: true },
          degrees: { type: "integer", format: "int64", minimum: 0, maximum: 2 ** 63 },
          gas: { type: "boolean" },
          maker: { type: "string", minLength: 1, maxLength: 20 },
          since: { type: ["string", "null"], format: "date" },
          status: { type: ["string", "null"], "x-extensible-enum": ["Cold", "Hot"] },
          weight: { type: "number", minimum: 0.5 },
        },
        required: ["maker", "degrees", "weight", "gas", "since", "status", "builtAt", "id"],
      },
      build_oven: {
        properties: {
          degrees: { type: "integer", minimum: 0, maximum: 300 },
          gas: { type: "boolean" },
          maker: { type: "string", minLength: 1, maxLength: 20, description: "Who built it." },
          status: { enum: ["Cold", "Hot"], readOnly: true },
        },
        required: ["maker"],
        examples: [{ maker: "Kim" }],
      },
      ovenPatch: {
        "x-crema-commands": [
          {
            title: "heat_oven",
            "x-crema-status": "Hot",
            properties: { status: { enum: ["Hot"] }, maker: { readOnly: true } },
            required: ["status"],
          },
          { title: "change_oven", properties: { degrees: { type: ["integer", "null"] } } },
        ],
      },
      change_oven: { properties: { degrees: { type: ["integer", "null"] } } },
      replace_oven: { properties: { maker: { type: "string", maxLength: 20 } }, required: ["maker"] },
    },
  },
};

const { collections, contexts, eventTypes } = readDeclaration(ovens);
const [oven, heat] = collections;

test("collections are found by their pages, and nothing else is taken for one", () => {
  assert.deepEqual(
    collections.map(({ name, singular, hasHistory, canRemove }) => [name, singular, hasHistory, canRemove]),
    [
      ["ovens", "oven", true, true],
      ["heats", "heat", false, false],
    ],
  );
  assert.deepEqual([contexts, eventTypes], [["oven"], ["Built", "Heated"]]);
  assert.deepEqual(heat?.commands, []);
});

test("fields have their declared order, kinds and limits", () => {
  assert.deepEqual(
    oven?.fields.map(({ name, kind }) => [name, kind]),
    [
      ["maker", "text"],
      ["degrees", "number"],
      ["weight", "number"],
      ["gas", "yesNo"],
      ["since", "date"],
      ["status", "choice"],
      ["builtAt", "time"],
    ],
  );
  const [maker, degrees, weight, , , status] = oven?.fields ?? [];
  assert.equal(maker?.maxLength, 20);
  assert.deepEqual(
    [degrees?.min, degrees?.max, degrees?.step],
    [0, undefined, undefined],
    "no limit that JavaScript rounds",
  );
  assert.equal(weight?.step, "any");
  assert.deepEqual(status?.choices, ["Cold", "Hot"]);
});

test("commands have only what they take, and a step in a row's life is told by its status", () => {
  const named = Object.fromEntries((oven?.commands ?? []).map(command => [command.name, command]));
  assert.deepEqual(Object.keys(named), ["build_oven", "heat_oven", "change_oven", "replace_oven"]);
  assert.deepEqual(
    named.build_oven?.fields.map(({ name, kind, required }) => [name, kind, required]),
    [
      ["maker", "text", true],
      ["degrees", "number", false],
      ["gas", "yesNo", false],
    ],
  );
  assert.deepEqual(named.build_oven?.example, { maker: "Kim" });
  assert.deepEqual([named.heat_oven?.status, named.heat_oven?.fields], ["Hot", []]);
  assert.equal(named.change_oven?.status, undefined);
});

test("a finder asks for its own parameters", () => {
  assert.deepEqual(oven?.finders, [
    { name: "findByMaker", fields: [{ name: "maker", kind: "text", required: true, maxLength: 20 }] },
  ]);
});

const commandNamed = (name: string) => oven?.commands.find(one => one.name === name) ?? assert.fail();
const edit = (name: string, before: Value, mine: Value) => ({ name, before, mine });

test("a form shows what is there, and sends what was changed in it; an emptied field becomes null", () => {
  const change = commandNamed("change_oven");
  const row = { degrees: 200, maker: "Kim" };
  assert.equal(inputOf(change.fields[0] ?? assert.fail(), row).value, 200);
  assert.deepEqual(bodyOfChange(change, [], row, { degrees: 200 }), {});
  assert.deepEqual(bodyOfChange(change, [edit("degrees", 200, 0)], row, { degrees: 0 }), { degrees: 0 });
  assert.deepEqual(bodyOfChange(change, [edit("degrees", 200, null)], row, {}), { degrees: null });
});

test("what has to be said is sent as it is now, and not as the form has shown it", () => {
  const replace = commandNamed("replace_oven");
  assert.deepEqual(bodyOfChange(replace, [], { maker: "Lee" }, { maker: "Kim" }), { maker: "Lee" });
  assert.deepEqual(bodyOfChange(replace, [edit("maker", "Kim", "Han")], { maker: "Lee" }, {}), { maker: "Han" });
  assert.deepEqual(bodyOfNew(commandNamed("build_oven"), { maker: "Lee" }), { maker: "Lee" });
});

test("an action is a command with a path of its own, and does not make a row", () => {
  const post = {
    requestBody: { content: { "application/json": { schema: { $ref: "#/components/schemas/change_oven" } } } },
    responses: {},
  };
  const paths = { ...ovens.paths, "/ovens/{id}/repair": { post } };
  const offering = readDeclaration({ ...ovens, paths }).collections.find(({ name }) => name === "ovens");
  assert.deepEqual(oven?.actions, []);
  assert.deepEqual(offering?.actions, [{ ...commandNamed("change_oven"), method: "POST", action: "repair" }]);
  assert.deepEqual(offering?.commands, oven?.commands);
});

test("fields that a row may omit are shown too, after the others", () => {
  const { schemas } = ovens.components;
  const sparse = { ...schemas.oven, required: ["weight"] };
  const document = { ...ovens, components: { schemas: { ...schemas, oven: sparse } } };
  const names = readDeclaration(document).collections[0]?.fields.map(field => field.name);
  assert.deepEqual(names, ["weight", "builtAt", "degrees", "gas", "maker", "since", "status"]);
});

test("an array of links is neither a field nor a list of the row", () => {
  const heat = {
    properties: {
      _links: { properties: { ovens: { type: "array", items: { properties: { href: { type: "string" } } } } } },
      ovenIds: { type: "array", items: { type: "integer" } },
    },
  };
  const schemas = { ...ovens.components.schemas, heat };
  const { collections } = readDeclaration({ ...ovens, components: { schemas } });
  const heats = collections.find(({ name }) => name === "heats");
  assert.deepEqual(heats?.lists, ["ovenIds"]);
  assert.deepEqual(
    heats?.fields.map(({ name }) => name),
    ["ovenIds"],
  );
});

test("shared records are inlined, and filters follow from the document's operators", () => {
  const cents = { type: "integer" };
  const schemas = {
    ...ovens.components.schemas,
    money: { type: "object", "x-money": { digits0: "KRW", digits3: "KWD" }, properties: { amount: cents } },
    oven: {
      properties: {
        price: { anyOf: [ref("money"), { type: "null" }] },
        _embedded: { properties: { oven: ref("oven") } },
      },
    },
  };
  const further = { id: cents, "at[null]": { type: "boolean" }, "price.amount[gt]": cents, "at[unknown]": cents };
  const parameters = [
    { in: "query", name: "sort", schema: { type: "array" } },
    { in: "query", name: "at", schema: { type: "string", format: "date-time" } },
    { $ref: "#/components/parameters/further" },
  ];
  const [read] = readDeclaration({
    "x-crema-operators": [
      { name: "eq", sign: "=" },
      { name: "gt", sign: ">" },
      { name: "null", sign: "is null" },
    ],
    paths: { ...ovens.paths, "/ovens": { get: { parameters, responses: {} } } },
    components: { schemas, parameters: { further: { schema: { properties: further } } } },
  }).collections;
  assert.deepEqual(
    read?.fields.map(({ name, kind }) => `${name} ${kind}`),
    ["price money"],
  );
  assert.deepEqual(
    read?.filters.map(({ field, sign }) => `${field.name} ${sign} ${field.kind}`),
    ["at = time", "at is null yesNo", "price.amount > number", "id = number"],
  );
});
