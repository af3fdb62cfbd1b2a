// Searches all aggregates for a value, such as a customer's number or an id.

import { useState } from "preact/hooks";
import type { Collection, Declaration, FieldType } from "../../core/declaration";
import { useLoaded } from "../../core/live";
import { asProblem, type Problem, read } from "../../core/node";
import { href } from "../../core/router";
import { type AnyRow, rowsOf, withId } from "../../core/rows";
import { useDeclaration } from "../../parts/declared";
import { Empty, Failure, Loading, Shown } from "../../parts/shown";
import { say } from "./texts";

/** The answer of one finder, or of a read by id. */
interface Answer {
  readonly rows: readonly AnyRow[];
  /** Set if more rows match: the field, and the address of the list that has them all. */
  readonly rest?: { readonly field: string; readonly address: string };
  readonly problem?: Problem;
}

interface Found {
  readonly collection: Collection;
  readonly answers: readonly Answer[];
}

const SHOWN = 5;

// The value does not suit the field, no row has this id, or the user may not read the collection.
const MEANS_NO_MATCH = [400, 403, 404, 422];

const takes = (field: FieldType, text: string) =>
  field.kind === "number" ? /^\d+$/.test(text) : field.kind === "text" || field.kind === "tel";

function answerTo(why: unknown): Answer {
  const problem = asProblem(why);
  return MEANS_NO_MATCH.includes(problem.status) ? { rows: [] } : { rows: [], problem };
}

/** Asks every finder that takes one value of this kind, and reads the row with this id. */
async function search(collection: Collection, wanted: string, end: AbortSignal): Promise<Found> {
  const { name, finders } = collection;
  const value = encodeURIComponent(wanted);
  const find = async (finder: string, field: string): Promise<Answer> => {
    const rows = rowsOf<AnyRow>(
      await read(`/${name}/search/${finder}?${field}=${value}&size=${SHOWN + 1}&sort=created,desc`, end),
    );
    const address = href(`console/data/${name}?finder=${finder}&by.${field}=${value}`);
    return { rows: rows.slice(0, SHOWN), ...(rows.length > SHOWN && { rest: { field, address } }) };
  };
  const asked = finders.flatMap(({ name: finder, fields: [first, second] }) =>
    first && !second && takes(first, wanted) ? [find(finder, first.name)] : [],
  );
  if (/^\d+$/.test(wanted)) asked.push(read<AnyRow>(`/${name}/${wanted}`, end).then(row => ({ rows: [withId(row)] })));
  return { collection, answers: await Promise.all(asked.map(answer => answer.catch(answerTo))) };
}

const summaryOf = (row: AnyRow, { fields }: Collection) =>
  fields
    .map(({ name }) => row[name])
    .filter(value => value !== null && value !== undefined && value !== "")
    .slice(0, 6)
    .join(" · ");

function Matches({ collection, answers }: Found) {
  const rows = new Map(answers.flatMap(answer => answer.rows).map(row => [row.id, row]));
  const problem = answers.find(answer => answer.problem)?.problem;
  return (
    <li class="card">
      <h3>{collection.name}</h3>
      {problem && <Failure problem={problem} />}
      <ul>
        {[...rows.values()].map(row => (
          <li key={row.id}>
            <a href={href(`console/trace/${collection.name}/${row.id}`)}>
              {collection.singular} {row.id}
            </a>{" "}
            <small>{summaryOf(row, collection)}</small>
          </li>
        ))}
      </ul>
      {answers.map(
        ({ rest }) =>
          rest && (
            <p key={rest.address}>
              {say("onlyNewest", { count: SHOWN })}{" "}
              <a href={rest.address}>{say("allMatches", { name: collection.name, field: rest.field })}</a>
            </p>
          ),
      )}
    </li>
  );
}

const RETRY_MS = 2000;

function Results({ declaration, wanted }: { declaration: Declaration; wanted: string }) {
  const aggregates = declaration.collections.filter(({ hasHistory }) => hasHistory);
  const [hasFailed, setFailed] = useState(false);
  const searchAll = async (_: string, end: AbortSignal) => {
    const all = await Promise.all(aggregates.map(collection => search(collection, wanted, end)));
    setFailed(all.some(({ answers }) => answers.some(({ problem }) => problem)));
    return all.filter(({ answers }) => answers.some(({ rows, problem }) => rows.length > 0 || problem));
  };
  const [found, again] = useLoaded(wanted, { read: searchAll, everyMs: hasFailed ? RETRY_MS : 0 });
  const isIncomplete = hasFailed || found.value.isPartial;
  return (
    <Shown of={found} onRetry={again}>
      {all =>
        all.length === 0 && !isIncomplete ? (
          <Empty>{say("nothingFound", { wanted })}</Empty>
        ) : (
          <>
            <h2>{say("found", { wanted })}</h2>
            {isIncomplete && <p class="bad">{say("searchIncomplete")}</p>}
            <ul class="cards">
              {all.map(one => (
                <Matches key={one.collection.name} {...one} />
              ))}
            </ul>
          </>
        )
      }
    </Shown>
  );
}

export function Finds({ wanted }: { wanted: string }) {
  const { data, problem } = useDeclaration();
  if (data) return <Results key={wanted} declaration={data} wanted={wanted} />;
  return problem ? <Failure problem={problem} /> : <Loading />;
}
