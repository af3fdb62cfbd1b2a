#include "http/feed/topics.hpp"

#include <algorithm>
#include <cctype>
#include <stdexcept>

namespace crema::feed {

namespace {

// Kafka's rule.
bool is_topic_name(std::string_view name) {
  const auto is_allowed = [](unsigned char c) { return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-'; };
  return !name.empty() && name.size() <= 249 && std::all_of(name.begin(), name.end(), is_allowed);
}

}  // namespace

topic_list::topic_list(const std::vector<of_system>& systems, const std::vector<std::string>& aliases) {
  for (std::size_t i = 0; i < systems.size(); ++i) {
    const auto& s = *systems[i].declared;
    all_.push_back({s.name, s.name, i, &s, std::nullopt, systems[i].shards});
    for (const auto& c : s.contexts)
      if (const auto name = s.name + "." + c.name; c.state != nullptr) all_.push_back({name, name, i, &s, c.index, systems[i].shards});
  }
  for (const auto& alias : aliases) add_alias(alias);
}

void topic_list::add_alias(const std::string& alias) {
  const auto wrong = [&](const std::string& why) { return std::invalid_argument("kafka.aliases has '" + alias + "': " + why); };
  const auto equals = alias.find('='), slash = alias.find('/');
  const auto name = alias.substr(0, equals);
  if (equals == std::string::npos || !is_topic_name(name))
    throw wrong("write NAME=TOPIC, with a name of up to 249 letters, digits, '.', '_' and '-'");
  if (find(name) != nullptr) throw wrong("there is a topic of this name already; choose another one");
  const auto* const meant = find(alias.substr(equals + 1, slash - equals - 1));
  if (meant == nullptr || meant->key != meant->name) {
    std::string names;
    for (const auto& t : all_)
      if (t.key == t.name) names.append(names.empty() ? "" : ", ").append(t.name);
    throw wrong("there is no such topic; choose one of " + names);
  }
  auto made = *meant;
  if (slash != std::string::npos) {
    for (made.parts = buckets; made.parts > 0 && std::to_string(made.parts) != alias.substr(slash + 1);) made.parts /= 2;
    if (made.parts == 0) throw wrong("the number of partitions must be 1, 2, 4, 8 or 16");
  }
  made.key = name + "=" + made.name + "/" + std::to_string(made.parts);
  made.name = name;
  all_.push_back(std::move(made));
}

const topic* topic_list::find(std::string_view name) const noexcept {
  const auto at = std::find_if(all_.begin(), all_.end(), [&](const topic& t) { return t.name == name; });
  return at == all_.end() ? nullptr : &*at;
}

}  // namespace crema::feed
