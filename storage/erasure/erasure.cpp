#include "storage/erasure/erasure.hpp"

#include <algorithm>
#include <sstream>

#include "core/base/text/text.hpp"
#include "core/encoding/wire.hpp"
#include "core/values/nested.hpp"
#include "storage/erasure/person_digest.hpp"

namespace crema::storage {

namespace {

constexpr std::string_view erasure_prefix = "erasure/";  // FROZEN: part of keys on disk, so it must never change

void drop_used_inputs(erasure& e) {
  if (e.phase() > erasure_phase::searching) {
    e.named.clear();
    e.related.clear();
  }
  if (e.phase() >= erasure_phase::purging) {
    e.secret.clear();
    e.accounts.clear();
    e.texts.clear();
    e.keys.clear();
    e.mandatory.clear();
  }
}

std::optional<std::uint64_t> parse_personal_value(const system_declaration& system, std::string_view subject) {
  const auto equals = subject.find('=');
  if (equals == std::string_view::npos) return std::nullopt;
  const auto fields = personal_fields_of(system);
  const auto field = fields.find(subject.substr(0, equals));
  const auto text = trimmed(subject.substr(equals + 1));
  if (field == fields.end() || text.empty()) return std::nullopt;
  if (field->second->kind == field_kind::text) return digest_of_value(system.formats, *field->second, text);
  const auto number = number_from<std::int64_t>(text);
  return number ? digest_of_value(system.formats, *field->second, *number) : std::nullopt;
}

std::optional<dated_aggregate> parse_aggregate(const system_declaration& system, std::string_view subject) {
  const auto slash = subject.find('/');
  const auto* const context = system.find_context(subject.substr(0, slash));
  if (slash == std::string_view::npos || context == nullptr || context->state == nullptr) return std::nullopt;
  const auto id = number_from<std::uint64_t>(subject.substr(slash + 1)).value_or(0);
  if (id == 0) return std::nullopt;
  return dated_aggregate{context->id, id};
}

rejection invalid_subjects(const system_declaration& system) {
  std::string forms;
  for (const auto& field : personal_fields_of(system)) forms.append(field.first).append("=TEXT, ");
  return rejection::invalid("subjects", forms.empty() ? "Field 'subjects' does not name an aggregate as CONTEXT/ID, and this system "
                                                        "declares no personal field by which a person could be named."
                                                      : "Field 'subjects' must list one or more of " + forms + "or CONTEXT/ID.");
}

}  // namespace

std::string_view name_of(erasure_phase phase) noexcept {
  constexpr std::string_view names[] = {"redacting", "rechecking", "purging", "complete"};
  if (phase < erasure_phase::redacting) return "searching";
  return names[static_cast<std::size_t>(phase) - static_cast<std::size_t>(erasure_phase::redacting)];
}

erasure_phase erasure::phase() const { return std::ranges::min_element(shards, {}, &shard_progress::phase)->phase; }

// The phases `collecting` and `following` exist only to tell other shards which values belong to the person. A shard finds its own values
// again when it redacts. So a system with one shard skips the scans of these two phases.
bool erasure::has_work() const {
  switch (phase()) {
    case erasure_phase::resolving: return std::ranges::count(wanted, 0, &dated_aggregate::at_ms) > 0;
    case erasure_phase::identifying: return true;
    case erasure_phase::searching: return !related.empty();
    case erasure_phase::collecting:
    case erasure_phase::following: return shards.size() > 1 && !aggregates.empty();
    case erasure_phase::purging: return !is_dry_run && !aggregates.empty();
    default: return !aggregates.empty();
  }
}

void erasure::finish_phase(shard_id shard) {
  shards[shard] = {static_cast<erasure_phase>(static_cast<int>(shards[shard].phase) + 1)};
  drop_used_inputs(*this);
}

void erasure::merge(const erasure& other) {
  aggregates.insert(other.aggregates.begin(), other.aggregates.end());
  wanted.insert(other.wanted.begin(), other.wanted.end());
  texts.insert(other.texts.begin(), other.texts.end());
  keys.insert(other.keys.begin(), other.keys.end());
  mandatory.insert(other.mandatory.begin(), other.mandatory.end());
  related.insert(other.related.begin(), other.related.end());
  accounts.insert(other.accounts.begin(), other.accounts.end());
  for (std::size_t s = 0; s < shards.size(); ++s) shards[s] = std::max(shards[s], other.shards.at(s));
  drop_used_inputs(*this);
}

std::string erasure::key() const { return std::string(erasure_prefix) + id; }

std::string erasure::encode() const {
  wire::writer out;
  out.bytes(id);
  out.varint(static_cast<std::uint64_t>(requested_at.ms));
  out.varint(is_dry_run ? 1 : 0);
  for (const auto* const digests : {&named, &related, &accounts, &texts, &keys, &mandatory}) {
    out.varint(digests->size());
    for (const auto digest : *digests) out.varint(digest);
  }
  for (const auto* const some : {&wanted, &aggregates}) {
    out.varint(some->size());
    for (const auto& a : *some)
      for (const auto n : {std::uint64_t{to_number(a.context)}, a.id, static_cast<std::uint64_t>(a.at_ms)}) out.varint(n);
  }
  out.bytes(secret);
  for (const auto& s : shards) {
    out.byte(static_cast<char>(s.phase));
    out.varint(s.revision);
    out.bytes(s.obstacle);
  }
  return out.str();
}

erasure erasure::decode(std::string_view bytes) {
  wire::reader in(bytes);
  erasure e{std::string(in.bytes()), {static_cast<std::int64_t>(in.varint())}, in.varint() != 0};
  for (auto* const digests : {&e.named, &e.related, &e.accounts, &e.texts, &e.keys, &e.mandatory})
    for (auto n = in.varint(); n > 0; --n) digests->insert(in.varint());
  for (auto* const some : {&e.wanted, &e.aggregates})
    for (auto n = in.varint(); n > 0; --n)
      some->insert(dated_aggregate{static_cast<stored_id>(in.varint()), in.varint(), static_cast<std::int64_t>(in.varint())});
  e.secret = in.bytes();
  do {
    e.shards.push_back({static_cast<erasure_phase>(in.byte()), in.varint(), std::string(in.bytes())});
    if (e.shards.back().phase > erasure_phase::complete)
      throw decode_error("the stored progress of an erasure of personal data is damaged: it has an unknown phase");
  } while (!in.done());
  return e;
}

erasures_by_id read_erasures(const snapshot& now) {
  erasures_by_id all;
  const auto at = now.open(table::meta);
  for (bool there = at->seek(erasure_prefix); there && at->key().starts_with(erasure_prefix); there = at->next())
    all.emplace(at->key().substr(erasure_prefix.size()), erasure::decode(at->value()));
  return all;
}

std::map<std::string_view, const field_spec*> personal_fields_of(const system_declaration& system) {
  std::map<std::string_view, const field_spec*> fields;
  for (const auto& c : system.contexts)
    for (const auto& e : c.events)
      for_each_field(e.type->fields, [&](const field_spec& f) {
        if ((f.personal && f.kind == field_kind::text) || (f.identifying && !f.hidden)) fields.emplace(f.name, &f);
      });
  return fields;
}

result<erasure> parse_subjects(const system_declaration& system, const std::vector<std::string>& subjects) {
  if (subjects.empty()) return invalid_subjects(system);
  erasure e;
  for (const auto& subject : subjects) {
    if (const auto digest = parse_personal_value(system, subject))
      e.named.insert(*digest);
    else if (const auto aggregate = parse_aggregate(system, subject))
      e.wanted.insert(*aggregate);
    else
      return invalid_subjects(system);
  }
  return e;
}

std::string to_erasure_list(const erasures_by_id& all) {
  std::ostringstream out;
  for (const auto& [id, e] : all)
    for (const auto* const some : {&e.wanted, &e.aggregates})
      for (const auto& a : *some)
        if (a.at_ms != 0 && !e.is_dry_run)
          out << id << ' ' << e.requested_at.ms << ' ' << to_number(a.context) << ' ' << a.id << ' ' << a.at_ms << '\n';
  return out.str();
}

void add_erasure_list(erasures_by_id& all, const std::string& list) {
  constexpr std::size_t id_bytes_max = 64;
  for (std::istringstream in(list); !(in >> std::ws).eof();) {
    erasure listed;
    dated_aggregate a;
    std::uint16_t context = 0;
    if (!(in >> listed.id >> listed.requested_at.ms >> context >> a.id >> a.at_ms) || in.get() != '\n' || a.at_ms == 0 ||
        listed.id.size() > id_bytes_max)
      throw_format_error("the list of erasures is damaged; use the file 'erasures' of a data directory or of another backup");
    a.context = static_cast<stored_id>(context);
    all.try_emplace(listed.id, listed).first->second.wanted.insert(a);
  }
}

}  // namespace crema::storage
