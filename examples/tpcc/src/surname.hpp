// The customers of a district who have the same last name. The specification has no such table: it replaces an index, because a rule
// cannot use a finder.
#pragma once

#include "fields.hpp"

namespace domain {

using surname_id = facts<district_id, c_last>;
using namesake = facts<c_first, c_id>;
/// Ordered by their first names.
struct namesakes {
  std::vector<namesake> namesakes;
  static field_list fields() { return {field<&namesakes::namesakes>("namesakes").items(0, 1000)}; }
};

struct namesake_added : event<"NamesakeAdded", surname_id, namesake> {};

struct surname : state<"surname", surname_id, namesakes> {};

struct add_namesake : command<"add_namesake", surname_id, namesake> {};
struct pick_namesake : command<"pick_namesake", surname_id> {};

struct namesake_reply : named<"namesake_reply", c_id> {};

void evolve(surname&, const namesake_added&);

result<outcome> decide(const surname&, const add_namesake&, const given&);
result<outcome> decide(const surname&, const pick_namesake&, const given&);

}  // namespace domain
