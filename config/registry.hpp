// The registry of a node's settings. Each has a dotted name, description, type, default, bounds and unit.
//
// Start with settings.cpp, which declares them. `load` resolves their values, `settings_of` (settings.hpp) copies the values into each
// component's struct, and `explain_text` prints them. Immutable after startup, so any thread may read it.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <crema/declaration.hpp>
#include <crema/text.hpp>

namespace crema::config {

class values;

enum class kind : std::uint8_t { boolean, integer, decimal, text, list, choice };

/// The alternatives are in the order of `kind`. A choice is stored as a string.
using setting = std::variant<bool, std::int64_t, double, std::string, std::vector<std::string>>;

/// Whether the nodes of a cluster compare a setting. Any difference is reported.
enum class agreement : std::uint8_t {
  none,
  same,
  restricts,  ///< a node that has the default is more open than one that has not, and is refused
  opens,      ///< the other way round
};

struct declaration {
  using predicate = std::function<bool(std::string_view)>;
  /// A standard environment variable for the same setting. `more` is appended to its value.
  struct standard_variable {
    std::string name, more;
  };

  std::string name{};  ///< "payment.bulkhead.callTimeoutMs"
  kind type = kind::integer;
  setting default_value{};        ///< usually a member's initializer (see binder in settings.hpp)
  std::string meaning{};          ///< the description, including the effect of 0 or an empty value
  std::int64_t min = 0, max = 0;  ///< bounds of a number, of a string's length in bytes, or of a list's size
  std::string unit{};             ///< "ms", "bytes", "%", …; empty: a count or none
  std::vector<std::string> choices{};
  std::string form{};                          ///< describes the format that `accepts` checks: "HOST:PORT"
  predicate accepts{};                         ///< optional validator for a string or for each list item
  bool secret = false;                         ///< never printed; `<name>File` names a file that holds it
  bool constant = false;                       ///< no setting: see binder::constant
  bool enables_authentication = false;         ///< if it differs from its default
  agreement among_nodes = agreement::none;     ///< of a secret or a file, only whether it is set
  bool yields_to_sign_in = false;              ///< it restricts or opens only a node without authentication
  bool essential = false;                      ///< listed first: most deployments need it
  std::vector<standard_variable> also_from{};  ///< the first one that is set applies; the file overrides it

  declaration also_by(std::vector<standard_variable> variables) && {
    also_from = std::move(variables);
    return std::move(*this);
  }
};

inline constexpr std::int64_t kib = 1024, mib = 1024 * kib, gib = 1024 * mib, tib = 1024 * gib;
inline constexpr std::int64_t second_ms = 1000, minute_ms = 60 * second_ms, hour_ms = 60 * minute_ms;

// Value constraints. registry::add supplies the name, description and default.
declaration boolean();
declaration integer(std::int64_t min, std::int64_t max, std::string_view unit = {});
declaration decimal(std::int64_t min, std::int64_t max, std::string_view unit = {});
declaration text(std::string_view form = {}, declaration::predicate accepts = {});
declaration list(std::string_view form = {}, declaration::predicate accepts = {});
declaration secret();
declaration http_url();
/// Sets declaration::enables_authentication. Nodes compare it.
declaration authenticating(declaration d);
/// Sets declaration::among_nodes, for a setting that decides an answer.
declaration compared(declaration d, agreement how = agreement::same);
/// The same, and sets declaration::yields_to_sign_in.
declaration compared_without_sign_in(declaration d, agreement how);
declaration choice_of(std::vector<std::string> choices);

/// Validates a combination of settings. An error message must start with the name of the setting to change.
using check = std::function<std::optional<std::string>(const values&)>;

class registry {
 public:
  /// Throws std::logic_error if the name is a duplicate or the default is out of bounds.
  void add(const std::string& name, declaration d, std::string_view meaning, setting by_default);
  /// Moves these settings to the front, in this order. Throws std::logic_error for an unknown name.
  void mark_essential(const std::vector<std::string>& names);
  void require(check c) { checks_.push_back(std::move(c)); }
  /// Requires the integer `lower` to be at most the integer `upper`.
  void require_ordered(const std::string& lower, const std::string& upper);

  const declaration* find(std::string_view name) const noexcept;
  /// Returns the declared name most similar to `name`, or an empty string if none is close.
  std::string_view nearest(std::string_view name) const;

