// Reads a system's collections, fields, finders and commands from its OpenAPI document. Pure and domain-independent, so new contexts get
// pages automatically.

import type { Value } from "./edits";

/** A field's limits, named like the attributes of <input>. */
export interface Limits {
  readonly min?: number;
  readonly max?: number;
  /** For a number field: "any" allows decimals. */
  readonly step?: number | "any";
  /** For a number field: "%" or a currency's code. The user may type it, or the currency's sign, beside the number. */
  readonly unit?: string;
  readonly minLength?: number;
  readonly maxLength?: number;
}

/** The currencies that do not have two decimal places, separated by spaces. */
interface MinorDigits {
  readonly digits0: string;
  readonly digits3: string;
}

export interface FieldType extends Limits {
  readonly name: string;
  readonly kind: "text" | "tel" | "number" | "date" | "time" | "choice" | "yesNo" | "record" | "list" | "money";
  /** The fields of a record or money. For a list, one entry that describes its items. */
  readonly parts?: readonly FieldType[];
  readonly minItems?: number;
  readonly maxItems?: number;
  readonly minorDigits?: MinorDigits;
  readonly required: boolean;
  readonly choices?: readonly string[];
  readonly meaning?: string;
  readonly example?: string;
}

export interface Command {
  readonly name: string;
  readonly method: "POST" | "PATCH" | "PUT";
  /** The status that selects this command. */
  readonly status?: string;
  /** Set for an action: the last segment of its path. A row has a link of this name while the action is possible. */
  readonly action?: string;
  /** The command's other fields. */
  readonly fields: readonly FieldType[];
  /** A valid example body. */
  readonly example?: Readonly<Record<string, unknown>>;
}

interface Finder {
  readonly name: string;
  readonly fields: readonly FieldType[];
}

export interface Filter {
  /** "amt", "amt[gte]". */
  readonly parameter: string;
  /** The name of the compared value, and the type of the parameter. */
  readonly field: FieldType;
  /** "eq", "gte". */
  readonly operator: string;
  /** "=", "≥". */
  readonly sign: string;
}

export interface Collection {
  readonly name: string;
  readonly singular: string;
  readonly fields: readonly FieldType[];
  /** The paths of its lists at any depth, as CSV files name them: "lines", "lines.options". */
  readonly lists: readonly string[];
  readonly finders: readonly Finder[];
  readonly filters: readonly Filter[];
  /** The indexed fields, by which the collection can be sorted however large it is. */
  readonly indexed: readonly string[];
  readonly commands: readonly Command[];
  readonly actions: readonly Command[];
  readonly canRemove: boolean;
  /** True for aggregates, which have events and traces; false for views. */
  readonly hasHistory: boolean;
}

export interface Declaration {
  readonly collections: readonly Collection[];
  readonly contexts: readonly string[];
  readonly eventTypes: readonly string[];
}

interface Schema {
  readonly $ref?: string;
  /** For an optional record: its reference, and null. */
  readonly anyOf?: readonly Schema[];
  readonly type?: string | readonly string[];
  readonly format?: string;
  readonly enum?: readonly Value[];
  /** The values of an enum in a response. Later releases may add values, but the pages ship with this release. */
  readonly "x-extensible-enum"?: readonly string[];
  readonly title?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly items?: Schema;
  readonly minItems?: number;
  readonly maxItems?: number;
  readonly "x-format"?: string;
  readonly "x-money"?: MinorDigits;
  /** In a request: the status that selects its command. */
  readonly "x-crema-status"?: string;
  /** In a request body that several commands share: the schema of each command. */
  readonly "x-crema-commands"?: readonly Schema[];
  readonly readOnly?: boolean;
  readonly description?: string;
  readonly examples?: readonly unknown[];
  readonly minimum?: number;
  readonly maximum?: number;
  readonly minLength?: number;
  readonly maxLength?: number;
}

type Content = Readonly<Record<string, { readonly schema: Schema }>>;

interface Parameter {
  readonly $ref?: string;
  readonly in?: string;
  readonly name?: string;
  readonly required?: boolean;
  readonly schema?: Schema;
}

interface Operation {
  readonly parameters?: readonly Parameter[];
  readonly "x-crema-indexed"?: readonly string[];
  readonly requestBody?: { readonly content: Content };
  readonly responses: Readonly<Record<string, { readonly content?: Content }>>;
}

type Method = "get" | "post" | "patch" | "put" | "delete";

export interface Document {
  readonly "x-crema-operators"?: readonly { readonly name: string; readonly sign: string }[];
  readonly paths: Readonly<Record<string, { readonly [M in Method]?: Operation }>>;
  readonly components: {
    readonly schemas: Readonly<Record<string, Schema>>;
    readonly parameters?: Readonly<Record<string, Parameter>>;
  };
}

