// Phone numbers that were stored before they had one spelling. They are noted once, so that a finder finds a customer's rows however
// either was spelled. `crema restore` rewrites them (storage/maintenance/respelling.hpp). Format: docs/formats/tables.md.
#pragma once

#include "storage/tables/queries.hpp"

namespace crema::storage {

/// The country by which the data's phone numbers were read last. Empty: they are as they were sent. Nothing: data of an older version.
std::optional<std::string> country_of(const snapshot& s);

/// Where the system's country is another: reads all rows that have a phone number, and notes each spelling that is not canonical. Returns
/// how many there are. Throws storage_error.
std::size_t note_spellings(store& s, const system_declaration& system);

/// As find_rows, for all spellings of the arguments together.
result<page> find_in_any_spelling(const snapshot& s, const text_formats& formats, const resource_declaration& resource, collection_ref from,
                                  const finder_declaration& finder, std::vector<scalar> arguments, const page_request& request,
                                  std::uint64_t sort_rows_max);

}  // namespace crema::storage
