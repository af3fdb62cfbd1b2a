#include "storage/tables/build_state.hpp"

#include "core/encoding/codec.hpp"

namespace crema::storage {

namespace {

build_state decode_build_state(std::string_view bytes) {
  wire::reader in(bytes);
  build_state b;
  b.of.collection.view = in.byte() != 0;
  b.of.collection.id = static_cast<stored_id>(in.varint());
  if (const auto finder = in.varint(); finder > 0) b.of.finder = static_cast<stored_id>(finder - 1);
  b.name = in.bytes();
  b.fingerprint = in.fixed64();
  b.phase = static_cast<build_phase>(in.byte());
  if (b.phase > build_phase::removing)
    throw decode_error("the stored progress of building a view or an index is damaged: it has an unknown phase");
  b.failed = in.byte() != 0;
  b.done = in.varint();
  b.total = in.varint();
  b.next = in.bytes();
  b.last_id = in.varint();
  return b;
}

}  // namespace

std::string derived_ref::key() const {
  auto text = std::string(build_states_prefix).append(collection.view ? "v" : "s").append(std::to_string(to_number(collection.id)));
  return finder ? text.append("/").append(std::to_string(to_number(*finder))) : text;
}

std::string_view build_state::status() const noexcept {
  constexpr std::string_view names[] = {"complete", "clearing", "building", "removing"};
  return failed ? "failed" : names[static_cast<std::size_t>(phase)];
}

std::string build_state::progress() const {
  if (phase != build_phase::filling) return "deleting old entries (" + std::to_string(done) + " keys examined)";
  return std::to_string(total == 0 ? 0 : 100 * done / total) + " % (" + std::to_string(done) + " of " + std::to_string(total) +
         (of.finder || of.is_states() ? " rows)" : " journal offsets)");
}

std::string build_state::encode() const {
  wire::writer out;
  out.byte(of.collection.view);
  out.varint(to_number(of.collection.id));
  out.varint(of.finder ? to_number(*of.finder) + 1U : 0U);
  out.bytes(name);
  out.fixed64(fingerprint);
  out.byte(static_cast<std::uint8_t>(phase));
  out.byte(failed);
  out.varint(done);
  out.varint(total);
  out.bytes(next);
  out.varint(last_id);
  return out.str();
}

std::optional<build_state> read_build_state(const snapshot& s, const derived_ref& of) {
  const auto bytes = s.get(table::meta, of.key());
  return bytes ? std::optional(decode_build_state(*bytes)) : std::nullopt;
}

std::vector<build_state> read_build_states(const snapshot& s) {
  std::vector<build_state> all;
  const auto at = s.open(table::meta);
  for (bool there = at->seek(build_states_prefix); there && at->key().starts_with(build_states_prefix); there = at->next())
    all.push_back(decode_build_state(at->value()));
  return all;
}

bool is_rebuilding_states(const snapshot& s, const context_declaration& context) {
  const auto state = read_build_state(s, {context.resource->id});
  return state && state->phase != build_phase::complete;
}

std::vector<build_state> unfinished_builds(const snapshot& s) {
  auto all = read_build_states(s);
  std::erase_if(all, [](const auto& b) { return b.phase == build_phase::complete; });
  return all;
}

}  // namespace crema::storage
