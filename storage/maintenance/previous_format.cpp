#include "storage/maintenance/previous_format.hpp"

#include <algorithm>
#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "core/codec.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/layout.hpp"
#include "storage/tables/stored_schema.hpp"

namespace crema::storage {

namespace {

constexpr std::uint64_t previous_format = 8;

// What a field of format 8 is read as.
struct previous_field {
  stored_id id{};
  const field_spec* as = nullptr;  // null: it was removed
};

// `stored` has a line for each field, such as "rewardId i?".
std::vector<previous_field> previous_fields(const record_type& type, std::string_view stored) {
  constexpr std::string_view kind_letters = "idbtmyl";  // by field_kind
  std::vector<previous_field> all;
  std::istringstream lines{std::string(stored)};
  for (std::string line; std::getline(lines, line);) {
    const auto name = line.substr(0, line.rfind(' ')), kind = line.substr(line.rfind(' ') + 1);
    auto& found = all.emplace_back(previous_field{stored_id_of(name)});
    if (type.is_removed || std::ranges::count(type.removed_keys, name) > 0) continue;
    if (const auto f = std::ranges::find(type.fields, name, &field_spec::stored_name); f != type.fields.end())
      found.as = f->former_types.empty() ? &*f : &f->former_types.front().field;
    if (found.as == nullptr || kind_letters.find(kind.front()) != static_cast<std::size_t>(found.as->kind) ||
        kind.ends_with('?') != found.as->nullable)
      refuse_format("field '" + std::string(type.name) + "." + name +
                    "' of this data is not declared with its type; restore with the declaration that wrote them, and change it afterwards");
  }
  return all;
}

// The head was a varint with the field's position, from 1, and a literal was its position. Zero and null were left out, whatever the
// default was. So each field is written as that first; where the record has a value, that follows and counts.
std::string converted(const std::vector<previous_field>& fields, std::string_view bytes) {
  constexpr unsigned number = 0, literal = 1, text = 2, null = 3;  // wire kinds
  wire::writer out;
  const auto put_fixed16 = [&](unsigned v) {
    out.byte(v & 0xFFU);
    out.byte(v >> 8U);
  };
  for (const auto& f : fields) {
    if (f.as == nullptr) continue;
    const auto kind = f.as->nullable                                                        ? null
                      : f.as->kind == field_kind::literal                                   ? literal
                      : f.as->kind == field_kind::text || f.as->kind == field_kind::decimal ? text
                                                                                            : number;
    put_fixed16(unsigned{to_number(f.id)} << 2U | kind);
    if (kind == literal) put_fixed16(to_number(stored_id_of(*f.as, 0)));
    if (kind == number) out.varint(0);
    if (kind == text) out.bytes(f.as->kind == field_kind::decimal ? std::string_view("\0\0", 2) : "");
  }
  for (wire::reader in(bytes); !in.done();) {
    const auto head = in.varint();
    const auto kind = static_cast<unsigned>(head & 3U);
    if (head >> 2U == 0 || head >> 2U > fields.size() || (kind != number && kind != text)) throw decode_error("a field is not of format 8");
    const auto& f = fields[(head >> 2U) - 1];
    const bool is_literal = f.as != nullptr && f.as->kind == field_kind::literal;
    put_fixed16(unsigned{to_number(f.id)} << 2U | (is_literal ? literal : kind));
    if (is_literal)
      put_fixed16(to_number(stored_id_of(*f.as, wire::unzigzag(in.varint()))));
    else if (kind == number)
      out.varint(in.varint());
    else
      out.bytes(in.bytes());
  }
  return out.str();
}

}  // namespace

bool has_previous_format(const snapshot& s) { return read_number(s, table::meta, "format") == previous_format; }

type_catalog catalog_of_source(const snapshot& s, const system_declaration& system) {
  auto types = system.catalog();
  if (!has_previous_format(s) && read_number(s, table::meta, "format") != format_version) check_format(s, system);  // it says why not
  check_origin(s, system);
  if (!has_previous_format(s)) {
    check_schema_to_restore(s, system);
    return types;
  }
  for (const auto& c : system.contexts) types.contexts[c.index] = static_cast<stored_id>(c.index);
  std::map<const record_type*, std::vector<previous_field>> fields;
  for (const auto& [name, type] : types.by_stored_name) {
    const bool is_row = std::ranges::count(system.contexts, type, &context_declaration::state) > 0 ||
                        std::ranges::any_of(system.views, [t = type](const auto& v) { return v.resource.row == t; });
    fields[type] = previous_fields(*type, is_row ? "" : s.get(table::schemas, name).value_or(""));  // rows are made from the journal
  }
  types.convert_fields = [fields = std::move(fields)](const record_type& t, std::string_view bytes) {
    return converted(fields.at(&t), bytes);
  };
  return types;
}

}  // namespace crema::storage
