// Loads settings from the file, the environment and flags. Declared in registry.hpp.
#include <unistd.h>
#include <stdexcept>

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <iterator>
#include <limits>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <crema/text.hpp>
#include "config/registry.hpp"
#include "core/base/text/program_name.hpp"
#include "core/base/text/text.hpp"
#include "core/encoding/edited_file.hpp"

namespace crema::config {

namespace {

constexpr std::size_t depth_max = 16;

struct file_line {
  std::string name;  // "payment.bulkhead.callTimeoutMs"
  setting value;
  std::size_t line = 0;
};

// The SAX parser reports no positions, so this iterator counts lines as they are consumed. When a key is reported, the parser has
// consumed the input exactly up to the key's closing quote.
struct counting_iterator {
  using iterator_category = std::input_iterator_tag;
  using value_type = char;
  using difference_type = std::ptrdiff_t;
  using pointer = const char*;
  using reference = const char&;

  const char* at;
  std::size_t* line;

  reference operator*() const { return *at; }
  counting_iterator& operator++() {
    if (*at++ == '\n') ++*line;
    return *this;
  }
  friend bool operator==(const counting_iterator&, const counting_iterator&) = default;
};

// Reads a settings file into a flat list of names, values and line numbers, without consulting the registry.
// Each callback returns false, with `error_` set, to stop the parser.
class flattener : public nlohmann::json_sax<nlohmann::json> {
 public:
  // Throws config_error if the file is unreadable, too large or invalid JSON, or contains null or a list of non-strings.
  std::vector<file_line> read(const std::filesystem::path& file) && try {
    const auto text = read_edited_file(file);
    const counting_iterator begin{text.data(), &line_}, end{text.data() + text.size(), &line_};
    if (nlohmann::json::sax_parse(begin, end, this, nlohmann::json::input_format_t::json, true, true)) return std::move(lines_);
    throw config_error(file.string() + ":" + std::to_string(key_line_) + ": " + (name().empty() ? "" : name() + " ") + error_);
  } catch (const std::invalid_argument& e) { throw config_error(file.string() + ": " + e.what()); }

  bool null() override { return stop("is null; leave it out to use the default"); }
  bool boolean(bool v) override { return put(v); }
  bool number_integer(number_integer_t v) override { return put(static_cast<std::int64_t>(v)); }
  bool number_unsigned(number_unsigned_t v) override {
    // The number is too large for any setting. It is stored as a double, so that it fails the integer check, whose message states the
    // bounds.
    if (v > static_cast<number_unsigned_t>(std::numeric_limits<std::int64_t>::max())) return put(static_cast<double>(v));
    return put(static_cast<std::int64_t>(v));
  }
  bool number_float(number_float_t v, const string_t&) override { return put(static_cast<double>(v)); }
  bool string(string_t& v) override {
    if (!list_) return put(v);
    list_->push_back(v);
    return true;
  }
  bool binary(binary_t&) override { return stop("is not text"); }

  bool start_object(std::size_t) override {
    if (list_) return stop("has an object in its list; a list may contain only strings");
    if (keys_.size() >= depth_max) return stop("is nested too deeply");
    keys_.emplace_back();
    named_.emplace_back();
    return true;
  }
  bool key(string_t& k) override {
    keys_.back() = k;
    key_line_ = line_;
    return named_.back().insert(k).second || stop("is set twice in this file");
  }
  bool end_object() override {
    keys_.pop_back();
    named_.pop_back();
    return true;
  }
  bool start_array(std::size_t) override {
    if (list_ || keys_.empty())
      return stop("has a list in its list, or is itself a list; the file must be a JSON object, and a list may contain only strings");
    list_.emplace();
    return true;
  }
  bool end_array() override { return put(*std::exchange(list_, std::nullopt)); }
  bool parse_error(std::size_t, const std::string&, const nlohmann::detail::exception& e) override {
    std::string why = e.what();  // "[json.exception.parse_error.101] parse error at line 3, column 5: …"
    if (const auto end = why.find("] "); end != std::string::npos) why.erase(0, end + 2);
    key_line_ = line_;
    keys_.clear();
    return stop("is not JSON: " + why);
  }

