// `crema cluster status`: who leads, who follows, and whom the asked node reaches.
#include <chrono>
#include <cmath>
#include <iomanip>
#include <nlohmann/json.hpp>
#include <sstream>
#include <thread>

#include "app/cli/remote.hpp"
#include "app/cli/terminal.hpp"
#include "behaviors/core/json.hpp"

namespace crema::cli {

namespace {

using nlohmann::json;

std::string link_of(const json& member, const std::string& asked) {
  if (text_at(member, "node") == asked) return "(asked)";
  const auto since = seconds(number_at(member, "linkSinceMs"));
  if (text_at(member, "link") == "UP") return "up for " + since;
  const auto why = text_at(member, "lastError");
  return "DOWN for " + since + (why.empty() ? "" : ": " + why);
}

// "0, 2"
std::string shards_at(const json& member, const char* name) {
  std::string text;
  if (const auto some = member.find(name); some != member.end() && some->is_array())
    for (const auto& shard : *some) text += (text.empty() ? "" : ", ") + dump_json(shard);
  return text;
}

std::string role_of(const json& member) {
  const auto leads = shards_at(member, "leads");
  return (leads.empty() ? text_at(member, "role") : "leads " + leads) + (member.value("drained", false) ? ", drained" : "");
}

std::string gib_of(std::uint64_t bytes) {
  std::ostringstream text;
  text << std::fixed << std::setprecision(1) << static_cast<double>(bytes) / (1U << 30U) << " GiB";
  return text.str();
}

// What the asked node has heard of each: nothing of one that is silent.
json row_of(const json& member, const std::string& asked) {
  json row{{"node", text_at(member, "node")},
           {"role", role_of(member)},
           {"address", text_at(member, "address")},
           {"link", link_of(member, asked)}};
  if (member.contains("replicas")) row["shards"] = shards_at(member, "replicas");
  const bool heard = member.contains("version");
  row["version"] = text_at(member, "version");
  row["up"] = heard ? seconds(number_at(member, "upMs")) : "";
  row["load"] = heard ? std::to_string(std::lround(100 * member.value("load", 0.0))) + " %" : "";
  row["disk free"] = heard ? gib_of(number_at(member, "diskFreeBytes")) : "";
  row["behind"] = member.contains("behind") ? std::to_string(number_at(member, "behind")) : "";
  return row;
}

}  // namespace

int show_cluster(const http_client& node, const screen& s) {
  const auto document = fetch(node, s, "/actuator/cluster");
  if (!document) return 1;
  if (s.json) {
    s.out << dump_json(*document, 2) << '\n';
    return 0;
  }
  if (const auto problems = document->find("problems"); problems != document->end() && problems->is_array())
    for (const auto& p : *problems)
      if (p.is_string()) s.out << one_line(p.get<std::string>(), 400) << '\n';
  const auto leader = text_at(*document, "leader");
  if (!leader.empty()) {
    s.out << "Cluster " << one_line(text_at(*document, "cluster"));
    if (!document->contains("shards")) s.out << ", led by " << one_line(leader) << " in term " << number_at(*document, "term");
    s.out << '\n';
  }
  json rows = json::array();
  if (const auto nodes = document->find("nodes"); nodes != document->end() && nodes->is_array())
    for (const auto& member : *nodes) rows.push_back(row_of(member, text_at(*document, "node")));
  std::vector<std::string> columns{"node", "role", "link", "behind", "load", "disk free", "version", "up", "address"};
  if (document->contains("shards")) columns.insert(columns.begin() + 2, "shards");
  print_table(s.out, rows, columns, "It knows of no node yet.");
  return 0;
}

int watch_cluster(const http_client& node, const screen& s) {
  for (;;) {
    std::ostringstream shown;
    try {
      show_cluster(node, {shown, s.err, s.json});
    } catch (const unreachable& e) { shown << e.what() << '\n'; }
    clear_terminal();
    s.out << shown.str() << std::endl;
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
}

}  // namespace crema::cli
