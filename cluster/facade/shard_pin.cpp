#include "cluster/facade/shard_pin.hpp"

#include <utility>

#include "cluster/facade/pin_table.hpp"

namespace crema::cluster {

namespace {

template <class T>
reply decoding_for(std::function<void(result<T>)> done) {
  return [done = std::move(done)](const result<std::string>& answer) {
    done(decoded<T>(answer, [](std::string_view bytes) { return decode<T>(bytes); }));
  };
}

}  // namespace

void shard_pin::open(const storage::cut_scope& scope, std::function<void(result<storage::cut_start>)> done) const {
  reader_.ask_pin(pin_, query_kind::pin, encode(!pin_.is_here, scope), decoding_for(std::move(done)));
}

void shard_pin::advance(std::uint64_t cut, std::function<void(result<storage::cut_progress>)> done) const {
  reader_.ask_pin(pin_, query_kind::advance, encode(cut), decoding_for(std::move(done)));
}

void shard_pin::records_from(std::uint64_t sequence, reply done) const {
  reader_.ask_pin(pin_, query_kind::records, encode(sequence), std::move(done));
}

void shard_pin::project(std::string_view of_sources, reply done) const {
  reader_.ask_pin(pin_, query_kind::project, of_sources, std::move(done));
}

std::optional<stored_row> shard_pin::get(collection_ref from, std::uint64_t id) const {
  if (!pin_.is_here) return reader_.get(from, id, pin_.id);
  return reader_.pins().with(pin_.id, [&](const auto&, const actors::stored_queries& state) { return state.get(from, id); });
}

result<page> shard_pin::list(collection_ref from, const page_request& request) const {
  if (!pin_.is_here) return reader_.request_page({from, request}, pin_.id)();
  return reader_.pins().with(pin_.id, [&](const auto&, const actors::stored_queries& state) { return state.list(from, request); });
}

result<page> shard_pin::find(collection_ref from, const finder_declaration& finder, const std::vector<scalar>& arguments,
                             const page_request& request) const {
  if (!pin_.is_here) return request_page(from, &finder, arguments, request)();
  return reader_.pins().with(
      pin_.id, [&](const auto&, const actors::stored_queries& state) { return state.find(from, finder, arguments, request); });
}

pending_page shard_pin::request_page(collection_ref from, const finder_declaration* finder, const std::vector<scalar>& arguments,
                                     const page_request& request) const {
  return pin_.is_here ? query_port::request_page(from, finder, arguments, request)
                      : reader_.request_page({from, request, finder, arguments}, pin_.id);
}

}  // namespace crema::cluster
