#include "actors/transactions/search/search_message.hpp"

#include <algorithm>
#include <string>

#include "core/encoding/reply_codec.hpp"
#include "core/messages/transaction_commands.hpp"
#include "core/queries/row_order.hpp"
#include "core/values/nested.hpp"
#include "storage/layout/layout.hpp"

namespace crema::actors {

namespace {

// Fields and enumeration values travel by their stored ids, because the other shard may run another version of the program.
void put_field_path(std::string& out, const record_type& state, std::span<const std::size_t> path) {
  wire::put_varint(out, path.size());
  const auto* fields = &state.fields;
  for (const auto at : path) {
    wire::put_varint(out, to_number((*fields)[at].id));
    fields = &item_of((*fields)[at]).parts;
  }
}

field_path read_field_path(wire::reader& in, const record_type& state) {
  field_path path;
  const auto* fields = &state.fields;
  for (auto left = in.varint(); left > 0; --left) {
    const auto found = std::ranges::find(*fields, static_cast<stored_id>(in.varint()), &field_spec::id);
    if (found == fields->end()) throw decode_error("a search names an unknown field");
    path.push_back(static_cast<std::size_t>(found - fields->begin()));
    fields = &item_of(*found).parts;
  }
  if (!path.empty() && !fields->empty()) throw decode_error("a search compares a record");
  return path;
}

template <class Enum>
Enum read_search_kind(wire::reader& in, Enum last) {
  const auto number = in.varint();
  if (number > static_cast<std::uint64_t>(last)) throw decode_error("a search is of an unknown kind");
  return static_cast<Enum>(number);
}

detail::search_condition read_condition(wire::reader& in, const record_type& state) {
  detail::search_condition c{read_field_path(in, state), read_search_kind(in, comparison::at_most), operand_from(read_scalar(in)),
                             in.byte() != 0};
  if (c.path.empty()) throw decode_error("a condition of a search has no field");
  const auto& f = *field_at(state, c.path);
  if (auto* const id = f.kind == field_kind::literal ? std::get_if<std::int64_t>(&c.with) : nullptr)
    *id = literal_with(f, static_cast<stored_id>(*id));
  return c;
}

}  // namespace

value encode_search(const shard_search& search) {
  const auto& r = search.request;
  std::string out;
  for (const auto n : {static_cast<std::uint64_t>(search.purpose), static_cast<std::uint64_t>(r.wants), r.limit, r.except_id})
    wire::put_varint(out, n);
  put_scalar(out, r.id ? scalar(static_cast<std::int64_t>(*r.id)) : r.key ? scalar(std::string_view(*r.key)) : scalar());
  put_field_path(out, *r.state, r.order ? std::span(&*r.order, 1) : std::span<const std::size_t>());
  out += static_cast<char>(r.is_descending);
  out += static_cast<char>(r.is_for_update);
  for (const auto& c : r.conditions) {
    put_field_path(out, *r.state, c.path);
    out += static_cast<char>(c.is);
    const auto& f = *field_at(*r.state, c.path);
    const auto* const position = f.kind == field_kind::literal ? std::get_if<std::int64_t>(&c.with) : nullptr;
    put_scalar(out, position != nullptr ? std::int64_t{to_number(stored_id_of(f, *position))} : view_of(c.with));
    out += static_cast<char>(c.ignores_case);
  }
  return value::of(search_shard{std::move(out)});
}

shard_search decode_search(const context_declaration& context, const value& ask) {
  if (!context.is_searched) throw decode_error("no rule or constraint of that version searches '" + context.name + "'");
  wire::reader in(ask.as<search_shard>()->request);
  shard_search search{&context, {context.state}, read_search_kind(in, search_purpose::stray_notice)};
  auto& r = search.request;
  r.wants = read_search_kind(in, search_for::any);
  r.limit = in.varint();
  if (r.limit == 0) throw decode_error("a search has the limit 0");
  r.except_id = in.varint();
  const auto aggregate = read_scalar(in);
  if (const auto* const id = std::get_if<std::int64_t>(&aggregate)) r.id = static_cast<std::uint64_t>(*id);
  if (const auto* const key = std::get_if<std::string_view>(&aggregate)) r.key = *key;
  if (const auto order = read_field_path(in, *context.state); !order.empty()) r.order = order.front();
  r.is_descending = in.byte() != 0;
  r.is_for_update = in.byte() != 0;
  while (!in.done()) r.conditions.push_back(read_condition(in, *context.state));
  return search;
}

// A rejection is part of the result, because it must not end the decision as the rejection of a participant does.
value encode_result(const shard_result& found) {
  std::string out(1, static_cast<char>(found.rejected.has_value()));
  if (found.rejected) put_rejection(out, *found.rejected);
  wire::put_varint(out, found.placement_proof);
  for (const auto& row : found.rows) {
    wire::put_varint(out, row.id);
    wire::put_bytes(out, row.state ? storage::encode_row({}, row.state) : std::string());
  }
  return value::of(shard_searched{std::move(out)});
}

shard_result decode_result(const context_declaration& context, const value& reply) {
  const auto* const searched = reply.as<shard_searched>();
  if (searched == nullptr) throw decode_error("the reply to a search has no result");
  wire::reader in(searched->result);
  shard_result found;
  if (in.byte() != 0) found.rejected = read_rejection(in);
  found.placement_proof = in.varint();
  while (!in.done()) {
    auto& row = found.rows.emplace_back(reference_row{in.varint(), {}});
    if (const auto bytes = in.bytes(); !bytes.empty())
      row.state = storage::decode_row(*context.state, row.id, bytes, newer_data::skip_fields).row;
  }
  return found;
}

}  // namespace crema::actors
