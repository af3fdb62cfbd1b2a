// The time series of the system or of one process, for the last hour. Updates are incremental, so a page can stay open for days.

import { useMemo } from "preact/hooks";
import { useLoaded } from "../../core/live";
import { read, withQuery } from "../../core/node";
import type { FigureHistory } from "../answers";

const figures = [
  "requests",
  "failures",
  "p50Ms",
  "p99Ms",
  "commitMs",
  "events",
  "queue",
  "active",
  "restarts",
  "deadLetters",
  "memoryMB",
  "cpuPercent",
] as const;

export type Figure = (typeof figures)[number];
type Points = readonly (number | null)[];

export interface History {
  readonly stepSeconds: number;
  /** Seconds since 1970, one for each point. */
  readonly times: readonly number[];
  readonly series: Readonly<Record<Figure, Points>>;
  /** The nodes that answered last. Undefined on a standalone node. */
  readonly nodes?: readonly string[] | undefined;
}

const seriesOf = (pointsOf: (figure: Figure) => Points) =>
  Object.fromEntries(figures.map(name => [name, pointsOf(name)])) as History["series"];

const POINTS_MAX = 720;
const EMPTY: History = { stepSeconds: 5, times: [], series: seriesOf(() => []) };

/** Appends the new points of a response. After downtime, an empty point breaks the lines. */
export function append(before: History, { stepSeconds, to, series }: FigureHistory): History {
  const end = Date.parse(to) / 1000;
  const count = series.requests.length;
  const answered = Array.from({ length: count }, (_, i) => end - (count - 1 - i) * stepSeconds);
  const last = before.times.at(-1) ?? Number.NEGATIVE_INFINITY;
  const firstNew = answered.findIndex(time => time > last + stepSeconds / 2);
  if (firstNew < 0) return before;
  const next = answered[firstNew] as number;
  const gap = before.times.length > 0 && next > last + 1.5 * stepSeconds;
  const join = <T>(old: readonly T[], between: T, fresh: readonly T[]) =>
    [...old, ...(gap ? [between] : []), ...fresh.slice(firstNew)].slice(-POINTS_MAX);
  return {
    stepSeconds,
    times: join(before.times, last + stepSeconds, answered),
    series: seriesOf(name => join(before.series[name], null, series[name])),
  };
}

/** The last minutes, padded where there is no data, so that charts keep their width. */
export function lastMinutes({ stepSeconds, times, series }: History, minutes: number): History {
  const end = times.at(-1) ?? 0;
  const begin = end - minutes * 60;
  const from = times.findIndex(time => time > begin);
  const isShort = times.length > 0 && (times[0] as number) > begin + stepSeconds;
  const cut = <T>(all: readonly T[], before: T) => (isShort ? [before, ...all] : all.slice(Math.max(from, 0)));
  return { stepSeconds, times: cut(times, begin), series: seriesOf(name => cut(series[name], null)) };
}

/** How many points may have come since the last answer. */
export const pointsSince = (elapsedMs: number, stepSeconds: number) =>
  Math.min(POINTS_MAX, Math.ceil(elapsedMs / 1000 / stepSeconds) + 1);

/** Without `node`: the whole system. */
export function useHistory(node: string) {
  const readNewPoints = useMemo(() => {
    let known = EMPTY;
    let readAt = Number.NEGATIVE_INFINITY;
    return async (path: string, end: AbortSignal): Promise<History> => {
      const last = pointsSince(performance.now() - readAt, known.stepSeconds);
      const answer = await read<FigureHistory>(withQuery(path, `last=${last}`), end);
      readAt = performance.now();
      known = { ...append(known, answer), nodes: answer.nodes };
      return known;
    };
  }, [node]);
  const path = node ? `/actuator/history?node=${encodeURIComponent(node)}` : "/actuator/history";
  return useLoaded(path, { read: readNewPoints, everyMs: 1000 * EMPTY.stepSeconds })[0];
}
