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

/// The value of a setting. The variant's types are in the order of the enumeration `kind`. A value of kind::choice is stored as a string.
using setting = std::variant<bool, std::int64_t, double, std::string, std::vector<std::string>>;

/// Whether the nodes of a cluster compare a setting with each other, and what a difference means. Every difference in a compared setting is
/// reported. A node that allows more access than another node is "more open", and is rejected (docs/how-to/run-a-cluster.md).
enum class agreement : std::uint8_t {
  /// The nodes do not compare the setting.
  none,
  /// The value should be the same on all nodes, but a difference is only reported.
  same,
  /// Changing the default restricts access, as http.managementToken does. A node that keeps the default while its peers change it is
  /// rejected.
  restricts,
  /// Changing the default allows more access, as faults.enabled does. A node that changes the default while its peers keep it is rejected.
  opens,
};

/// The description of one setting.
struct declaration {
  using predicate = std::function<bool(std::string_view)>;
  /// A standard environment variable, such as OTEL_SERVICE_NAME, that also provides the setting. `name` is the variable's name. The setting
  /// gets the variable's value with the suffix `more` appended.
  struct standard_variable {
    std::string name, more;
  };

  std::string name{};  ///< "payment.bulkhead.callTimeoutMs"
  kind type = kind::integer;
  setting default_value{};        ///< usually the initializer of a member (see binder.hpp)
  std::string meaning{};          ///< the description, including the effect of 0 or an empty value
  std::int64_t min = 0, max = 0;  ///< bounds of a number, of a string's length in bytes, or of a list's size
  std::string unit{};             ///< "ms", "bytes", "%", …; empty for a count, or if there is no unit
  std::vector<std::string> choices{};
  std::string form{};   ///< describes the format that `accepts` checks: "HOST:PORT"
  predicate accepts{};  ///< optional validator for a string or for each list item
  /// Whether the value is a secret. A secret is never printed, and `<name>File` can name a file that contains it.
  bool secret = false;
  bool constant = false;                ///< whether this is a constant that only tests may change (binder::constant)
  bool enables_authentication = false;  ///< whether any value other than the default enables authentication
  /// Whether the nodes compare the setting. For a secret or a file, they compare only whether it is set.
  agreement among_nodes = agreement::none;
  /// Whether the setting affects clients' access only on a node without authentication.
  bool applies_only_without_sign_in = false;
  bool essential = false;  ///< whether the setting is listed first, because most deployments need it
  /// Standard variables that also provide the setting. The first variable that is set applies, and the settings file overrides it.
  std::vector<standard_variable> also_from{};

  declaration with_standard_variables(std::vector<standard_variable> variables) && {
    also_from = std::move(variables);
    return std::move(*this);
  }
};

inline constexpr std::int64_t kib = 1024, mib = 1024 * kib, gib = 1024 * mib, tib = 1024 * gib;
inline constexpr std::int64_t second_ms = 1000, minute_ms = 60 * second_ms, hour_ms = 60 * minute_ms;

// These functions return a declaration with a type and its constraints. registry::add supplies the name, description and default.
declaration boolean();
declaration integer(std::int64_t min, std::int64_t max, std::string_view unit = {});
declaration decimal(std::int64_t min, std::int64_t max, std::string_view unit = {});
declaration text(std::string_view form = {}, declaration::predicate accepts = {});
declaration list(std::string_view form = {}, declaration::predicate accepts = {});
declaration secret();
declaration http_url();
/// Marks a setting that enables authentication (declaration::enables_authentication). The nodes of a cluster also compare the setting.
declaration authenticating(declaration d);
/// Marks a setting that the nodes of a cluster compare (declaration::among_nodes). Use it if the setting affects the response to a request,
/// which should not depend on the node that a client reaches.
declaration compared(declaration d, agreement how = agreement::same);
/// Marks a setting that the nodes of a cluster compare, and that affects clients' access only on a node without authentication.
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

/// An invalid setting or settings file. what() is a one-line message for the operator.
struct config_error : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// A value of a setting that was given on the command line.
struct flag {
  std::string name;  ///< the setting's name
  std::string value;
  std::string origin;  ///< the flag as the operator wrote it: "--listen", "--set"
};

/// The places from which load() reads values.
struct sources {
  std::filesystem::path file;                                    ///< the settings file; empty if there is none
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
  /// Returns the value of a text setting or of a choice.
  const std::string& get_text(std::string_view name) const& { return get_as<std::string>(name); }
  std::string get_text(std::string_view name) const&& { return get_text(name); }  // a reference would dangle
  const std::vector<std::string>& get_list(std::string_view name) const { return get_as<std::vector<std::string>>(name); }

  /// Returns where the value came from, such as "default", "config/cafeteria.json:12", "CREMA_HTTP__LISTEN" or "--listen".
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
    throw std::logic_error("a setting was read as a different type than it was declared with: " + std::string(name));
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
/// Returns the content of explain_text() as JSON: [{name, type, meaning, default, bounds, min, max, unit, choices, value, origin,
/// environment, secret, restart}].
nlohmann::json explain_json(const values& v);

}  // namespace crema::config