  const std::vector<declaration>& all() const& noexcept { return all_; }
  const std::vector<declaration>& all() && = delete;  // `for (… : runtime_settings().all())` would dangle
  const std::vector<check>& checks() const noexcept { return checks_; }

 private:
  std::vector<declaration> all_;  // essential settings first, then in declaration order
  std::vector<check> checks_;
};

/// Declares the settings that all systems share. This function and add_system are defined in settings.cpp.
registry runtime_settings();
/// Adds the system's own settings and those of its contexts (bulkhead, delay). The system prefix, such as "hotel.", is prepended to
/// context names if several systems share a registry.
void add_system(registry& to, const system_declaration& system, const std::string& system_prefix = {});

/// "payment.bulkhead.callTimeoutMs" → "CREMA_PAYMENT__BULKHEAD__CALL_TIMEOUT_MS".
std::string environment_name(std::string_view setting_name);

/// Describes the valid values: "1 … 60000 ms", "true or false", "one of log, webhook".
std::string bounds_text(const declaration& d);
/// Formats a value in the syntax of `--set`.
std::string value_text(const setting& v);
/// Whether the declaration allows `v`, which must be of the declared type.
bool in_bounds(const declaration& d, const setting& v);

/// what() is one line for the operator.
struct config_error : std::runtime_error {
  using std::runtime_error::runtime_error;
};

struct flag {
  std::string name;  ///< the setting's name
  std::string value;
  std::string origin;  ///< as it was written: "--listen", "--set"
};

struct sources {
  std::filesystem::path file;                                    ///< empty: none
  std::vector<std::pair<std::string, std::string>> environment;  ///< names and values; unrelated variables are ignored
  std::vector<flag> flags;                                       ///< later flags override earlier ones
};

/// Constants can be changed only if this environment variable is "yes". Tests, drills and benchmarks set it.
inline constexpr std::string_view vary_constants_variable = "CREMA_VARY_CONSTANTS";

/// Returns the environment variables of this process.
std::vector<std::pair<std::string, std::string>> process_environment();

/// Every setting's value and where it came from. Immutable: any thread may read it.
/// The getters throw std::logic_error for an undeclared name or the wrong type.
class values {
 public:
  bool get_bool(std::string_view name) const { return get_as<bool>(name); }
  std::int64_t get_int(std::string_view name) const { return get_as<std::int64_t>(name); }
  const std::string& get_text(std::string_view name) const& { return get_as<std::string>(name); }  ///< also for a choice
  std::string get_text(std::string_view name) const&& { return get_text(name); }                   // a reference would dangle
  const std::vector<std::string>& get_list(std::string_view name) const { return get_as<std::vector<std::string>>(name); }

  /// "default", "config/cafeteria.json:12", "CREMA_HTTP__LISTEN", "--listen".
  const std::string& origin(std::string_view name) const { return at(name).origin; }
  const setting& get(std::string_view name) const { return at(name).value; }
  const registry& declared() const noexcept { return *registry_; }

 private:
  friend class loader;
  struct entry {
    setting value;
    std::string origin;
  };
  const entry& at(std::string_view name) const;
  template <class T>
  const T& get_as(std::string_view name) const {
    if (const auto* v = std::get_if<T>(&get(name))) return *v;
    throw std::logic_error("the setting has a different type: " + std::string(name));
  }

  std::shared_ptr<const registry> registry_;
  std::map<std::string, entry, std::less<>> entries_;
};

/// Resolves every setting with the precedence default < file < environment < flags. An unknown name or invalid value throws a
/// config_error that names the setting and its source.
///
/// The file is JSON with // and /* */ comments. Sections may be nested objects or dotted names. See environment_name for variable names.
/// A secret `x` may be given as `xFile`, the path of a file that contains it. Trailing newlines are removed.
values load(const registry& declared, const sources& from);

/// The output of `crema config explain`: every setting with its description, bounds, default, current value and source.
/// Settings are grouped by section, with the essential ones first. Secrets are masked. A constant is listed only if it was changed.
std::string explain_text(const values& v);
/// The same as JSON: [{name, type, meaning, default, bounds, min, max, unit, choices, value, origin, environment, secret, restart}].
nlohmann::json explain_json(const values& v);

}  // namespace crema::config
