#include "tests/core/declaration/unseen_evolve.hpp"

namespace unseen_evolve {

void evolve(shelf& s, const added& e) { s.units += e.units; }

}  // namespace unseen_evolve
