// Generates response types from the nodes' OpenAPI documents: core/schema.d.ts for what every system has, and pages/schema.d.ts of each
// system and of the café for their rows.
//   crema serve --all --set faults.enabled=true --set http.managementToken=types &
//   cafe serve --listen 127.0.0.1:8081 --data data/cafe &
//   npm run types [-- http://127.0.0.1:8080 http://127.0.0.1:8081]      --check: only tells whether they are as they should be
import { readFile, writeFile } from "node:fs/promises";
import openapiTS, { astToString } from "openapi-typescript";

const urls = process.argv.filter(word => word.startsWith("http"));
const [node = "http://127.0.0.1:8080", cafeNode = "http://127.0.0.1:8081"] = urls;
const onlyChecks = process.argv.includes("--check");
const systems = ["breakfast", "cafeteria", "hotel", "preorder", "rewards"];

async function documentAt(url) {
  const answer = await fetch(`${url}/openapi.json`);
  if (!answer.ok)
    throw new Error(`${answer.url}: ${answer.status}. Are all systems served? See the first lines of types.mjs.`);
  return answer.json();
}

/** The pages ship with their node, so the schemas' allowances for future additions do not apply to them. */
function ofThisRelease(part) {
  if (typeof part !== "object" || part === null) return part;
  if (Array.isArray(part)) return part.map(ofThisRelease);
  const { "x-extensible-enum": values, ...schema } = part;
  if (values) schema.enum = [].concat(schema.type).includes("null") ? [...values, null] : values;
  if (schema.additionalProperties === true) schema.additionalProperties = false;
  return Object.fromEntries(Object.entries(schema).map(([name, inner]) => [name, ofThisRelease(inner)]));
}

/** A document with only these schemas, and what they refer to. */
function only(document, wanted) {
  const schemas = {};
  const take = part => {
    if (typeof part !== "object" || part === null) return;
    const name = part.$ref?.match(/^#\/components\/schemas\/(.+)$/)?.[1];
    if (name) keep(name);
    else Object.values(part).forEach(take);
  };
  const keep = name => {
    if (name in schemas) return;
    schemas[name] = ofThisRelease(document.components.schemas[name]);
    take(schemas[name]);
  };
  wanted.forEach(keep);
  const sorted = Object.fromEntries(Object.entries(schemas).sort(([a], [b]) => (a < b ? -1 : 1)));
  return { openapi: document.openapi, info: document.info, paths: {}, components: { schemas: sorted } };
}

/** The row schema of each collection. */
const rowsOf = ({ components }) =>
  Object.values(components.schemas).flatMap(({ properties }) =>
    Object.values(properties?._embedded?.properties ?? {}).map(rows => rows.items.$ref.split("/").at(-1)),
  );

const documents = Object.fromEntries(await Promise.all(systems.map(async s => [s, await documentAt(`${node}/${s}`)])));
const names = systems.map(s => Object.keys(documents[s].components.schemas));
const common = names[0].filter(name => names.every(all => all.includes(name)) && name !== "event");

const files = { "core/schema.d.ts": only(documents.cafeteria, common) };
for (const system of systems) {
  files[`../behaviors/${system}/pages/schema.d.ts`] = only(documents[system], rowsOf(documents[system]));
}
const cafe = await documentAt(cafeNode);
files["../examples/cafe/pages/schema.d.ts"] = only(cafe, rowsOf(cafe));

let stale = false;
for (const [file, document] of Object.entries(files)) {
  const text = `// Made by \`npm run types\` from the node's OpenAPI document.\n${astToString(await openapiTS(document, { exportType: true }))}`;
  const place = new URL(file, import.meta.url);
  const before = await readFile(place, "utf8").catch(() => "");
  if (before === text) continue;
  stale = true;
  if (onlyChecks) console.error(`${file} is old: see the first lines of types.mjs.`);
  else await writeFile(place, text);
}
process.exitCode = onlyChecks && stale ? 1 : 0;
