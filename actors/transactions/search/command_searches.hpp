// The searches of one command. This class chooses the shards that each search needs, and merges their results. The command's rule may run
// several times, and each of its calls gets the same result in each run. Only the command's entity uses this object.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "actors/transactions/search/shard_searcher.hpp"

namespace crema::actors {

class command_searches {
 public:
  struct search {
    shard_search what;
    std::size_t round = 0;  ///< the number of replies that the command had when it made the search
    std::size_t calls = 1;  ///< how many of the rule's calls share the result
    std::size_t calls_in_run = 0;
    std::vector<reference_row> rows = {};
    std::optional<rejection> rejected = {};
    bool is_complete = false;
    std::uint64_t answered = 0;  ///< one bit for each shard whose rows are in `rows`
    std::optional<shard_id> home = {};
    std::uint64_t home_proof = 0;
    bool are_all_placed = true;  ///< whether each shard that has answered has given a placement proof
  };
  struct remote_search {
    search* of = nullptr;
    shard_id in = 0;
  };
  /// Why the searches of the present attempt are not complete.
  struct obstacles {
    bool exist = false;
    std::vector<transaction_ptr> blockers = {};  ///< the transactions for which a search in this shard must wait
    std::vector<remote_search> asks = {};
  };

  command_searches(const step_dependencies& shared, shard_searcher& here, timestamp rule_time)
      : now(rule_time), shared_(shared), here_(here) {}

  /// Returns the search if it is complete. Otherwise searches this shard if that is due, and adds what is still missing to `pending`. If
  /// `t` is null, the command may take no further lock. Notes in `d` on which records the result depends.
  const search* advance(shard_search what, std::size_t round, transaction* t, delivery& d);
  /// Call this before each run of the rule.
  void rewind() noexcept;
  /// Takes the reply to one of `pending.asks`. Throws decode_error.
  void on_reply(std::size_t ask, const value& reply);

  obstacles pending;
  // A search or a checked value may depend on the time or on a random token. If these changed in each run, no result would ever be of use.
  const timestamp now;
  std::vector<std::string> tokens;
  std::size_t tokens_round = 0;  ///< the number of replies that the run with `tokens` had

 private:
  search& next_call(shard_search what, std::size_t round);
  std::uint64_t missing_shards(const search& s) const;
  void add_result(search& s, shard_id from, shard_result found);
  void complete(search& s);

  const step_dependencies& shared_;
  shard_searcher& here_;
  std::deque<search> all_;
};

}  // namespace crema::actors
