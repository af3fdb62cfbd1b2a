"""Finds the anomalies in a history of Jepsen's list-append workload, by the method of Elle (Kingsbury and Alvaro, 2020).

Each value is appended once, so a list shows which transactions have written it, and in which order. That gives the dependencies between
transactions. A history is strictly serializable if these, together with the order in real time, have no cycle.
"""

import bisect
import collections
import dataclasses
import itertools

import networkx

COMMITTED, ABORTED, UNKNOWN = "committed", "aborted", "unknown"

# The operations of one round are parallel, so they may take effect in any order.
Append = collections.namedtuple("Append", "key value round", defaults=[0])
Read = collections.namedtuple("Read", "key values round", defaults=[0])
Anomaly = collections.namedtuple("Anomaly", "kind evidence")


@dataclasses.dataclass(eq=False)
class Transaction:
    """What a client knows. `began` and `ended` enclose the request. Only a committed transaction has reads."""

    outcome: str
    began: int
    ended: int
    appends: list
    reads: list


def find_anomalies(history):
    writers = {(append.key, append.value): t for t in history for append in t.appends}
    orders = collections.defaultdict(list)  # by key: the longest list that was read
    for t in history:
        for read in t.reads:
            orders[read.key] = max(orders[read.key], read.values, key=len)
    wrong_reads = [Anomaly(kind, (read, t)) for t in history for read in t.reads if (kind := judge_read(read, t, orders[read.key], writers))]
    return wrong_reads or find_cycles(dependencies(history, orders, writers))  # wrong reads do not define an order of writes


def judge_read(read, reader, order, writers):
    """Returns the kind of anomaly that this read shows by itself, or None."""
    if len(set(read.values)) != len(read.values):
        return "duplicate"
    if any((read.key, value) not in writers for value in read.values):
        return "garbage read"
    seen = {writers[read.key, value] for value in read.values}
    if any(writer.outcome == ABORTED for writer in seen):
        return "aborted read"
    if any(a.key == read.key and a.value not in read.values for writer in seen - {reader} for a in writer.appends):
        return "intermediate read"
    if any(a.key == read.key and a.round != read.round and (a.value in read.values) != (a.round < read.round) for a in reader.appends):
        return "internal inconsistency"
    if read.values != order[:len(read.values)]:
        return "incompatible order"
    return None


def dependencies(history, orders, writers):
    """A graph with an edge from each transaction to those that must follow it. Its other nodes are moments."""
    graph = networkx.DiGraph()

    def precedes(earlier, later, kind):
        graph.add_edges_from(((one, other) for one in earlier for other in later if one is not other), kind=kind)

    # By key: the writers of each position of its list. An unknown outcome counts as a commit if one of its values was read. Committed values
    # that nobody has read share the last position.
    seen = {writers[key, value] for key, order in orders.items() for value in order}
    positions = {key: [[writers[key, value]] for value in orders[key]] + [[]] for key in {*orders, *(key for key, _ in writers)}}
    for (key, value), writer in writers.items():
        if (writer.outcome == COMMITTED or writer in seen) and value not in orders[key]:
            positions[key][-1].append(writer)

    for of_key in positions.values():
        for earlier, later in itertools.pairwise(of_key):
            precedes(earlier, later, "ww")
    for t in history:
        for read in t.reads:
            if read.values:
                precedes(positions[read.key][len(read.values) - 1], [t], "wr")
            precedes([t], positions[read.key][len(read.values)], "rw")

    # A path through the moments of all responses needs fewer edges than all pairs of transactions. A transaction whose outcome is unknown
    # may commit at any later time.
    committed = [t for t in history if t.outcome == COMMITTED]
    moments = sorted({t.ended for t in committed})
    graph.add_edges_from(itertools.pairwise(moments), kind="real time")
    graph.add_edges_from(((t, t.ended) for t in committed), kind="real time")
    graph.add_edges_from(((moments[n - 1], t) for t in history if (n := bisect.bisect_left(moments, t.began))), kind="real time")
    return graph


def find_cycles(graph):
    """One cycle of each strongly connected component, as its transactions, each with the kind of its edge to the next."""
    found = []
    for component in networkx.strongly_connected_components(graph):
        if len(component) > 1:
            first = min((node for node in component if isinstance(node, Transaction)), key=lambda t: t.began)
            paths = networkx.shortest_path(graph.subgraph(component), first)
            cycle = min((paths[last] for last in graph.predecessors(first) if last in component), key=len) + [first]
            steps = [(t, graph.edges[t, later]["kind"]) for t, later in itertools.pairwise(cycle) if isinstance(t, Transaction)]
            found.append(Anomaly("cycle of " + ", ".join(sorted(kind for _, kind in steps)), steps))
    return found
