// A command or a query on its way from the door that was asked to the leader's, and the answer on its way back. Format:
// docs/formats/links.md.
//
// The bytes come from a peer: decoding throws decode_error and touches nothing else.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

#include "behaviors/core/codec.hpp"
#include "behaviors/core/front_door.hpp"

namespace crema::cluster {

struct forwarded_command {
  std::uint64_t number = 0;  ///< the sender's; comes back with the answer
  command_request request;   ///< its time limit is what is left of it
};

struct forwarded_answer {
  std::uint64_t number = 0;
  bool not_leading = false;  ///< the receiver could not answer; whether it carried the command out is not known
  command_answer answer = {};
};

std::string encode(const forwarded_command& c);
std::string encode(const forwarded_answer& a);
std::variant<forwarded_command, forwarded_answer> decode_forwarded(std::string_view message, const type_catalog& types);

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

void put_rejection(std::string& out, const rejection& why);
rejection read_rejection(wire::reader& in);

}  // namespace crema::cluster
