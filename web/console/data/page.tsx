// A generic browser for all collections, generated from the declaration: lists, finders, forms, and each row's events.

import { useEffect, useState } from "preact/hooks";
import type { Collection, Declaration } from "../../core/declaration";
import { number } from "../../core/format";
import { useLoaded } from "../../core/live";
import { withQuery } from "../../core/node";
import { go, href, place } from "../../core/router";
import type { Paged } from "../../core/rows";
import type { PageProps } from "../../pages";
import { SaveCsv } from "../../parts/act";
import { useDeclaration } from "../../parts/declared";
import { Form } from "../../parts/form";
import { Empty, Failure, Loading } from "../../parts/shown";
import type { Info } from "../answers";
import { say as title } from "../texts";
import { PersonalData } from "./erasures";
import { inputOf } from "./fields";
import { activeFilters, Filters, sortOf } from "./filters";
import { RowList } from "./list";
import { NewRow, RowPage } from "./row";
import { say } from "./texts";
import "./data.css";

/** The API path of the list, derived from the page's URL. */
function listedPath({ name, finders }: Collection, query: URLSearchParams): string {
  const finder = finders.find(one => one.name === query.get("finder"));
  if (!finder) return `/${name}`;
  const wanted = finder.fields.map(field => [field.name, query.get(`by.${field.name}`) ?? ""]);
  return `/${name}/search/${finder.name}?${new URLSearchParams(wanted)}`;
}

/** The declared finders as a form. The search is stored in the URL, so that a link can be shared. */
function Finders({ collection: { name, finders } }: { collection: Collection }) {
  const { query } = place.value;
  const [chosen, setChosen] = useState(query.get("finder") ?? finders[0]?.name);
  const finder = finders.find(one => one.name === chosen);
  if (!finder) return null;
  const isSearched = query.has("finder");
  const there = Object.fromEntries(finder.fields.map(field => [field.name, query.get(`by.${field.name}`)]));
  const fields = finder.fields.map(field => inputOf(field, there));
  const search = async (values: Readonly<Record<string, unknown>>) => {
    const wanted = Object.entries(values).map(([field, value]) => [`by.${field}`, String(value)]);
    go(`console/data/${name}?${new URLSearchParams([["finder", finder.name], ...wanted])}`);
  };
  return (
    <details class="finders" open={isSearched}>
      <summary class="link">{say("find")}</summary>
      {finders.length > 1 && (
        <label class="row">
          {say("finder")}
          <select value={chosen} onChange={event => setChosen(event.currentTarget.value)}>
            {finders.map(one => (
              <option key={one.name}>{one.name}</option>
            ))}
          </select>
        </label>
      )}
      <Form key={finder.name} fields={fields} send={say("find")} onSend={search} />
      {isSearched && (
        <p>
          <a href={href(`console/data/${name}`)}>{say("allRows")}</a>
        </p>
      )}
    </details>
  );
}

const canCreate = ({ commands }: Collection) => commands.some(({ method }) => method === "POST");

function Card({ collection: { name, hasHistory }, isUnused }: { collection: Collection; isUnused: boolean }) {
  const [first] = useLoaded<Paged>(`/${name}?size=1`, { after: {} });
  const total = first.value.data?.page.totalElements;
  if (isUnused && !total) return null;
  return (
    <li class="card">
      <h2>
        <a href={href(`console/data/${name}`)}>{name}</a>
      </h2>
      <p>
        {total !== undefined && (total === 1 ? say("oneRow") : say("rows", { count: number(total) }))}{" "}
        {!hasHistory && <small>{say("view")}</small>}
      </p>
    </li>
  );
}

function Collections({ collections }: Declaration) {
  const { data: info, loading } = useLoaded<Info>("/actuator/info")[0].value;
  const unused = info?.unused.map(context => info.collections[context]) ?? [];
  if (loading) return <Loading />;
  return (
    <>
      <p>{say("about")}</p>
      <ul class="cards">
        {collections.map(collection => (
          <Card key={collection.name} collection={collection} isUnused={unused.includes(collection.name)} />
        ))}
      </ul>
      <PersonalData />
    </>
  );
}

const Files = ({ collection: { name, lists }, path }: { collection: Collection; path: string }) => (
  <>
    <SaveCsv path={path} name={name} />
    {lists.length > 0 && (
      <details>
        <summary class="link">{say("exportItems")}</summary>
        <p class="row">
          {lists.map(list => (
            <SaveCsv key={list} path={path} name={`${name}-${list}`} items={list} label={list} />
          ))}
        </p>
      </details>
    )}
  </>
);

function Listing({ collection }: { collection: Collection }) {
  const { query } = place.value;
  const filters = activeFilters(collection, query).map(({ parameter, value }) => [parameter, value]);
  const isSearched = query.has("finder") || filters.length > 0;
  const unfiltered = listedPath(collection, query);
  const path = filters.length > 0 ? withQuery(unfiltered, `${new URLSearchParams(filters)}`) : unfiltered;
  const empty = say(isSearched ? "notFound" : canCreate(collection) ? "emptyCan" : "empty");
  return (
    <>
      <div class="row list-head">
        {canCreate(collection) && (
          <a class="button main" href={href(`console/data/${collection.name}/new`)}>
            {say("create", { name: collection.singular })}
          </a>
        )}
        <Finders key={query.get("finder")} collection={collection} />
        <Files collection={collection} path={query.has("sort") ? withQuery(path, `sort=${query.get("sort")}`) : path} />
      </div>
      <Filters collection={collection} />
      <RowList collection={collection} sort={sortOf(collection, query)} path={path} empty={empty} />
    </>
  );
}

/** Other pages know a row by its context: "order/11". */
function ByContext({ name, id }: { name: string; id: string | undefined }) {
  const names = useLoaded<Info>("/actuator/info")[0].value.data?.collections;
  const collection = names?.[name];
  useEffect(() => {
    if (collection) go(["console/data", collection, id].filter(Boolean).join("/"), { replace: true });
  }, [collection, id]);
  return names && !collection ? <Empty>{say("unknown", { name })}</Empty> : <Loading />;
}

function Wanted({ declaration, name, id }: { declaration: Declaration; name: string; id: string | undefined }) {
  const collection = declaration.collections.find(one => one.name === name);
  if (!name) return <Collections {...declaration} />;
  if (!collection) return <ByContext name={name} id={id} />;
  if (!id) return <Listing collection={collection} />;
  return id === "new" ? <NewRow collection={collection} /> : <RowPage collection={collection} id={id} />;
}

export default function Data({ rest }: PageProps) {
  const { data, problem, loading } = useDeclaration();
  const [name = "", id] = rest.split("/");
  return (
    <>
      <h1>
        {name ? <a href={href("console/data")}>{title("data")}</a> : title("data")}
        {name && " / "}
        {name && (id ? <a href={href(`console/data/${name}`)}>{name}</a> : name)}
        {id && ` / ${id}`}
      </h1>
      {loading && <Loading />}
      {problem && <Failure problem={problem} />}
      {data && <Wanted declaration={data} name={name} id={id} />}
    </>
  );
}
