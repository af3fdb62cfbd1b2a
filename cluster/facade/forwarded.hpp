// Messages to and from a shard's leader: commands and queries. Format: docs/formats/peer-protocol.md.
//
// The bytes come from a peer: decoding throws decode_error and touches nothing else.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/network/requests/message_kind.hpp"
#include "cluster/byte_layout.hpp"
#include "core/encoding/codec.hpp"
#include "core/encoding/reply_codec.hpp"
#include "core/ports/system_facade.hpp"

namespace crema::cluster {

/// The response to a request whose sender only needs to know that it has arrived.
struct empty_response {
  static std::string encode() { return {}; }
  static empty_response decode(std::string_view /*bytes*/) { return {}; }
};

struct forwarded_response {
  command_response answer = {};

  std::string encode() const;
  static forwarded_response decode(std::string_view bytes, const type_catalog& types);
};

struct forwarded_command {
  static constexpr auto kind = actors::message_kind::command;
  static constexpr auto repeats = actors::repetition::keyed;
  using response = forwarded_response;

  command_request request;              ///< its time limit travels in the envelope
  stored_id context{};                  ///< sent in place of the index that the request has
  const type_catalog* types = nullptr;  ///< of the sender, for the response
  std::string unreadable{};             ///< why the request could not be decoded; empty: it was

  bool is_abandoned() const { return request.client && request.client->has_gone(); }
  std::string encode() const;
  static forwarded_command decode(std::string_view bytes, const type_catalog& types);
  forwarded_response decode_response(std::string_view bytes) const { return forwarded_response::decode(bytes, *types); }
};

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
