#pragma once

#include <string>

#include <crema/declaration.hpp>

namespace crema {

/// Draws the declaration as an event-storming board: a Mermaid flowchart with a frame for each context. Pure.
std::string mermaid_board(const system_declaration& system);

}  // namespace crema
