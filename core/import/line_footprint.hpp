// Predicts from the values of an import line whether a constraint makes its result depend on another line of the same command. Such lines
// must run in the order of the file. Only a rule knows where it puts a command's values, so the prediction goes by the names of fields. A
// wrong prediction never violates a constraint, because each line is checked under locks anyway. Pure and thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <unordered_set>
#include <vector>

#include <crema/declaration.hpp>

namespace crema {

struct line_footprint {
  /// The id or key of the line's aggregate, and the unique values that the line may take. Two lines must not share any of these.
  std::vector<std::string> claims;
  /// The aggregates of the same context to which the line may refer, in the form of a claim. Many lines may share these.
  std::vector<std::string> references;
};

/// `receiver` is the id or the key of the line's aggregate, or empty if the node assigns the id.
line_footprint footprint_of(const context_declaration& context, const value& command, const std::string& receiver);

/// The footprints of consecutive lines. They must outlive this object.
class earlier_lines {
 public:
  /// Adds the next line, and returns whether it is independent of all earlier lines.
  bool add(const line_footprint& next);

 private:
  std::unordered_set<std::string_view> claims_, references_;
};

}  // namespace crema
