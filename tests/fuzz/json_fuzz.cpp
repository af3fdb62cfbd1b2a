// A request body as a command of any system. An accepted command can be stored and read back unchanged. The first byte chooses the command.
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <variant>

#include "core/encoding/codec.hpp"
#include "core/encoding/json.hpp"
#include "http/handlers/handlers.hpp"
#include "tests/fuzz/require.hpp"
#include "tests/nested/baskets.hpp"
#include "tests/support/systems.hpp"

using namespace crema;

namespace {

constexpr std::size_t depth_max = 32;

const std::vector<const record_type*>& all_commands() {
  static const auto all = [] {
    static std::vector<system_declaration> systems;
    std::vector<const record_type*> types;
    for (const auto& name : system_names()) systems.push_back(find_system(name));
    systems.push_back(baskets::declaration());  // records, lists and money
    for (const auto& s : systems)
      for (const auto& c : s.contexts)
        for (const auto& h : c.commands) types.push_back(h.type);
    return types;
  }();
  return all;
}

std::string fields_of(const record_type& type, const void* object) {
  std::string out;
  encode_fields(type, object, out);
  return out;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const auto& type = *all_commands()[data[0] % all_commands().size()];
  http::request r;
  r.content_type = "application/json";
  r.body.assign(reinterpret_cast<const char*>(data) + 1, size - 1);
  const auto body = http::parse_object(r, depth_max);
  if (!std::holds_alternative<parsed_json>(body)) return 0;
  const auto sent = read_record(type, type, std::get<parsed_json>(body).root, {});
  if (!sent) {
    fuzz::require(!sent.why().detail.empty(), "a rejection says why");
    return 0;
  }
  const auto bytes = fields_of(type, sent->first.data());
  const auto again = decode_fields(type, type.version, bytes);
  fuzz::require(fields_of(type, again.data()) == bytes, "what is accepted is kept as it was");
  std::string text = "{";
  append_json_fields(text, type, sent->first.data());
  fuzz::require(nlohmann::json::accept(text + "}"), "what is accepted is shown as JSON");
  return 0;
}
