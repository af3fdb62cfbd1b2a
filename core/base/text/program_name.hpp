// The name of the running program, for messages that suggest a command: "run: tickets verify".
#pragma once

#include <string>
#include <string_view>

namespace crema {

/// The program's name, which is "crema" until set_program_name() is called.
const std::string& program_name() noexcept;
/// Sets the name that program_name() returns. Call it before any thread is started.
void set_program_name(std::string name);

/// Replaces each word "crema" in `message` with the program's name, unless the word is part of a path. Pass only string literals, because a
/// user's data must not be changed.
std::string with_program_name(std::string_view message);

}  // namespace crema
