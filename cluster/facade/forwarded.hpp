// The encoding of the commands and queries that a node forwards to a shard's leader, and of the responses. command_forwarder and
// shard_reader use it. docs/internals/formats/peer-protocol.md describes the format.
//
// The bytes come from another node and may be invalid. In that case, decoding throws decode_error and has no other effect.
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

/// The response to a request whose sender only needs to know that the request has arrived.
struct empty_response {
  static std::string encode() { return {}; }
  static empty_response decode(std::string_view /*bytes*/) { return {}; }
};

/// The leader's response to a forwarded_command.
struct forwarded_response {
  command_response answer = {};

  std::string encode() const;
  static forwarded_response decode(std::string_view bytes, const type_catalog& types);
};

/// A client's command on its way to the shard's leader.
struct forwarded_command {
  static constexpr auto kind = actors::message_kind::command;
  static constexpr auto repeats = actors::repetition::keyed;
  using response = forwarded_response;

  /// The command. encode() leaves out its time limit, which the request layer sends in the message header.
  command_request request;
  /// The permanent id of the bounded context that receives the command. It is sent instead of `request.context`, which is an index that can
  /// differ between versions of the program.
  stored_id context{};
  const type_catalog* types = nullptr;  ///< the sender's types, which are needed to decode the response
  std::string unreadable{};             ///< why the request could not be decoded; empty if decoding succeeded

  bool is_abandoned() const { return request.client && request.client->has_disconnected(); }
  std::string encode() const;
  static forwarded_command decode(std::string_view bytes, const type_catalog& types);
  forwarded_response decode_response(std::string_view bytes) const { return forwarded_response::decode(bytes, *types); }
};

/// A query for one page of a collection's rows, or for one page of the results of a finder (a declared query).
struct page_query {
  collection_ref from;
  page_request request;
  const finder_declaration* finder = nullptr;
  /// The arguments of the finder (the declared query). If read_page_query() produced them, string arguments point into the bytes that it
  /// decoded.
  std::vector<scalar> arguments = {};
};
void put_page_query(std::string& out, const page_query& q, const system_declaration& system);
page_query read_page_query(wire::reader& in, const system_declaration& system);

void put_page(std::string& out, const page& found);
page read_page(wire::reader& in, const record_type& row);

void put_stored_row(std::string& out, const stored_row& r);
stored_row read_stored_row(wire::reader& in, const record_type& type);

}  // namespace crema::cluster
