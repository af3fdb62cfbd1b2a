#include "core/encoding/principal_codec.hpp"

#include "core/encoding/json.hpp"

namespace crema {

void put_principal(wire::writer& out, const principal& p) {
  out.byte(static_cast<std::uint8_t>(p.kind()));
  out.bytes(p.id());
  out.bytes(p.name());
}

void put_principal(std::string& out, const principal& p) {
  wire::writer whole;
  put_principal(whole, p);
  out.append(whole.view());
}

principal read_principal(wire::reader& in) {
  const auto kind = in.byte();
  if (kind >= principal_kind_names.size()) throw decode_error("a principal has the unknown kind " + std::to_string(kind));
  const auto id = in.bytes();
  return principal(static_cast<principal_kind>(kind), id, in.bytes());
}

void append_principal_json(std::string& out, const principal& p) {
  out.append(R"({"kind":")").append(name_of(p.kind())).append("\"");
  if (!p.id().empty()) append_json_text(out.append(R"(,"id":)"), p.id());
  if (!p.name().empty()) append_json_text(out.append(R"(,"name":)"), p.name());
  out.append("}");
}

}  // namespace crema