 private:
  std::string name() const {
    std::string out;
    for (const auto& k : keys_) out += (&k == keys_.data() ? "" : ".") + k;
    return out;
  }
  bool put(setting v) {
    if (list_) return stop("must contain only strings");
    if (keys_.empty()) return stop("is not an object; the settings file must contain one JSON object");
    lines_.push_back({name(), std::move(v), key_line_});
    return true;
  }
  bool stop(std::string why) {
    error_ = std::move(why);
    return false;
  }

  std::size_t line_ = 1, key_line_ = 1;
  std::vector<std::string> keys_;
  std::vector<std::set<std::string>> named_;  // the keys seen in each open object
  std::optional<std::vector<std::string>> list_;
  std::vector<file_line> lines_;
  std::string error_;
};

constexpr std::string_view environment_prefix = "CREMA_";
constexpr std::string_view timeout_factor_variable = "CREMA_TIMEOUT_FACTOR";
constexpr std::string_view file_suffix = "File";
constexpr std::size_t shown_bytes_max = 80;

// Truncates operator input and replaces control characters, for a one-line error message.
std::string shown(std::string_view s) {
  std::string out;
  for (const char c : s.substr(0, shown_bytes_max)) out += static_cast<unsigned char>(c) < 0x20 || c == 0x7F ? '?' : c;
  if (s.size() > shown_bytes_max) out += "…";
  return out;
}

std::vector<std::string> split(std::string_view s) {
  std::vector<std::string> items;
  while (!s.empty()) {
    const auto comma = std::min(s.find(','), s.size());
    auto item = s.substr(0, comma);
    while (item.starts_with(' ')) item.remove_prefix(1);
    while (item.ends_with(' ')) item.remove_suffix(1);
    if (!item.empty()) items.emplace_back(item);
    s.remove_prefix(std::min(comma + 1, s.size()));
  }
  return items;
}

// Parses the value of an environment variable or flag. Returns nullopt if it has the wrong type.
std::optional<setting> from_text(const declaration& d, std::string_view s) {
  switch (d.type) {
    case kind::boolean: return s == "true" || s == "false" ? std::optional<setting>(s == "true") : std::nullopt;
    case kind::integer: return number_from<std::int64_t>(s);
    case kind::decimal: return number_from<double>(s);
    case kind::list: return split(s);
    case kind::text:
    case kind::choice: break;
  }
  return std::string(s);
}

// Checks the type of a value from the file. The only conversion is from integer to decimal.
std::optional<setting> from_file(const declaration& d, const setting& v) {
  if (d.type == kind::decimal)
    if (const auto* n = std::get_if<std::int64_t>(&v)) return static_cast<double>(*n);
  if (v.index() != d.default_value.index()) return std::nullopt;
  return v;
}

}  // namespace

// Applies each source in turn on top of the defaults.
class loader {
 public:
  loader(const registry& declared, bool may_vary_constants) : may_vary_constants_(may_vary_constants) {
    result_.registry_ = std::make_shared<const registry>(declared);
    for (const auto& d : declared.all()) result_.entries_[d.name] = {d.default_value, "default"};
  }

  // Standard variables such as OTEL_SERVICE_NAME override only the defaults.
  void apply_standard_variables(const std::vector<std::pair<std::string, std::string>>& environment) {
    for (const auto& d : result_.declared().all()) {
      for (auto variable = d.also_from.rbegin(); variable != d.also_from.rend(); ++variable) {
        const auto matches = [&](const auto& v) { return v.first == variable->name && !v.second.empty(); };
        const auto at = std::find_if(environment.begin(), environment.end(), matches);
        if (at == environment.end()) continue;
        auto value = at->second;
        if (!variable->more.empty())
          while (value.ends_with('/')) value.pop_back();
        apply_text(d.name, value + variable->more, variable->name);
      }
    }
  }

