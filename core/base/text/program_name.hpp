// The name of the running program, for messages that suggest a command: "run: tickets verify".
#pragma once

#include <string>
#include <string_view>

namespace crema {

/// "crema" until it is set.
const std::string& program_name() noexcept;
/// Call it before any thread is started.
void set_program_name(std::string name);

/// `message` with the program's name for each word "crema" that is not part of a path. Pass only literals: never a user's data.
std::string with_program_name(std::string_view message);

}  // namespace crema