const withEnum = (schema: Schema): Schema =>
  schema["x-extensible-enum"] ? { ...schema, enum: schema["x-extensible-enum"] } : schema;

function kindOf(schema: Schema): FieldType["kind"] {
  if (schema.enum?.includes(true)) return "yesNo";
  if (schema.enum) return "choice";
  const type = Array.isArray(schema.type) ? schema.type[0] : schema.type;
  if (type === "array") return "list";
  if (type === "object") return schema["x-money"] ? "money" : "record";
  if (type === "boolean") return "yesNo";
  if (type === "integer" || type === "number") return "number";
  if (schema.format === "date") return "date";
  if (schema.format === "date-time" || /^\d{4}-\d\d-\d\dT/.test(String(schema.examples?.[0]))) return "time";
  return schema["x-format"] === "tel" ? "tel" : "text";
}

// Limits beyond JavaScript's exact integers are ignored: no user reaches them.
const isExact = (limit: number | undefined): limit is number => limit !== undefined && Number.isSafeInteger(limit);

function limitsOf(kind: FieldType["kind"], schema: Schema): Partial<FieldType> {
  if (kind === "number")
    return {
      ...(isExact(schema.minimum) && { min: schema.minimum }),
      ...(isExact(schema.maximum) && { max: schema.maximum }),
      ...([schema.type].flat()[0] === "number" && { step: "any" as const }),
    };
  if (kind === "text" || kind === "tel")
    return {
      ...(schema.minLength !== undefined && { minLength: schema.minLength }),
      ...(schema.maxLength !== undefined && { maxLength: schema.maxLength }),
    };
  if (kind === "choice") return { choices: (schema.enum ?? []).filter(value => value !== null).map(String) };
  return {};
}

function partsOf(name: string, kind: FieldType["kind"], schema: Schema): Partial<FieldType> {
  const { items = {}, minItems = 0, maxItems = 0, properties = {}, required = [], "x-money": minorDigits } = schema;
  if (kind === "list") return { parts: [fieldOf(name, items, true)], minItems, maxItems };
  if (kind !== "record" && kind !== "money") return {};
  const names = new Set([...required, ...Object.keys(properties)]); // `required` is in the order of the declaration
  const parts = [...names].map(part => fieldOf(part, properties[part] ?? {}, required.includes(part)));
  return { parts, ...(minorDigits && { minorDigits }) };
}

function fieldOf(name: string, described: Schema, required: boolean): FieldType {
  const schema = withEnum(described);
  const kind = kindOf(schema);
  const example = schema.examples?.[0];
  return {
    name,
    kind,
    required,
    ...limitsOf(kind, schema),
    ...partsOf(name, kind, schema),
    ...(schema.description && { meaning: schema.description }),
    ...(example !== undefined && typeof example !== "object" && { example: String(example) }),
  };
}

/** The schema of a response or request body. */
const schemaIn = (content: Content | undefined) => Object.values(content ?? {})[0]?.schema;

/** The name of the schema to which a $ref refers. */
const nameOf = (schema: Schema | undefined) => schema?.$ref?.split("/").at(-1);

function commandOf(name: string, method: Command["method"], schema: Schema, order: readonly string[]): Command {
  const { properties = {}, required = [], "x-crema-status": status } = schema;
  const example = schema.examples?.[0] as Command["example"];
  const place = (field: string) => (order.includes(field) ? order.indexOf(field) : order.length);
  return {
    name,
    method,
    ...(status !== undefined && { status }),
    ...(example && { example }),
    fields: Object.entries(properties)
      .filter(([field, type]) => !type.readOnly && (field !== "status" || status === undefined))
      .map(([field, type]) => fieldOf(field, type, required.includes(field)))
      .sort((a, b) => place(a.name) - place(b.name)),
  };
}

function findersOf({ paths }: Document, path: string): Finder[] {
  const beginning = `${path}/search/`;
  return Object.entries(paths)
    .filter(([other]) => other.startsWith(beginning))
    .map(([other, { get }]) => ({
      name: other.slice(beginning.length),
      fields: (get?.parameters ?? []).flatMap(({ in: place, name, required, schema }) =>
        place === "query" && name && required && schema ? [fieldOf(name, schema, true)] : [],
      ),
    }));
}

