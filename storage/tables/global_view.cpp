#include "storage/tables/global_view.hpp"

#include <algorithm>
#include <deque>
#include <utility>

#include "core/declaration/microservices.hpp"
#include "core/values/nested.hpp"
#include "storage/tables/format.hpp"

namespace crema::storage {

namespace {

constexpr std::size_t records_worth_a_checkpoint = 2000;

std::string positions_key(const view_declaration& view) { return global_view_prefix(view.resource.id.id) + "positions"; }
std::string order_prefix(const view_declaration& view) { return global_view_prefix(view.resource.id.id) + "order/"; }

}  // namespace

std::string global_view_prefix(stored_id view) { return std::string(global_views_prefix) + std::to_string(to_number(view)) + "/"; }
std::string rebuild_request_key(stored_id view) { return global_view_prefix(view) + "rebuild"; }

bool may_have_personal_data(const view_declaration& view) {
  bool found = false;
  const auto check_field = [&](const field_spec& f) { found = found || f.personal; };
  for_each_field(view.resource.row->fields, check_field);  // a row can also get personal data from a record's principal
  for (const auto& p : view.projections) for_each_field(p.event->fields, check_field);
  return found;
}

bool reads_shard(const system_declaration& system, const view_declaration& view, shard_position shard) {
  shard_mask recorders;
  for (const auto& p : view.projections) {
    const auto before = std::exchange(recorders, {});
    for (const auto& c : system.contexts)
      if (const auto own = c.microservice.shards(shard.shards); c.evolver_of(*p.event) != nullptr)
        for (auto s = own.first; s < own.end(); ++s) recorders.set(s);
    if (recorders.none()) return true;  // an event that no context declares may be in any shard
    recorders |= before;
  }
  return recorders.count() == 1 ? recorders[shard.shard] : !is_coordination_shard(system, shard.shard);
}

record_ptr reduced_for(const view_declaration& view, const journal_record& whole) {
  const auto is_projected = [&](const value& e) { return view.projection_of(e.type()) != nullptr; };
  const auto r = std::make_shared<journal_record>();
  r->shard = whole.shard;
  r->sequence = whole.sequence;
  r->partition = whole.partition;
  r->at = whole.at;
  r->subject = r->correlation = {whole.subject.context, whole.subject.id, {}};
  r->previous = whole.previous;
  r->version = whole.version;
  r->causation = whole.causation;
  r->consumed = whole.consumed;
  r->coordinator = whole.coordinator;
  r->fired = whole.fired;
  r->causes = whole.causes;
  if (whole.arrived_from)
    for (const auto& m : whole.messages) r->causes.push_back({*whole.arrived_from, m.first_id.sequence});
  if (std::ranges::none_of(whole.events, is_projected)) return r;
  r->principal = whole.principal;
  r->trace = whole.trace;
  for (const auto& e : whole.events) r->events.push_back(is_projected(e) ? e : value(e.type(), e.type().make()));
  return r;
}

applied_order applied_order::read(const snapshot& first_shard, const view_declaration& view) {
  const auto bytes = first_shard.get(table::meta, positions_key(view));
  if (!bytes) return {};
  wire::reader in(*bytes);
  return {in.varint(), in.varint()};
}

std::uint64_t applied_order::visit(std::span<const snapshot* const> shards, const view_declaration& view, const type_catalog& types,
                                   std::uint64_t from, const std::function<bool(const record_ptr&)>& visit) {
  std::deque<record_finder> finders;
  for (const auto* const s : shards) finders.emplace_back(*s);
  const auto prefix = order_prefix(view);
  const auto at = shards[view.first_shard(static_cast<shard_id>(shards.size()))]->open(table::meta);
  for (bool there = at->seek_before(prefix + number_key(from + 1)); there && at->key().starts_with(prefix); there = at->next()) {
    auto number = tail_number(at->key());
    for (wire::reader in(at->value()); !in.done(); ++number) {
      const record_ref shown{static_cast<shard_id>(in.varint()), in.varint()};
      if (number < from) continue;
      const auto* const raw = finders.at(shown.shard).find(shown.sequence);
      if (raw == nullptr) return from;
      const auto r = std::make_shared<journal_record>(decode_body(raw->sequence, raw->partition, raw->body, types));
      r->shard = shown.shard;
      if (!visit(r)) return from;
      ++from;
    }
  }
  return from;
}

std::optional<applied_order> read_sources(const snapshot& first_shard, const view_declaration& view, const type_catalog& types,
                                          causal_merge& into) {
  const auto bytes = first_shard.get(table::meta, positions_key(view));
  if (!bytes) return std::nullopt;
  wire::reader in(*bytes);
  const applied_order order{in.varint(), in.varint()};
  into.decode(in, types);
  return order;
}

global_view::global_view(const view_declaration& view, const store& first_shard, const type_catalog& types, std::uint64_t new_build)
    : view_(view),
      types_(types),
      rows_({&view}, first_shard),
      sources_(read_shard_position(*first_shard.read()).shards),
      order_{new_build} {
  rows_.on_applied([this](const journal_record& r) { applied_.push_back({r.shard, r.sequence}); });
  order_ = read_sources(*first_shard.read(), view, types, sources_).value_or(order_);
}

bool global_view::apply(const record_ptr& released) {
  const auto before = applied_.size();
  rows_.apply(released);
  ++unwritten_;
  return applied_.size() != before;
}

std::optional<commit_item> global_view::take(bool always) {
  auto item = always || !applied_.empty() || unwritten_ >= records_worth_a_checkpoint ? rows_.take_with_checkpoint() : rows_.take();
  if (!item) return std::nullopt;
  unwritten_ = 0;
  wire::writer out;
  for (const auto& [shard, sequence] : applied_) {
    out.varint(shard);
    out.varint(sequence);
  }
  if (!applied_.empty()) item->meta.emplace_back(order_prefix(view_) + number_key(order_.count), out.str());
  order_.count += std::exchange(applied_, {}).size();
  out.clear();
  out.varint(order_.build);
  out.varint(order_.count);
  sources_.encode(out, types_);
  item->meta.emplace_back(positions_key(view_), out.str());
  return item;
}

}  // namespace crema::storage
