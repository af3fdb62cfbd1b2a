// The rules of a surname.
#include "surname.hpp"

#include <algorithm>

namespace domain {

void evolve(surname& s, const namesake_added& e) {
  s.w_id = e.w_id;
  s.d_id = e.d_id;
  s.c_last = e.c_last;
  const auto after = std::ranges::find_if(s.namesakes, [&](const namesake& n) { return n.c_first > e.c_first; });
  s.namesakes.insert(after, namesake::of(e));
}

result<outcome> decide(const surname&, const add_namesake& c, const given&) { return record_event<namesake_added>(c); }

// Clause 2.5.2.2 chooses the customer in the middle.
result<outcome> decide(const surname& s, const pick_namesake&, const given& g) {
  if (!g.exists) return rejection::no_such("customer");
  return nothing().answering<namesake_reply>(s.namesakes[(s.namesakes.size() - 1) / 2]);
}

}  // namespace domain
