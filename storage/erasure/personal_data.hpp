// Follows a person's values through the journal of one shard, and replaces them.
//
// An *own* aggregate is one that the search has found, or that such an aggregate has created under the same number. All of its personal
// fields are the person's. Any other aggregate that received one of those values is *reached*. It may serve many people, so it loses only
// those values. A value that is part of an aggregate's key is replaced in all shards, because later commands must find that aggregate.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include <crema/text.hpp>
#include "core/values/nested.hpp"
#include "storage/erasure/erasure.hpp"
#include "storage/erasure/journal_scan.hpp"

namespace crema::storage {

/// What replaces a text that must not be empty begins with this. FROZEN.
inline constexpr std::string_view pseudonym_prefix = "forgotten-";
/// Whether this is a notification to a person who was forgotten.
inline bool has_forgotten_recipient(const stored_message& m) {
  const auto* const n = m.payload.as<notification>();
  return n != nullptr && (n->to.starts_with(pseudonym_prefix) || (n->email.starts_with(pseudonym_prefix) && !is_email_address(n->email)));
}

class personal_data final : public journal_scan {
 public:
  using text_set = std::set<std::string, std::less<>>;

  personal_data(const system_declaration& system, const erasure& of);

  /// The sequences of the records that may change, and of all records of reached aggregates.
  const std::set<std::uint64_t>& records() const noexcept { return records_; }
  /// Includes the own ones.
  const std::set<aggregate_number>& reached() const noexcept { return reached_; }
  bool is_own(const journal_record& r) const;
  /// Whether the aggregate is own, or has one of the person's values in its key.
  bool is_only_theirs(const address& a) const;
  /// Those of them that have events in this shard.
  std::set<aggregate_number> only_theirs() const;
  /// The person's texts that identify, or are part of a key.
  text_set names() const;

  /// Tells the other shards which aggregates and texts are the person's.
  void add_to(erasure& e) const;

  void redact(journal_record& r) const;
  /// Redacts what comes from a reached aggregate. Returns whether it has changed.
  bool redact(value& v, aggregate_number source) const;
  /// Redacts what is known to be the person's.
  value redacted(value v) const;

  enum class ownership : std::uint8_t { none, possible, certain };
  /// For a row whose source is not known: other people may have equal values.
  ownership ownership_of(const value& row) const;

 private:
  void take(const journal_record& r) override;
  void collect(const journal_record& r);
  void recognize_texts(const journal_record& r);
  void collect(const value& v);
  void follow(const journal_record& r);
  bool follow(const value& v, const address& holder, bool is_caused);
  void reach(const address& a);

  bool is_own(const address& a) const;
  bool is_own(const journal_record& r, const stored_message& m) const;
  bool is_reached(const address& a) const;
  bool is_affected(const journal_record& r) const;
  bool is_affected(const journal_record& r, const stored_message& m) const;
  bool covers(std::string_view text, aggregate_number holder) const;

  bool redact(value& v, aggregate_number holder, bool wholly) const;
  bool answers_with_their_text(const journal_record& r) const;
  bool redact_answer(journal_record& r) const;
  bool redact(stored_message& m, bool wholly) const;
  void redact(dead_letter& letter) const;
  bool is_theirs(const principal& who, bool is_own_conversation) const;
  void redact(principal& who, bool is_own_conversation) const;
  void replace_components(std::string& key, const text_set& texts) const;
  replacement replacement_of(const field_spec& f, std::string_view text) const;
  std::string pseudonym_of(std::string_view text) const;

  const system_declaration& system_;
  const std::string secret_;
  const shard_id shards_;                                  // of each microservice
  const std::set<std::uint64_t> accounts_, texts_, keys_;  // as in the erasure
  std::set<dated_aggregate> dated_;
  std::set<aggregate_number> own_, reached_;
  std::set<std::pair<std::uint16_t, std::string>> own_keys_, reached_keys_;
  text_set values_, identifying_values_, key_values_;
  std::set<std::uint64_t> mandatory_;                               // digests
  std::set<std::pair<aggregate_number, std::string>> independent_;  // equal values that an aggregate has from a request of its own
  std::map<aggregate_number, std::string> keys_here_;               // of the reached ones that live in this shard
  std::set<std::uint64_t> records_;
};

}  // namespace crema::storage
