#include "app/drill/supervision.hpp"

#include <algorithm>
#include <stdexcept>

namespace crema::drill {

namespace {

const json& children_of(const json& actor) {
  static const json none = json::array();
  return actor.contains("children") ? actor["children"] : none;
}

const json* parent_of(const std::string& name, const json& top) {
  for (const auto& child : children_of(top)) {
    if (child.at("name") == name) return &top;
    if (const auto* const parent = parent_of(name, child)) return parent;
  }
  return nullptr;
}

bool all_running(const json& actor) { return actor.at("state") == "running" && std::ranges::all_of(children_of(actor), all_running); }

std::string lines_below(const json& actor, const std::string& context, const std::string& indent) {
  std::string text;
  for (const auto& child : children_of(actor))
    text.append("\n")
        .append(indent)
        .append(context)
        .append("/")
        .append(child.at("name").get<std::string>())
        .append(lines_below(child, context, indent + "  "));
  return text;
}

}  // namespace

std::vector<supervisor_decision> supervisor_decisions(const deployment& nodes) {
  std::vector<supervisor_decision> all;
  for (const auto& line : nodes.log_of(0)) {
    if (!line.contains("child")) continue;
    all.push_back({line["child"], std::nullopt});
    if (line.contains("wait_ms")) all.back().backoff_ms = line["wait_ms"].get<std::string>();
  }
  return all;
}

const json& supervision_tree::context_named(const std::string& name) const {
  for (const auto& child : children_of(root_))
    if (child.at("name") == name) return child;
  throw std::runtime_error("the node reports no supervisor of " + name);
}

std::string supervision_tree::supervisor_of(const std::string& child) const {
  const auto slash = child.find('/');
  if (slash == std::string::npos) return "root";
  const auto& context = context_named(child.substr(0, slash));
  const auto* const parent = parent_of(child.substr(slash + 1), context);
  if (parent == nullptr) throw std::runtime_error("the node reports no actor " + child);
  return child.substr(0, slash + 1) + (parent == &context ? "supervisor" : parent->at("name").get<std::string>());
}

bool supervision_tree::is_running(const std::string& context) const { return all_running(context_named(context)); }

std::string supervision_tree::text_of(const std::string& context) const {
  return "  root\n    " + context + "/supervisor" + lines_below(context_named(context), context, "      ");
}

}  // namespace crema::drill
