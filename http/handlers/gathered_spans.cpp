#include "http/handlers/gathered_spans.hpp"

#include <algorithm>
#include <utility>

#include "core/base/telemetry/log.hpp"
#include "core/base/telemetry/span_excerpt.hpp"
#include "core/encoding/wire.hpp"

namespace crema::http {

namespace {

using telemetry::span_excerpt;
using telemetry::span_query;

constexpr char span_query_target[] = "spans";  // FROZEN: part of the protocol between nodes, so it must never change

template <std::size_t Size>
void put_raw_id(wire::writer& out, const std::array<std::uint8_t, Size>& id) {
  std::ranges::copy(id, out.extend(Size));
}

template <std::size_t Size>
std::array<std::uint8_t, Size> read_raw_id(wire::reader& in) {
  std::array<std::uint8_t, Size> id{};
  std::ranges::copy(in.take(Size), id.begin());
  return id;
}

std::string encode_span_query(const span_query& query) {
  wire::writer out;
  out.varint(query.traces.size());
  for (const auto& trace : query.traces) put_raw_id(out, trace);
  out.bytes(query.kind);
  out.bytes(query.context);
  out.varint(query.id);
  return out.str();
}

span_query decode_span_query(std::string_view bytes) {
  wire::reader in(bytes);
  span_query query;
  for (auto left = in.varint(); left > 0; --left) query.traces.insert(read_raw_id<16>(in));
  query.kind = in.bytes();
  query.context = in.bytes();
  query.id = in.varint();
  return query;
}

// Encodes tracing spans for another node. Includes only the fields that the trace of a resource shows.
std::string encode_excerpt(const span_excerpt& excerpt) {
  wire::writer out;
  out.varint(excerpt.periods.size());
  for (const auto& p : excerpt.periods)
    for (const auto n : {std::uint64_t{p.shard}, p.first_sequence, p.end_sequence, wire::zigzag(p.began_us), wire::zigzag(p.ended_us)})
      out.varint(n);
  out.varint(excerpt.evicted_until_us.size());
  for (const auto& [trace, until_us] : excerpt.evicted_until_us) {
    put_raw_id(out, trace);
    out.varint(wire::zigzag(until_us));
  }
  out.varint(excerpt.spans.size());
  for (const auto& s : excerpt.spans) {
    put_raw_id(out, s.context.trace_id);
    put_raw_id(out, s.context.span_id);
    put_raw_id(out, s.parent);
    for (const auto text : {s.kind, s.what, s.where, std::string_view(s.note)}) out.bytes(text);
    for (const auto n : {s.id, wire::zigzag(s.start_us), wire::zigzag(s.duration_us), std::uint64_t{s.http ? s.http->status : 0U}})
      out.varint(n);
    out.byte(s.failed);
  }
  return out.str();
}

span_excerpt decode_excerpt(std::string bytes) {
  span_excerpt excerpt;
  excerpt.texts = std::make_shared<const std::string>(std::move(bytes));
  wire::reader in(*excerpt.texts);
  const auto time = [&in] { return wire::unzigzag(in.varint()); };
  for (auto left = in.varint(); left > 0; --left)
    excerpt.periods.push_back({static_cast<std::uint16_t>(in.varint()), in.varint(), in.varint(), time(), time()});
  for (auto left = in.varint(); left > 0; --left) {
    const auto trace = read_raw_id<16>(in);
    excerpt.evicted_until_us[trace] = time();
  }
  for (auto left = in.varint(); left > 0; --left) {
    auto& s = excerpt.spans.emplace_back();
    s.context.trace_id = read_raw_id<16>(in);
    for (auto* const id : {&s.context.span_id, &s.parent}) *id = read_raw_id<8>(in);
    for (auto* const text : {&s.kind, &s.what, &s.where}) *text = in.bytes();
    s.note = in.bytes();
    s.id = in.varint();
    s.start_us = time();
    s.duration_us = time();
    if (const auto status = static_cast<unsigned>(in.varint()); status != 0) {
      const auto exchange = std::make_shared<http_exchange>();
      exchange->status = status;
      s.http = exchange;
    }
    s.failed = in.byte() != 0;
  }
  return excerpt;
}

// Decodes the tracing spans in the other nodes' responses. A response that cannot be decoded is logged and skipped.
std::vector<span_excerpt> excerpts_in(const std::vector<node_response>& answers) {
  std::vector<span_excerpt> all;
  for (const auto& a : answers) try {
      if (a.status == 200) all.push_back(decode_excerpt(a.body));
    } catch (const decode_error& e) {
      telemetry::log(telemetry::level::error, "cannot read the spans of another node, so the requested trace is shown without them",
                     {{"why", e.what()}});
    }
  return all;
}

}  // namespace

void gather_spans(other_nodes& others, const std::shared_ptr<causal_tree_draft>& tree,
                  const std::function<void(std::function<void()>)>& run, const std::function<void()>& done) {
  const node_request asked{"GET", span_query_target, encode_span_query(tree->query_for_other_nodes()), {}};
  others.ask_all(asked, [&others, tree, run, done](std::vector<node_response> answers) {
    run([&others, tree, run, done, answers = std::move(answers)] {
      tree->set_remote_spans(excerpts_in(answers)) ? gather_spans(others, tree, run, done) : done();
    });
  });
}

std::optional<node_response> answer_span_query(const node_request& asked, const telemetry::trace_ring* own) try {
  if (asked.target != span_query_target) return std::nullopt;
  if (own == nullptr) return node_response{204, {}, {}, {}};
  return node_response{200, {}, {}, encode_excerpt(own->excerpt(decode_span_query(asked.body)))};
} catch (const decode_error&) { return node_response{400, {}, {}, {}}; }

}  // namespace crema::http
