#include "app/new/new_repository.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace crema {

namespace {

namespace fs = std::filesystem;

struct template_file {
  std::string_view path, text;
};
constexpr template_file template_files[] = {
#include "template_files.inc"
};

constexpr std::size_t name_length_max = 32;

// Names that a system cannot have. Its name becomes a CMake target, and the name of a program that may be installed beside `crema`.
constexpr std::string_view reserved_names =
    " all clean crema debug depend edit_cache general help install optimized package package_source preinstall rebuild_cache test ";

void check_name(const std::string& name) {
  const auto is_letter = [](char c) { return c >= 'a' && c <= 'z'; };
  const auto is_allowed = [&](char c) { return is_letter(c) || (c >= '0' && c <= '9') || c == '_'; };
  if (name.empty() || name.size() > name_length_max || !is_letter(name.front()) || !std::ranges::all_of(name, is_allowed))
    throw std::invalid_argument("'" + name + "' cannot be the name of a system; use up to " + std::to_string(name_length_max) +
                                " lower-case letters, digits and underscores, and begin with a letter: ticket_sales");
  if (reserved_names.find(" " + name + " ") != std::string_view::npos)
    throw std::invalid_argument("'" + name + "' is reserved by CMake or Crema; choose another name, such as my_" + name);
}

// A directory that contains only .git counts as empty, because it is a repository that was just created or cloned.
void check_is_empty(const fs::path& directory) {
  if (!fs::exists(directory)) return;
  if (!fs::is_directory(directory)) throw std::invalid_argument(directory.string() + " is a file; name a new or empty directory");
  for (const auto& entry : fs::directory_iterator(directory))
    if (entry.path().filename() != ".git")
      throw std::invalid_argument(directory.string() + " is not empty; name a new or empty directory. Nothing was written");
}

std::string replaced(std::string text, std::string_view placeholder, std::string_view value) {
  for (auto at = text.find(placeholder); at != std::string::npos; at = text.find(placeholder, at + value.size()))
    text.replace(at, placeholder.size(), value);
  return text;
}

int write_repository(const fs::path& directory) {
  const auto normal = fs::absolute(directory).lexically_normal();
  const auto name = (normal.has_filename() ? normal : normal.parent_path()).filename().string();
  check_name(name);
  check_is_empty(directory);
  for (const auto& file : template_files) {
    const auto path = directory / file.path;
    fs::create_directories(path.parent_path());
    std::ofstream out(path, std::ios::binary);
    out << replaced(replaced(std::string(file.text), "@name@", name), "@version@", CREMA_VERSION);
    if (!out.flush()) throw std::runtime_error("cannot write " + path.string());
  }
  std::cout << "Created the system " << name << ". Build, test and run it:\n  cd " << directory.string()
            << "\n  cmake -B build -G Ninja && cmake --build build\n  ctest --test-dir build\n  build/" << name << " serve\n";
  return 0;
}

}  // namespace

program_command new_repository_command() {
  return {"new",
          "Create a repository for a system of your own",
          {{"DIRECTORY", "A new or empty directory. Its name becomes the name of the system"}},
          [](const std::vector<std::string>& values) { return write_repository(values.front()); }};
}

}  // namespace crema