  void apply_file(const std::filesystem::path& file) {
    std::set<std::string, std::less<>> seen;
    for (const auto& line : flattener().read(file)) {
      const auto origin = file.string() + ":" + std::to_string(line.line);
      const auto [d, is_path] = declared(line.name, origin);
      if (!seen.insert(d->name).second) throw config_error(origin + ": " + shown(line.name) + " is set twice in this file");
      const auto* path = std::get_if<std::string>(&line.value);
      if (is_path && path != nullptr)
        apply_secret_file(*d, *path, origin);
      else
        put(*d, from_file(*d, line.value), value_text(line.value), origin);
    }
  }

  void apply_environment(const std::vector<std::pair<std::string, std::string>>& environment) {
    std::map<std::string, std::string, std::less<>> names;
    for (const auto& d : result_.declared().all()) {
      names[environment_name(d.name)] = d.name;
      if (d.secret) names[environment_name(d.name + std::string(file_suffix))] = d.name + std::string(file_suffix);
    }
    for (const auto& [name, value] : environment) {
      if (!name.starts_with(environment_prefix)) continue;
      if (const auto known = names.find(name); known != names.end())
        apply_text(known->second, value, name);
      else
        reject_variable(name);
    }
  }

  void apply_text(std::string_view name, const std::string& value, const std::string& origin) {
    const auto [d, is_path] = declared(name, origin);
    if (is_path)
      apply_secret_file(*d, value, origin);
    else
      put(*d, from_text(*d, value), value, origin);
  }

  // Multiplies the default timeouts by CREMA_TIMEOUT_FACTOR, for tests on a busy machine (config/README.md). A timeout that was set
  // explicitly is not multiplied, because the test relies on that value.
  void stretch_default_timeouts(const std::vector<std::pair<std::string, std::string>>& environment) {
    const auto given = std::ranges::find(environment, timeout_factor_variable, &std::pair<std::string, std::string>::first);
    if (given == environment.end() || !may_vary_constants_) return;
    const auto factor = number_from<std::int64_t>(given->second).value_or(0);
    if (factor < 1 || factor > 1000) throw config_error(given->first + " must be a number from 1 to 1000");
    for (const auto& d : result_.declared().all())
      if (factor > 1 && d.name.ends_with("TimeoutMs") && result_.get(d.name) == d.default_value)
        result_.entries_[d.name] = {std::min(std::get<std::int64_t>(d.default_value) * factor, d.max), given->first};
  }

  values finish() && {
    for (const auto& validate : result_.declared().checks())
      if (const auto fault = validate(result_)) throw config_error(result_.origin(fault->substr(0, fault->find(' '))) + ": " + *fault);
    return std::move(result_);
  }

 private:
  // Returns the declaration of the named setting, and whether the name is the `<name>File` variant of a secret. Throws config_error if
  // there is no such setting.
  std::pair<const declaration*, bool> declared(std::string_view name, const std::string& origin) const {
    const auto& all = result_.declared();
    if (const auto* d = all.find(name)) return {d, false};
    if (name.ends_with(file_suffix))
      if (const auto* d = all.find(name.substr(0, name.size() - file_suffix.size())); d != nullptr && d->secret) return {d, true};
    const auto near = all.nearest(name);
    throw config_error(origin + ": " + shown(name) + " is not a setting; " +
                       (near.empty() ? with_program_name("see crema config explain") : "the nearest is " + std::string(near)));
  }

  void apply_secret_file(const declaration& d, const std::string& path, const std::string& origin) {
    std::string secret;
    try {
      secret = read_secret_file(path);
    } catch (const std::invalid_argument& e) {
      throw config_error(origin + ": " + d.name + std::string(file_suffix) + " names " + shown(path) + ", which " + e.what());
    }
    put(d, setting(std::move(secret)), {}, origin + " → " + shown(path));
  }

