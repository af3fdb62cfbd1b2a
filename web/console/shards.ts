// Each shard numbers its faults and dead letters by itself, so a number names one only together with its shard.

import type { ClusterState } from "./answers";

/** Their numbers. None: all data are in one. */
export const shardsOf = (cluster: ClusterState | undefined) => [...(cluster?.shards?.keys() ?? [])];

/** The path, asked of that shard only. */
export const ofShard = (path: string, shard: number | undefined) =>
  shard === undefined ? path : `${path}?shard=${shard}`;

export const keyOf = ({ id, shard }: { readonly id: number; readonly shard?: number }) =>
  shard === undefined ? String(id) : `${shard}/${id}`;
