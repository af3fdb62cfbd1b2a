// Messages to and from a shard's leader: commands, queries, and messages of other shards. Format: docs/formats/peer-protocol.md. Their
// senders match answers to them with open_requests.
//
// The bytes come from a peer: decoding throws decode_error and touches nothing else.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include "actors/network/message_batch.hpp"
#include "cluster/byte_layout.hpp"
#include "cluster/facade/client_sessions.hpp"
#include "core/base/process/assertion.hpp"
#include "core/encoding/codec.hpp"
#include "core/encoding/reply_codec.hpp"
#include "core/ports/system_facade.hpp"

namespace crema::cluster {

/// Requests that were sent, or will be, and wait for their answers. Each has a number, which comes back with its answer. The owner locks.
template <class Request>
class open_requests {
 public:
  /// `seed`: random. Numbers start there, so a response to a request from before a restart matches nothing.
  explicit open_requests(std::uint64_t seed) : last_number_(seed & ~(std::uint64_t{1} << 63U)), oldest_(last_number_) {}

  std::uint64_t add(Request r) { return all_.emplace(++last_number_, std::move(r)).first->first; }
  /// nullptr: it was answered already, or given up.
  Request* find(std::uint64_t number) {
    const auto at = all_.find(number);
    return at == all_.end() ? nullptr : &at->second;
  }
  Request take(std::uint64_t number) {
    const auto found = all_.extract(number);
    assert_that(!found.empty(), "only an open request is removed");
    return std::move(found.mapped());
  }

  /// No open request has a lower number.
  std::uint64_t oldest() {
    while (oldest_ <= last_number_ && !all_.contains(oldest_)) ++oldest_;
    return oldest_;
  }

  /// In no order.
  std::vector<std::uint64_t> numbers_if(auto holds) const {
    std::vector<std::uint64_t> numbers;
    for (const auto& [number, request] : all_)
      if (holds(request)) numbers.push_back(number);
    return numbers;
  }
  std::vector<Request> take_if(auto holds) {
    std::vector<Request> taken;
    for (const auto number : numbers_if(holds)) taken.push_back(take(number));
    return taken;
  }

 private:
  std::uint64_t last_number_, oldest_;
  std::unordered_map<std::uint64_t, Request> all_;
};

struct forwarded_command {
  command_id id;
  std::uint64_t term = 0;         ///< only the leader of this term may carry it out
  std::uint64_t oldest_open = 0;  ///< as client_sessions has it
  command_request request;        ///< with its remaining time limit
  stored_id context{};            ///< sent in place of the index that the request has
  std::string unreadable{};       ///< why the request could not be decoded; empty: it was
};

struct forwarded_response {
  std::uint64_t number = 0, term = 0;  ///< of the command
  bool not_leading = false;            ///< the receiver could not answer; whether it carried the command out is not known
  command_response answer = {};
};

std::string encode(const forwarded_command& c);
std::string encode(const forwarded_response& a);
std::variant<forwarded_command, forwarded_response> decode_forwarded(std::string_view message, const type_catalog& types);

std::string encode(const actors::message_batch& b);
std::string encode(const actors::batch_receipt& r);
std::variant<actors::message_batch, actors::batch_receipt> decode_shard_message(std::string_view message);

/// A page of a collection, or of what one of its finders finds.
struct page_query {
  collection_ref from;
  page_request request;
  const finder_declaration* finder = nullptr;
  std::vector<scalar> arguments = {};  ///< of the finder. Texts are views into what was read
};
void put_page_query(std::string& out, const page_query& q, const system_declaration& system);
page_query read_page_query(wire::reader& in, const system_declaration& system);

void put_stored_row(std::string& out, const stored_row& r);
stored_row read_stored_row(wire::reader& in, const record_type& type);

}  // namespace crema::cluster
