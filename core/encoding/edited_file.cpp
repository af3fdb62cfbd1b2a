#include "core/encoding/edited_file.hpp"

#include <cerrno>
#include <fstream>
#include <nlohmann/json.hpp>
#include <stdexcept>
#include <system_error>

#include "core/encoding/json.hpp"
#include "core/encoding/parsed_json.hpp"

namespace crema {

std::string read_edited_file(const std::filesystem::path& file, std::size_t bytes_max) {
  // The file may be a pipe, which has no size. So one byte more than the limit is read.
  std::string text(bytes_max + 1, '\0');
  std::ifstream in(file, std::ios::binary);
  in.read(text.data(), std::ssize(text));
  if (!in.is_open() || in.bad())
    throw std::invalid_argument("cannot be read (" + std::generic_category().message(errno) +
                                "); check the path and the file's permissions");
  if (!in.eof()) throw std::invalid_argument("is longer than " + std::to_string(bytes_max) + " bytes");
  text.resize(static_cast<std::size_t>(in.gcount()));
  constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";
  return text.substr(text.starts_with(byte_order_mark) ? byte_order_mark.size() : 0);
}

std::string read_secret_file(const std::filesystem::path& file) {
  constexpr std::size_t bytes_max = 4096;
  auto secret = read_edited_file(file, bytes_max);
  return secret.erase(secret.find_last_not_of("\r\n") + 1);
}

nlohmann::json parse_edited_json(std::string_view text) try {
  auto document = json_or_throw(text);
  const auto strictly = parse_json(text);
  if (strictly) return document;
  const auto& repeated = strictly.why().field;
  throw std::invalid_argument(repeated.empty() ? "is not valid: " + strictly.why().detail : "has the member '" + repeated + "' twice");
} catch (const nlohmann::json::exception& e) {
  const std::string_view why = e.what();  // "[json.exception.parse_error.101] parse error at line 3, column 5: …"
  throw std::invalid_argument("is not JSON: " + std::string(why.substr(why.find("] ") + 2)));
}

}  // namespace crema
