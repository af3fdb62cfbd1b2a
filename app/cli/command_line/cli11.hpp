// A program may link another version of CLI11, so this copy has a namespace of its own (docs/adr/0095).
#pragma once

#define CLI crema_cli11
#include <CLI/CLI.hpp>
#undef CLI

namespace crema::cli {
namespace CLI = crema_cli11;
}
