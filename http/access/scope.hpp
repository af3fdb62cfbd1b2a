// The scope of a person in a collection: which rows it covers, by the grants of its declaration. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <crema/declaration.hpp>
#include "http/identity/person.hpp"

namespace crema::http {

struct scope {
  bool all = false;
  std::vector<std::size_t> own;  ///< else rows in which one of these fields is the person's own
  bool nothing() const noexcept { return !all && own.empty(); }
};

/// `what`: "read", or as name_of(verb_declaration) has it.
scope scope_of(const identity::person& who, const resource_declaration& into, std::string_view what);

/// Whether the role `anonymous` has a grant here.
bool has_guests(const resource_declaration& resource);

/// A context whose events the person may not all read: the one that is named, or any. nullptr: there is none.
const context_declaration* unreadable_context(const identity::person& who, const system_declaration& system,
                                              std::optional<std::uint16_t> context);

/// What the person's token says of this field; the scalar lives as long as the person. Nothing: it does not say, or something impossible.
std::optional<scalar> own_value(const identity::person& who, const field_spec& field, std::string& text);

/// Whether a row is in scope; also a command, whose fields have the same names.
bool in_scope(const scope& r, const identity::person& who, const record_type& row, const record_type& type, const void* object,
              const text_formats& formats = {});

}  // namespace crema::http
