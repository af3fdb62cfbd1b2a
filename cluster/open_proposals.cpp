#include "cluster/open_proposals.hpp"

#include <iterator>
#include <vector>

namespace crema::cluster {

void open_proposals::on_applied(const entry& e) {
  // If another leader's entry has this index, the proposal was not committed.
  if (auto mine = by_index_.extract(e.index); !mine.empty())
    mine.mapped().done(mine.mapped().term == e.term ? proposal_result::committed : proposal_result::rejected);
}

void open_proposals::end_lost(const consensus_status& now) {
  std::vector<proposal> over;
  for (auto p = by_index_.begin(); p != by_index_.end();) {
    const bool is_pending = now.current_role == role::leader && p->second.term == now.term;
    if (!is_pending) over.push_back(std::move(p->second));
    p = is_pending ? std::next(p) : by_index_.erase(p);
  }
  for (const auto& p : over) p.done(proposal_result::unknown);
}

void open_proposals::end_all() {
  for (const auto& [index, p] : std::exchange(by_index_, {})) p.done(proposal_result::unknown);
}

}  // namespace crema::cluster
