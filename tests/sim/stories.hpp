// The stories that are written by hand: behaviors/<system>/tests/story.cpp.
#pragma once

#include <string_view>
#include <vector>

#include "testkit/sim/story.hpp"

namespace crema::sim {

std::vector<story> all_stories();
/// Throws std::out_of_range for a system without one.
story story_of(std::string_view system);

}  // namespace crema::sim
