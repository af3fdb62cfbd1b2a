#include "testkit/sim/precedence_graph.hpp"

#include <algorithm>
#include <deque>

namespace crema::sim {

namespace {

using edges_by_node = std::vector<std::vector<precedence>>;

// Repeatedly removes the nodes without predecessors. Returns which nodes remain: those on a cycle, and those reachable from a cycle.
std::vector<bool> nodes_behind_cycles(const edges_by_node& graph) {
  std::vector<std::size_t> predecessors(graph.size()), removed;
  for (const auto& edges : graph)
    for (const auto& e : edges) ++predecessors[e.then];
  for (std::size_t node = 0; node < graph.size(); ++node)
    if (predecessors[node] == 0) removed.push_back(node);
  std::vector<bool> remains(graph.size(), true);
  for (std::size_t i = 0; i < removed.size(); ++i) {
    remains[removed[i]] = false;
    for (const auto& e : graph[removed[i]])
      if (--predecessors[e.then] == 0) removed.push_back(e.then);
  }
  return remains;
}

// Finds the shortest cycle through `start` by a breadth-first search. The nodes with an index of `transactions` or more stand for points in
// time, and add nothing to the length of a path.
std::vector<precedence> cycle_through(const edges_by_node& graph, std::size_t transactions, transaction_index start) {
  std::vector<const precedence*> reached_by(graph.size());
  for (std::deque<std::size_t> open{start}; !open.empty() && reached_by[start] == nullptr;) {
    const auto node = open.front();
    open.pop_front();
    for (const auto& e : graph[node]) {
      if (reached_by[e.then] != nullptr) continue;
      reached_by[e.then] = &e;
      open.insert(e.then < transactions ? open.end() : open.begin(), e.then);
    }
  }
  std::vector<precedence> cycle;
  for (const auto* e = reached_by[start]; e != nullptr; e = e->first == start ? nullptr : reached_by[e->first]) {
    if (e->then < transactions)
      cycle.push_back(*e);
    else
      cycle.back().first = e->first;
  }
  std::ranges::reverse(cycle);
  return cycle;
}

// Which nodes a path from `start` reaches. `far_end` is the member of an edge that the search moves to.
std::vector<bool> reached_from(const edges_by_node& graph, transaction_index start, transaction_index precedence::*far_end) {
  std::vector<bool> reached(graph.size());
  for (std::vector<std::size_t> open{start}; !open.empty();) {
    const auto node = open.back();
    open.pop_back();
    for (const auto& e : graph[node]) {
      if (!reached[e.*far_end]) open.push_back(e.*far_end);
      reached[e.*far_end] = true;
    }
  }
  return reached;
}

// Adds the edges of each window that is the only one of its choice that closes no cycle. If every window closes a cycle, the first is
// added, so that the cycle is reported. A choice with several possible windows adds nothing, because trying all combinations is NP-hard.
template <class Choices>
void add_forced_windows(edges_by_node& graph, const Choices& by_reader) {
  edges_by_node reversed(graph.size());
  for (const auto& edges : graph)
    for (const auto& e : edges) reversed[e.then].push_back(e);
  for (const auto& [reader, choices] : by_reader) {
    const auto later = reached_from(graph, reader, &precedence::then), earlier = reached_from(reversed, reader, &precedence::first);
    const auto is_possible = [&](const precedence_graph::window& w) {
      return !(w.opened && later[w.opened->first]) && !(w.closed && earlier[w.closed->then]);
    };
    for (const auto& windows : choices) {
      if (std::ranges::count_if(windows, is_possible) > 1) continue;
      const auto possible = std::ranges::find_if(windows, is_possible);
      const auto& forced = possible != windows.end() ? *possible : windows.front();
      for (const auto& e : {forced.opened, forced.closed}) {
        if (!e) continue;
        graph[e->first].push_back(*e);
        reversed[e->then].push_back(*e);
      }
    }
  }
}

}  // namespace

void precedence_graph::add_choice(transaction_index reader, std::vector<window> windows) {
  if (windows.size() > 1) return choices_[reader].push_back(std::move(windows));
  for (const auto& e : {windows.at(0).opened, windows.at(0).closed})
    if (e) add(*e);
}

void precedence_graph::add(const precedence& p) {
  if (p.first != p.then) edges_.push_back(p);
}

// An edge from each response to each later request would make the graph quadratic in size. Instead, each successful response gets an
// auxiliary node that stands for its point in time, and each such node precedes the next.
std::vector<precedence> precedence_graph::shortest_cycle(std::size_t transactions) const {
  std::size_t moments = 0;
  for (const auto& [of, position] : responses_) moments = std::max(moments, position + 1);
  edges_by_node graph(transactions + moments);
  for (const auto& e : edges_) graph[e.first].push_back(e);
  const auto add_in_time = [&](std::size_t first, std::size_t then) {
    graph[first].push_back({first, then, precedence::reason::responded_before});
  };
  for (auto moment = transactions + 1; moment < graph.size(); ++moment) add_in_time(moment - 1, moment);
  for (const auto& [of, position] : responses_) add_in_time(of, transactions + position);
  for (const auto& [of, grants_before] : requests_)
    if (const auto passed = std::min(grants_before, moments); passed > 0) add_in_time(transactions + passed - 1, of);
  if (!choices_.empty()) add_forced_windows(graph, choices_);

  const auto remains = nodes_behind_cycles(graph);
  std::vector<precedence> shortest;
  for (transaction_index start = 0; start < transactions; ++start) {
    if (!remains[start]) continue;
    if (auto cycle = cycle_through(graph, transactions, start); !cycle.empty() && (shortest.empty() || cycle.size() < shortest.size()))
      shortest = std::move(cycle);
  }
  return shortest;
}

}  // namespace crema::sim