  // Returns what is wrong with a secret, if anything. An empty secret would disable the protection, and a secret with whitespace could not
  // be sent in a header. A secret that has a form of its own, such as a list, may have spaces.
  static std::optional<std::string> secret_error(const declaration& d, const setting& value) {
    const auto* text = std::get_if<std::string>(&value);
    if (text == nullptr || text->empty()) return "is empty; give the secret, or leave the setting out";
    const auto cannot_be_sent = [&](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7F || (c == ' ' && d.form.empty()); };
    if (std::any_of(text->begin(), text->end(), cannot_be_sent)) return "contains whitespace or a control character; remove it";
    return std::nullopt;
  }

  void put(const declaration& d, std::optional<setting> value, std::string_view written, const std::string& origin) {
    if (d.constant && !may_vary_constants_)
      throw config_error(origin + ": " + d.name + " is a constant (" + value_text(d.default_value) + "), not a setting; remove it");
    auto fault = value && in_bounds(d, *value) ? std::nullopt : std::optional("must be " + bounds_text(d));
    if (!fault && d.secret) fault = secret_error(d, *value);
    if (fault) throw config_error(origin + ": " + d.name + " is " + (d.secret ? "set" : "\"" + shown(written) + "\"") + ", but " + *fault);
    result_.entries_.insert_or_assign(d.name, values::entry{std::move(*value), origin});
  }

  // Throws config_error for a CREMA_ variable that names no setting. A variable without `__`, such as CREMA_URL, may have another purpose,
  // so it is rejected only if it looks like a misspelled setting.
  void reject_variable(const std::string& name) const {
    std::string dotted;
    for (std::string_view rest = std::string_view(name).substr(environment_prefix.size()); !rest.empty(); rest.remove_prefix(1)) {
      if (rest.starts_with("__")) {
        dotted += '.';
        rest.remove_prefix(1);
      } else if (rest.front() != '_') {
        dotted += rest.front();
      }
    }
    const bool meant = name.find("__") != std::string::npos;
    const auto near = result_.declared().nearest(dotted);
    // Compare the names without their underscores, to recognize CREMA_HTTP_LISTEN as a misspelling of CREMA_HTTP__LISTEN.
    auto squeezed = environment_name(near), written = name;
    std::erase(squeezed, '_');
    std::erase(written, '_');
    if (!meant && (near.empty() || written != squeezed)) return;
    throw config_error(shown(name) + " is not a setting; " +
                       (near.empty() ? with_program_name("see crema config explain") : "the nearest is " + environment_name(near)));
  }

  bool may_vary_constants_;
  values result_;
};

std::vector<std::pair<std::string, std::string>> process_environment() {
  std::vector<std::pair<std::string, std::string>> all;
  for (char** at = environ; at != nullptr && *at != nullptr; ++at) {
    const std::string_view variable = *at;
    const auto equals = std::min(variable.find('='), variable.size());
    all.emplace_back(variable.substr(0, equals), variable.substr(std::min(equals + 1, variable.size())));
  }
  std::sort(all.begin(), all.end());  // makes the first reported error deterministic
  return all;
}

const values::entry& values::at(std::string_view name) const {
  const auto found = entries_.find(name);
  if (found == entries_.end()) throw std::logic_error("no such setting is declared: " + std::string(name));
  return found->second;
}

values load(const registry& declared, const sources& from) {
  const auto allows = [](const auto& variable) { return variable.first == vary_constants_variable && variable.second == "yes"; };
  loader l(declared, std::ranges::any_of(from.environment, allows));
  l.apply_standard_variables(from.environment);
  if (!from.file.empty()) l.apply_file(from.file);
  l.apply_environment(from.environment);
  for (const auto& f : from.flags) l.apply_text(f.name, f.value, f.origin);
  l.stretch_default_timeouts(from.environment);
  return std::move(l).finish();
}

}  // namespace crema::config
