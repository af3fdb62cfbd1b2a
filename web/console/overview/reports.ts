// The reports that the map and its open box share.

import { useMemo, useRef } from "preact/hooks";
import { useLoaded } from "../../core/live";
import { partialAnswersOf, read } from "../../core/node";
import type { Bulkheads, ClusterState, Condition, ContextState } from "../answers";
import { type AskCounts, askRates } from "./graph";

export const LOOK_MS = 2000;

async function readAskCounts(path: string, end: AbortSignal): Promise<AskCounts> {
  const partialBefore = partialAnswersOf(end);
  const bulkheads = await read<Bulkheads>(path, end);
  return { ...bulkheads, atMs: performance.now(), isPartial: partialAnswersOf(end) > partialBefore };
}

const ASKS_PERIOD_MS = 7000;

function useAskRates(now: AskCounts | undefined) {
  const recent = useRef<readonly AskCounts[]>([]);
  return useMemo(() => {
    if (!now) return {};
    const earlier = recent.current.filter(({ atMs }) => now.atMs - atMs < ASKS_PERIOD_MS);
    recent.current = [...earlier, now];
    return askRates(earlier[0], now);
  }, [now]);
}

/** A report that has not been read is undefined. */
export function useReports(conditions: readonly Condition[]) {
  const isStandalone = useRef(false);
  const [contexts, readContexts] = useLoaded<readonly ContextState[]>("/actuator/contexts", { everyMs: LOOK_MS });
  const [bulkheads] = useLoaded("/actuator/circuitbreakers", { read: readAskCounts, everyMs: LOOK_MS });
  const [cluster, readCluster] = useLoaded<ClusterState>("/actuator/cluster", {
    everyMs: isStandalone.current ? 0 : LOOK_MS,
  });
  isStandalone.current ||= cluster.value.problem?.status === 404;
  return {
    conditions,
    contexts: contexts.value.data,
    bulkheads: bulkheads.value.data,
    asks: useAskRates(bulkheads.value.data),
    cluster: cluster.value.data,
    isStandalone: isStandalone.current,
    isLoading: contexts.value.loading || cluster.value.loading,
    problem: contexts.value.problem,
    again: () => {
      readContexts();
      readCluster();
    },
  };
}

export type Reports = ReturnType<typeof useReports>;