/** Replaces the references to money and to shared records by their schemas. Embedded resources are not fields, and are left out. */
function inlined(schemas: Document["components"]["schemas"], schema: Schema): Schema {
  const whole = { ...schemas[nameOf(schema.anyOf?.[0] ?? schema) ?? ""], ...schema };
  const { properties, items, "x-crema-commands": commands } = whole;
  const fields = Object.entries(properties ?? {}).filter(([name]) => name !== "_embedded");
  return {
    ...whole,
    ...(properties && { properties: Object.fromEntries(fields.map(([name, part]) => [name, inlined(schemas, part)])) }),
    ...(items && { items: inlined(schemas, items) }),
    ...(commands && { "x-crema-commands": commands.map(command => inlined(schemas, command)) }),
  };
}

/** The filters that the list offers, with those on the id last. */
function filtersOf(document: Document, list: Operation | undefined): Filter[] {
  const operators = document["x-crema-operators"] ?? [];
  // An object parameter has a member for each further filter.
  const offered = (list?.parameters ?? []).flatMap(({ $ref, in: place, name, schema }): [string, Schema][] => {
    if ($ref) return Object.entries(document.components.parameters?.[nameOf({ $ref }) ?? ""]?.schema?.properties ?? {});
    return place === "query" && name && schema && !["sort", "expand"].includes(name) ? [[name, schema]] : [];
  });
  const filters = offered.flatMap(([parameter, schema]) => {
    const [, name = parameter, operator = "eq"] = /^(.*)\[(\w+)\]$/.exec(parameter) ?? [];
    const sign = operators.find(known => known.name === operator)?.sign;
    return sign ? [{ parameter, operator, sign, field: fieldOf(name, schema, false) }] : [];
  });
  const rank = ({ operator }: Filter) => operators.findIndex(known => known.name === operator);
  const names = [...new Set(filters.map(({ field }) => field.name))].sort(
    (a, b) => Number(a === "id") - Number(b === "id"),
  );
  return names.flatMap(name => filters.filter(({ field }) => field.name === name).sort((a, b) => rank(a) - rank(b)));
}

function listsIn({ items, properties = {} }: Schema, path: readonly string[] = []): string[] {
  if (items) return [path.join("."), ...listsIn(items, items.items ? [...path, "value"] : path)];
  // An array of links is not a list of the row, and has no CSV file.
  return Object.entries(properties).flatMap(([name, part]) =>
    name === "_links" ? [] : listsIn(part, [...path, name]),
  );
}

// A collection has a paged list, and rows addressed by id.
function collectionAt(document: Document, path: string): Collection | undefined {
  const { paths } = document;
  const { schemas } = document.components;
  const name = path.slice(1);
  const { get, patch, put, delete: remove } = paths[`${path}/{id}`] ?? {};
  const singular = nameOf(schemaIn(get?.responses["200"]?.content));
  const described = singular && schemas[singular];
  if (!described || name.includes("/") || !(`${name}Page` in schemas)) return undefined;
  const row = inlined(schemas, described);
  const { required = [], properties = {} } = row;
  const order = required.filter(field => field !== "id");
  const commandsOf = (method: Command["method"], operation: Operation | undefined) => {
    const bodyName = nameOf(schemaIn(operation?.requestBody?.content)) ?? "";
    const named = schemas[bodyName];
    if (!named) return [];
    const body = inlined(schemas, named);
    const several = body["x-crema-commands"]?.map(one => commandOf(one.title ?? bodyName, method, one, order));
    return several ?? [commandOf(bodyName, method, body, order)];
  };
  const below = `${path}/{id}/`;
  const actions = Object.entries(paths)
    .filter(([other]) => other.startsWith(below))
    .flatMap(([other, { post }]) =>
      commandsOf("POST", post).map(one => ({ ...one, action: other.slice(below.length) })),
    );
  const optional = Object.keys(properties).filter(field => !["id", "_links", ...order].includes(field));
  const fields = [...order, ...optional].map(field => fieldOf(field, properties[field] ?? {}, false));
  const list = paths[path]?.get;
  return {
    name,
    singular,
    fields,
    lists: listsIn(row),
    filters: filtersOf(document, list),
    indexed: list?.["x-crema-indexed"] ?? [],
    finders: findersOf(document, path),
    commands: [...commandsOf("POST", paths[path]?.post), ...commandsOf("PATCH", patch), ...commandsOf("PUT", put)],
    actions,
    canRemove: remove !== undefined,
    hasHistory: paths[`${path}/{id}/trace`]?.get !== undefined, // a view's row has /events, too, but that sends rows
  };
}

export function readDeclaration(document: Document): Declaration {
  const event = document.components.schemas.event?.properties ?? {};
  const texts = (name: string) => (event[name]?.["x-extensible-enum"] ?? []).map(String);
  return {
    collections: Object.keys(document.paths).flatMap(path => collectionAt(document, path) ?? []),
    contexts: texts("context"),
    eventTypes: [...new Set(texts("eventType"))],
  };
}
