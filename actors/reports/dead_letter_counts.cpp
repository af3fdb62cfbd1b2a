#include "actors/reports/dead_letter_counts.hpp"

#include "storage/layout/layout.hpp"
#include "storage/layout/record.hpp"

namespace crema::actors {

std::map<dead_letter_counts::key, dead_letter_counts::count> dead_letter_counts::update(const storage::snapshot& now,
                                                                                        const type_catalog& types) {
  constexpr int letters_read_max = 1000;
  const lock_guard lock(mutex_);
  const auto at = now.open(storage::table::deadletters);
  auto left = letters_read_max;
  const auto read_to_end = [&]() REQUIRES(mutex_) {
    bool there = at->seek(next_key_);
    for (; there && left > 0; there = at->next(), --left) {
      next_key_ = std::string(at->key()) + '\0';
      ++read_;
      const auto letter = storage::decode_dead_letter(at->value(), types);
      const key of{letter.message.to.context, letter.was == storage::dead_letter_kind::message};
      ++counts_.try_emplace(of, count{0, letter.at}).first->second.letters;
    }
    return !there;
  };
  if (read_to_end() && read_ != now.count(storage::table::deadletters)) {
    counts_.clear();
    read_ = 0;
    next_key_.clear();
    left = letters_read_max;
    read_to_end();
  }
  return counts_;
}

}  // namespace crema::actors
