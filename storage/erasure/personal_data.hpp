// Follows a person's values through the journal of one shard, and replaces them.
//
// An *own* aggregate is an aggregate that person_search has found, or that such an aggregate has created under the same id. All of its
// personal fields belong to the person. Any other aggregate that received one of the person's values is *reached*. A reached aggregate may
// serve many people, so it loses only the person's values. A value that is part of an aggregate's key is replaced in all shards, because
// later commands must still find that aggregate.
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

/// The prefix of a pseudonym, which replaces a personal text that must not be empty. FROZEN.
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

  /// The sequences of the records that the redaction may change, and of all records of the aggregates that hold any of the person's values.
  const std::set<std::uint64_t>& records() const noexcept { return records_; }
  /// The aggregates that hold any of the person's values: the person's own aggregates, and those that have received a value from them.
  const std::set<aggregate_ref>& reached() const noexcept { return reached_; }
  bool is_own(const journal_record& r) const;
  /// Whether the aggregate is one of the person's own aggregates, or has one of the person's values in its key.
  bool belongs_only_to_person(const address& a) const;
  /// Returns the aggregates that belong only to the person and have events in this shard.
  std::set<aggregate_ref> exclusive_aggregates() const;
  /// Returns the texts that identify the person: those that are in an identifying field, or are part of an aggregate's key.
  text_set names() const;

  /// Adds the person's aggregates and texts to the erasure, through which the other shards learn of them.
  void add_to(erasure& e) const;

  void redact(journal_record& r) const;
  /// Removes the person's data from a value that comes from the aggregate `source`. Returns whether the value has changed.
  bool redact(value& v, aggregate_ref source) const;
  /// Returns a redacted copy of a value that is known to belong to the person.
  value redacted(value v) const;

  enum class ownership : std::uint8_t { none, possible, certain };
  /// Whether a row whose source is unknown belongs to the person. The answer may be only `possible`, because other people may have equal
  /// values.
  ownership ownership_of(const value& row) const;

 private:
  void visit_record(const journal_record& r) override;
  void collect(const journal_record& r);
  void recognize_texts(const journal_record& r);
  void collect(const value& v);
  void follow(const journal_record& r);
  bool follow(const value& v, const address& holder, bool is_caused);
  void reach(const address& a);
  void find_unique_texts(const journal_record& r);

  bool is_own(const address& a) const;
  bool is_own(const journal_record& r, const stored_message& m) const;
  bool is_reached(const address& a) const;
  bool is_affected(const journal_record& r) const;
  bool is_affected(const journal_record& r, const stored_message& m) const;
  bool covers(std::string_view text, aggregate_ref holder) const;

  bool redact(value& v, aggregate_ref holder, bool wholly) const;
  bool answer_has_personal_text(const journal_record& r) const;
  bool redact_answer(journal_record& r) const;
  bool redact(stored_message& m, bool wholly) const;
  void redact(dead_letter& letter) const;
  bool is_account_of_person(const principal& who, bool is_own_conversation) const;
  void redact(principal& who, bool is_own_conversation) const;
  void replace_components(std::string& key, const text_set& texts) const;
  replacement replacement_of(const field_spec& f, std::string_view text) const;
  std::string pseudonym_of(std::string_view text) const;

  const system_declaration& system_;
  const std::string secret_;
  const shard_id shards_;  // the number of shards of each microservice
  // Digests from the erasure: the person's user accounts, texts, and texts that are part of a key.
  const std::set<std::uint64_t> accounts_, texts_, keys_;
  std::set<dated_aggregate> dated_;
  std::set<aggregate_ref> own_, reached_;
  std::set<std::pair<std::uint16_t, std::string>> own_keys_, reached_keys_;
  text_set values_, identifying_values_, key_values_;
  std::set<std::uint64_t> mandatory_;  // digests of the texts that must not become empty
  // The states of the reached aggregates that have unique constraints, as of the scan's position.
  std::map<aggregate_ref, object_ptr> unique_states_;
  // Values that equal the person's, but that an aggregate got from an unrelated request. They are not erased.
  std::set<std::pair<aggregate_ref, std::string>> independent_;
  // The keys of this shard's aggregates that hold any of the person's values.
  std::map<aggregate_ref, std::string> keys_here_;
  std::set<std::uint64_t> records_;
};

}  // namespace crema::storage
