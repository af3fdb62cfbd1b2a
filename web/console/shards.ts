// Fault ids are unique only within a shard.

import type { ClusterState } from "./answers";

/** The shard numbers. Empty with a single shard. */
export const shardsOf = (cluster: ClusterState | undefined) => [...(cluster?.shards?.keys() ?? [])];

/** Restricts the path to that shard. */
export const ofShard = (path: string, shard: number | undefined) =>
  shard === undefined ? path : `${path}?shard=${shard}`;

export const keyOf = ({ id, shard }: { readonly id: number; readonly shard?: number }) =>
  shard === undefined ? String(id) : `${shard}/${id}`;
