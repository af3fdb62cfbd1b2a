#include "storage/tables/spellings.hpp"

#include <algorithm>
#include <limits>
#include <set>

#include "storage/tables/layout.hpp"

namespace crema::storage {

namespace {

// FROZEN.
constexpr std::string_view country_key = "country";
std::string spellings_prefix(std::string_view country, std::string_view canonical) {
  return std::string("spelling/").append(country).append("/").append(canonical).append("/");
}

constexpr std::uint32_t spellings_chunk = 5000;  // rows of one snapshot, notes of one transaction

bool is_phone_number(const field_spec& f) { return f.format == text_format::phone_number; }

// Views have only what aggregates had.
void gather_spellings(const store& s, const context_declaration& c, const text_formats& formats, std::set<std::string>& keys) {
  for (page_request next{.limit = spellings_chunk, .sort = {}};;) {
    const auto found = list_rows(*s.read(), *c.resource, {false, c.index}, next, 0);
    if (found->rows.empty()) return;
    next.after = found->rows.back().id;
    for (const auto& r : found->rows)
      for (const auto& f : c.state->fields)
        if (const auto canonical = formats.respelled(f, f.get(r.row.data())))
          keys.insert(spellings_prefix(formats.country, *canonical).append(std::get<std::string_view>(f.get(r.row.data()))));
  }
}

std::set<std::string> spellings_of(const snapshot& s, const text_formats& formats, const field_spec& f, std::string_view sent) {
  const auto canonical = formats.respelled(f, sent).value_or(std::string(sent));
  std::set<std::string> all{canonical, std::string(sent)};
  const auto prefix = spellings_prefix(formats.country, canonical);
  const auto at = s.open(table::meta);
  for (bool there = at->seek(prefix); there && at->key().starts_with(prefix); there = at->next())
    if (const auto noted = at->key().substr(prefix.size()); formats.same(f, noted, sent)) all.emplace(noted);
  return all;
}

}  // namespace

std::optional<std::string> country_of(const snapshot& s) {
  const auto noted = s.get(table::meta, country_key);
  return noted ? std::optional<std::string>(*noted) : std::nullopt;
}

std::size_t note_spellings(store& s, const system_declaration& system) {
  if (!system.formats.parse || country_of(*s.read()) == system.formats.country) return 0;
  std::set<std::string> keys;
  for (const auto& c : system.contexts)
    if (c.state != nullptr && std::any_of(c.state->fields.begin(), c.state->fields.end(), is_phone_number))
      gather_spellings(s, c, system.formats, keys);
  auto next = keys.begin();
  do {
    const auto tx = s.write();
    for (std::uint32_t n = 0; n < spellings_chunk && next != keys.end(); ++n) tx->put(table::meta, *next++, {});
    if (next == keys.end()) tx->put(table::meta, country_key, system.formats.country);
    tx->commit();
  } while (next != keys.end());
  return keys.size();
}

result<page> find_in_any_spelling(const snapshot& s, const text_formats& formats, const resource_declaration& resource, collection_ref from,
                                  const finder_declaration& finder, std::vector<scalar> arguments, const page_request& request,
                                  std::uint64_t sort_rows_max) {
  const auto find = [&](const page_request& wanted) { return find_rows(s, resource, from, finder, arguments, wanted, sort_rows_max); };
  const auto& fields = resource.row->fields;
  const auto at = std::find_if(finder.fields.begin(), finder.fields.end(), [&](std::size_t f) { return is_phone_number(fields[f]); });
  if (at == finder.fields.end() || finder.up_to || formats.country.empty()) return find(request);

  auto& number = arguments[static_cast<std::size_t>(at - finder.fields.begin())];
  const auto spellings = spellings_of(s, formats, fields[*at], std::get<std::string_view>(number));
  if (spellings.size() == 1) return find(request);

  auto up_to_page = request;
  up_to_page.offset = 0;
  up_to_page.limit =
      static_cast<std::uint32_t>(std::min<std::uint64_t>(request.offset + request.limit, std::numeric_limits<std::uint32_t>::max()));
  page all;
  for (const auto& spelling : spellings) {
    number = spelling;
    auto part = find(up_to_page);
    if (!part) return part;
    all.total += part->total;
    all.complete = all.complete && part->complete;
    std::move(part->rows.begin(), part->rows.end(), std::back_inserter(all.rows));
  }
  cut_page(all.rows, request);
  return all;
}

}  // namespace crema::storage
