#include "cluster/host/node_row.hpp"

#include "behaviors/core/codec.hpp"
#include "storage/write_set.hpp"

namespace crema::cluster {

namespace {

constexpr std::string_view prefix = "node.", drained_prefix = "drained.";

void put_row(std::string& out, const node_row& row) {
  wire::put_fixed64(out, row.replica);
  wire::put_bytes(out, row.address);
}

node_row read_row(wire::reader& in) {
  node_row row;
  row.replica = in.fixed64();
  row.address = in.bytes();
  return row;
}

}  // namespace

node_rows read_nodes(const storage::snapshot& state) {
  node_rows all;
  const auto at = state.open(storage::table::applied);
  for (bool there = at->seek(prefix); there && at->key().starts_with(prefix); there = at->next()) {
    wire::reader in(at->value());
    all.emplace(at->key().substr(prefix.size()), read_row(in));
  }
  return all;
}

std::string put_node(const std::string& name, const node_row& row) {
  const auto key = std::string(prefix) + name;
  std::string bytes, changes;
  put_row(bytes, row);
  storage::append_change(changes, {storage::table::applied, key, bytes});
  return changes;
}

std::string erase_node(const std::string& name) {
  auto changes = put_drained(name, false);
  storage::append_change(changes, {storage::table::applied, std::string(prefix) + name, std::nullopt});
  return changes;
}

std::set<std::string> read_drained(const storage::snapshot& state) {
  std::set<std::string> all;
  const auto at = state.open(storage::table::applied);
  for (bool there = at->seek(drained_prefix); there && at->key().starts_with(drained_prefix); there = at->next())
    all.emplace(at->key().substr(drained_prefix.size()));
  return all;
}

std::string put_drained(const std::string& name, bool drained) {
  std::string changes;
  const auto key = std::string(drained_prefix) + name;
  storage::append_change(changes, {storage::table::applied, key, drained ? std::optional<std::string_view>("1") : std::nullopt});
  return changes;
}

std::string encode(const announcement& a) {
  std::string out;
  wire::put_bytes(out, a.name);
  put_row(out, a.row);
  wire::put_varint(out, a.applied);
  return out;
}

announcement decode_announcement(std::string_view message) {
  wire::reader in(message);
  announcement a;
  a.name = in.bytes();
  a.row = read_row(in);
  a.applied = in.varint();
  return a;
}

std::string encode(const founding_message& m) {
  std::string out;
  wire::put_bytes(out, m.name);
  put_row(out, m.row);
  out.push_back(m.word.complete ? '\1' : '\0');
  wire::put_varint(out, m.word.knows.size());
  for (const auto& node : m.word.knows) wire::put_bytes(out, node);
  return out;
}

founding_message decode_founding(std::string_view message) {
  wire::reader in(message);
  founding_message m;
  m.name = in.bytes();
  m.row = read_row(in);
  m.word.complete = in.byte() != 0;
  for (auto left = in.varint(); left > 0; --left) m.word.knows.emplace(in.bytes());
  return m;
}

std::string encode(const renewal& r) {
  std::string out;
  wire::put_fixed64(out, r.who);
  out.push_back(static_cast<char>(r.why));
  return out;
}

renewal decode_renewal(std::string_view message) {
  wire::reader in(message);
  const auto who = in.fixed64();
  return {who, in.done() ? renewal::reason::differs : static_cast<renewal::reason>(in.byte())};  // earlier versions end here
}

std::string encode(const shard_news& n) {
  std::string out;
  for (const auto number : {n.cluster, n.term, n.applied, n.next_sequence, n.leader}) wire::put_varint(out, number);
  wire::put_bytes(out, n.history);
  for (const auto* some : {&n.who.voters, &n.who.learners}) {
    wire::put_varint(out, some->size());
    for (const auto id : *some) wire::put_fixed64(out, id);
  }
  wire::put_varint(out, n.nodes.size());
  for (const auto& [name, row] : n.nodes) {
    wire::put_bytes(out, name);
    put_row(out, row);
    out.push_back(n.drained.contains(name) ? '\1' : '\0');
  }
  wire::put_varint(out, n.replicas);
  return out;
}

shard_news decode_news(std::string_view message) {
  wire::reader in(message);
  shard_news n;
  for (auto* number : {&n.cluster, &n.term, &n.applied, &n.next_sequence, &n.leader}) *number = in.varint();
  n.history = in.bytes();
  for (auto* some : {&n.who.voters, &n.who.learners})
    for (auto left = in.varint(); left > 0; --left) some->push_back(in.fixed64());
  for (auto left = in.varint(); left > 0; --left) {
    const std::string name(in.bytes());
    n.nodes[name] = read_row(in);
    if (in.byte() != 0) n.drained.insert(name);
  }
  n.replicas = static_cast<std::uint32_t>(in.varint());
  return n;
}

std::string encode(const envelope& e) {
  std::string out;
  put_row(out, e.from);
  wire::put_varint(out, e.snapshot);
  out.append(e.payload);
  return out;
}

envelope decode_envelope(std::string_view message) {
  wire::reader in(message);
  const auto from = read_row(in);
  const auto snapshot = in.varint();
  return {from, snapshot, in.rest()};
}

}  // namespace crema::cluster
