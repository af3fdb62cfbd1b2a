// Includes CLI11 under a private namespace, so that a program can also link another version of CLI11 (ADR 95).
#pragma once

#define CLI crema_cli11
#include <CLI/CLI.hpp>
#undef CLI

namespace crema::cli {
namespace CLI = crema_cli11;
}
