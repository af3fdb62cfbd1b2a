#include "app/cli/remote.hpp"

#include <algorithm>
#include <limits>
#include <nlohmann/json.hpp>
#include <ostream>
#include <sstream>
#include <thread>
#include <utility>

#include "app/cli/cli.hpp"
#include "app/cli/terminal.hpp"
#include "core/base/text/program_name.hpp"
#include "core/base/text/text.hpp"
#include "core/encoding/json.hpp"

#include <crema/bounded_duration.hpp>
#include <crema/external/url.hpp>

namespace crema::cli {

namespace {

using nlohmann::json;

constexpr std::size_t body_bytes_max = 256U << 20U;  // the limit for a response that is held in memory as a whole
constexpr std::size_t event_bytes_max = 4U << 20U;

std::string events_target(const event_options& o) {
  std::string query;
  const auto add = [&](const char* name, const std::string& v) {
    query += (query.empty() ? "?" : "&") + std::string(name) + '=' + percent_encoded(v);
  };
  if (!o.from.empty()) add("from", o.from);
  if (o.follow) add("follow", "true");
  if (!o.type.empty()) add("type", o.type);
  if (!o.context.empty()) add("context", o.context);
  if (o.id) add("id", std::to_string(*o.id));
  return "/events" + query;
}

// "2021-01-19T13:01:59.000Z" or "20210119130159" → "2021-01-19 13:01:59"
std::string readable_time(const std::string& sent) {
  timestamp at;
  auto compact = parse_iso_text(sent, at) ? to_compact_text(at) : sent;
  if (compact.size() != 14) return compact;
  return compact.substr(0, 4) + '-' + compact.substr(4, 2) + '-' + compact.substr(6, 2) + ' ' + compact.substr(8, 2) + ':' +
         compact.substr(10, 2) + ':' + compact.substr(12, 2);
}

bool is_header(std::string_view name, std::string_view wanted) {
  return std::ranges::equal(name, wanted, [](char a, char b) { return (a | 0x20) == (b | 0x20); });
}

// Receives NDJSON in chunks, and prints one event per line. Remembers the timeline and the offset that it has reached, so that an
// interrupted stream can be continued.
class event_printer {
 public:
  event_printer(const remote& node, std::ostream& notices) : node_(node), notices_(notices) {}

  void consume(std::string_view piece) {
    pending_ += piece;
    std::size_t begin = 0;
    for (auto end = pending_.find('\n'); end != std::string::npos; end = pending_.find('\n', begin)) {
      line(std::string_view(pending_).substr(begin, end - begin));
      begin = end + 1;
    }
    pending_.erase(0, begin);
    if (pending_.size() > event_bytes_max)
      throw unreachable("The node sent an event that is too long for this command to print (over 4 MiB)");
    node_.out.flush();
  }

  void header(std::string_view name, std::string_view value) {
    if (is_header(name, "crema-timeline")) timeline_ = one_line(std::string(value));
    if (is_header(name, "crema-from")) position_ = one_line(std::string(value));
    if (!is_header(name, "crema-pending-shards")) return;
    lacks_transactions_ = true;
    notices_ << "The events of some transactions may be left out until these shards answer: " << one_line(std::string(value)) << std::endl;
  }

  /// Returns the hint ". Continue with --from …", or an empty string if no position is known yet.
  std::string how_to_continue() const { return position_.empty() ? "" : ". Continue with --from " + position_; }
  bool is_incomplete() const noexcept { return is_incomplete_ || lacks_transactions_; }

 private:
  void line(std::string_view text) {
    auto event = json_or_discarded(text);
    if (!event.is_object()) return;  // a blank line is a heartbeat
    if (!event.contains("eventType") && event.contains("missingShards")) {
      is_incomplete_ = !event["missingShards"].empty();
      node_.out.flush();
      notices_ << text_at(event, "detail", long_text)
               << (is_incomplete_ ? " Events of unavailable shards are left out until the shards return." : "") << std::endl;
      return;
    }
    const auto at = event.find("offset");
    const bool has_offset = at != event.end() && at->is_number_unsigned();
    if (event.contains("_next"))
      position_ = text_at(event, "_next", event_bytes_max);
    else if (has_offset)
      position_ = (timeline_.empty() ? "" : timeline_ + "-") + std::to_string(at->get<std::uint64_t>() + 1);
    if (node_.prints_json) {
      node_.out << text << '\n';
      return;
    }
    const auto offset = has_offset ? dump_json(*at) : std::string("?");
    node_.out << offset << "  " << readable_time(text_at(event, "timestamp", long_text)) << "  " << text_at(event, "context", long_text)
              << "  " << text_at(event, "eventType", long_text);
    for (const auto* shown : {"offset", "timestamp", "context", "eventType", "traceId", "_next"}) event.erase(shown);
    for (const auto& [name, value] : event.items())
      node_.out << "  " << one_line(name) << '=' << one_line(value.is_string() ? value.get<std::string>() : dump_json(value), 200);
    node_.out << '\n';
  }

  const remote& node_;
  std::ostream& notices_;
  std::string pending_, timeline_, position_;
  bool is_incomplete_ = false, lacks_transactions_ = false;
};

// Parses a range such as "400-620", or a single value such as "400".
std::pair<std::int64_t, std::int64_t> range_ms(std::string_view text) {
  const auto dash = text.find('-');
  const auto low = number_from<std::int64_t>(text.substr(0, dash));
  const auto high = dash == std::string_view::npos ? low : number_from<std::int64_t>(text.substr(dash + 1));
  if (!low || !high) throw usage_error("--delay " + std::string(text) + ": must be milliseconds, such as 400-620 or 500");
  return {*low, *high};
}

json fault_fields(const fault_options& o) {
  json fields{{"target", o.target}, {"kind", o.kind}};
  if (o.rate) fields["rate"] = *o.rate;
  if (o.count) fields["count"] = *o.count;
  if (o.seed) fields["seed"] = *o.seed;
  if (!o.lasts.empty()) fields["durationMs"] = duration_ms("--for", o.lasts);
  if (!o.by.empty()) fields["byMs"] = duration_ms("--by", o.by);
  if (!o.delay.empty()) std::tie(fields["delayMinMs"], fields["delayMaxMs"]) = range_ms(o.delay);
  if (!o.note.empty()) fields["note"] = o.note;
  return fields;
}

json pending_stop(const std::string& reason) { return {{"state", "pending"}, {"reasons", json::array({reason})}}; }

json stop_of(const json& cluster, const std::string& name) {
  for (const auto& member : array_at(cluster, "nodes"))
    if (member_at(member, "node") == name && member.contains("stop")) return member["stop"];
  return pending_stop(name + " is not drained yet.");
}

std::string reasons_of(const json& state, const char* key = "reasons") {
  std::string lines;
  for (const auto& reason : array_at(state, key))
    if (reason.is_string()) lines += "\n  " + one_line(reason.get<std::string>(), long_text);
  return lines;
}

// Prints the events of the resources that an erasure would change. An operator's token may not read data, so with such a token only the
// paths are printed.
int print_erasure_preview(const remote& node, const json& paths, std::ostream& progress) {
  auto copy = json::array();
  bool may_read = true;
  for (const auto& path : paths) {
    auto& resource = copy.emplace_back(json{{"resource", path}});
    if (!may_read) continue;
    const auto answer = node.send(node.request("GET", path.get<std::string>() + "/events"));
    may_read = answer.status != 401 && answer.status != 403 && answer.status != 404;
    if (!may_read) continue;
    if (answer.status >= 300) node.fail(answer);
    std::istringstream lines(answer.body);
    for (std::string line; std::getline(lines, line);)
      if (!line.empty()) resource["events"].push_back(json_or_discarded(line));
  }
  node.out << copy.dump(2) << '\n';
  progress << "Nothing was erased. Resources that would lose the person's data: " << paths.size()
           << (may_read ? ".\n" : ". With a manager's token, their events are printed too.\n");
  return ok;
}

// Fetches the current state of the erasure. Returns `erasure` unchanged if the node cannot report it, for example during an election.
json refreshed_erasure(const remote& node, const json& erasure) {
  const auto a = node.send(node.request("GET", "/actuator/erasures"));
  if (a.status >= 300 && a.status < 500) node.fail(a);
  const auto report = json_or_discarded(a.body);
  for (const auto& listed : array_at(report, "erasures"))
    if (member_at(listed, "id") == member_at(erasure, "id")) return listed;
  return erasure;
}

}  // namespace

remote::remote(std::string url, std::string token, std::ostream& to, bool as_json) try
    : out(to), prints_json(as_json), url_(std::move(url)), token_(std::move(token)) {
  while (url_.ends_with('/')) url_.pop_back();
  outbound::check_url(url_, url_);
  if (url_.starts_with("https://")) trusted_ = outbound::read_trust("SSL_CERT_FILE", "");
} catch (const std::invalid_argument& e) { throw usage_error(std::string("--url: ") + e.what()); }

outbound::request remote::request(const char* method, const std::string& target, std::string body, std::chrono::seconds time_limit) const {
  outbound::request r{.method = method, .url = url_ + target, .headers = {"Accept: application/json"}, .body = std::move(body)};
  if (!token_.empty()) r.secret_headers = {"Authorization: Bearer " + token_};
  r.trusted = trusted_;
  r.time_limit = time_limit;
  r.body_bytes_max = std::numeric_limits<std::size_t>::max();
  r.bypasses_proxies = outbound::is_loopback(url_);  // a proxy cannot reach the loopback address of this machine
  return r;
}

outbound::response remote::send(outbound::request r, const std::function<void(std::string_view)>& on_chunk, repeating again) const {
  std::string body;
  unsigned status_of_body = 0;  // a redirect may have a body too, which must be discarded
  const bool is_unsafe_to_repeat = r.method != "GET" && again != repeating::is_safe;
  missing_shards_.clear();
  if (!r.on_header)
    r.on_header = [this](std::string_view name, std::string_view value) {
      if (is_header(name, "crema-missing-shards")) missing_shards_ = one_line(std::string(value));
    };
  auto a = outbound::send_and_wait(std::move(r), [&](unsigned status, std::string_view piece) {
    if (std::exchange(status_of_body, status) != status) body.clear();
    if (status < 300 && on_chunk) return on_chunk(piece);
    if (status < 300 && body.size() + piece.size() > body_bytes_max)
      throw unreachable("The response from " + url_ + " is too long: the limit is " + std::to_string(body_bytes_max) + " bytes");
    body += piece.substr(0, body_bytes_max - body.size());
  });
  if (!a.connected && a.status == 0)
    throw unreachable(with_program_name("No crema node responds at ") + url_ + " (" + a.failure_reason +
                      with_program_name("). Start one with: crema serve"));
  if (!a.failure_reason.empty())
    throw unreachable(
        "The connection to " + url_ + " closed before the response was complete (" + a.failure_reason + ")" +
        (is_unsafe_to_repeat && a.sent ? ". The command may have been executed: check its effect before you repeat it." : ""));
  if (a.status == status_of_body) a.body = std::move(body);
  return a;
}

void remote::fail(const outbound::response& a, const std::string& credential) const {
  const auto problem = json_or_discarded(a.body);
  auto why = text_at(problem, "detail", long_text);
  if (why.empty()) why = text_at(problem, "title", long_text);
  std::string hint;
  if (a.status == 401) hint = "\nGive " + credential + " with --token or CREMA_TOKEN.";
  if (text_at(problem, "field", long_text) == "shard") hint = "\nGive it with --shard.";
  throw command_failed(url_ + " answered " + std::to_string(a.status) + (why.empty() ? "" : ": " + why) + hint);
}

json remote::fetch(const std::string& target) const { return document_of(send(request("GET", target))); }

json remote::document_of(const outbound::response& a) const {
  if (a.status != 200) fail(a);
  auto document = json_or_discarded(a.body);
  if (document.is_discarded()) throw command_failed(url_ + " did not respond with JSON; is it a Crema node?");
  return document;
}

// Returns "These shards did not answer: 0, 3". If the system is split, names the microservices that own these shards instead.
static std::string describe_missing(const remote& node, const std::string& shards) {
  std::string names;
  try {
    const auto missing = json_or_discarded("[" + shards + "]"), cluster = node.fetch("/actuator/cluster");
    const auto is_missing = [&](const json& shard) { return std::count(missing.begin(), missing.end(), shard) > 0; };
    for (const auto& microservice : array_at(cluster, "microservices"))
      if (const auto& own = array_at(microservice, "shards"); std::any_of(own.begin(), own.end(), is_missing))
        names.append(names.empty() ? "" : ", ").append(text_at(microservice, "name"));
  } catch (const std::runtime_error&) {}  // the message then lists the shard numbers
  return names.empty() ? "These shards did not answer: " + shards : "These microservices did not answer: " + names;
}

void remote::require_all_shards() const {
  if (missing_shards_.empty()) return;
  const auto shards = missing_shards_;  // copied, because the next request overwrites the member
  throw command_failed("The result is incomplete. " + describe_missing(*this, shards) + with_program_name(". See: crema cluster status"));
}

int remote::print(const json& document, const std::function<void(const json&)>& print_text) const {
  if (prints_json)
    out << dump_json(document, 2) << '\n';
  else
    print_text(document);
  require_all_shards();
  return 0;
}

int remote::list(const std::string& target, const char* key, const std::vector<std::string>& columns, std::string_view nothing) const {
  return print(fetch(target), [&](const json& all) { print_table(out, all.is_array() ? all : array_at(all, key), columns, nothing); });
}

int remote::change(outbound::request r, const std::string& done) const {
  const auto a = send(std::move(r));
  if (a.status >= 300) fail(a);
  const auto as_json = a.body.empty() ? "{}" : a.body;
  out << (prints_json ? as_json : done) << '\n';
  return 0;
}

std::int64_t duration_ms(const char* option, std::string_view text) {
  constexpr std::pair<std::string_view, std::int64_t> units[] = {
      {"ms", 1}, {"s", 1000}, {"m", 60'000}, {"h", 3'600'000}, {"d", 86'400'000}};
  constexpr std::int64_t number_max = 1'000'000'000;
  for (const auto& [unit, ms] : units) {
    if (!text.ends_with(unit)) continue;
    const auto n = number_from<std::int64_t>(text.substr(0, text.size() - unit.size()));
    if (n && *n >= -number_max && *n <= number_max) return detail::bounded_duration(std::chrono::milliseconds(*n * ms)).ms().count();
  }
  throw usage_error(std::string(option) + " " + std::string(text) + ": must be a number with its unit, such as 500ms, 30s, 2m or 1h");
}

std::string with_shard_parameter(const std::string& target, std::optional<std::uint32_t> shard) {
  return shard ? target + "?shard=" + std::to_string(*shard) : target;
}

int run_module_command(const remote& node, const module_command& command, const std::vector<std::string>& values) {
  const auto ask_node = [&](const http_request& wanted) {
    auto r = node.request(wanted.method.c_str(), wanted.target, wanted.body);
    for (const auto& h : wanted.headers) r.headers.push_back(h.name + ": " + h.value);
    const auto a = node.send(std::move(r));
    if (a.status / 100 != 2) node.fail(a, "a manager's token or API key");
    return a.body;
  };
  const auto fetch_status = [&](const std::string& url) -> std::string {
    const auto parts = parse_url(url);
    if (!parts) return "it is not a URL";
    const remote site(parts->scheme + "://" + parts->authority, {}, node.out, false);
    auto r = site.request("GET", parts->rest, {}, std::chrono::seconds(10));
    r.follows_redirects = false;
    const auto a = outbound::send_and_wait(std::move(r), [](unsigned, std::string_view) {});
    return a.status == 0 ? a.failure_reason : "HTTP " + std::to_string(a.status);
  };
  return command.run({values, ask_node, fetch_status, node.out, node.prints_json});
}

int print_events(const remote& node, const event_options& o, std::ostream& notices) {
  event_printer printer(node, notices);
  auto r = node.request("GET", events_target(o), {}, std::chrono::seconds(0));
  r.headers = {"Accept: application/x-ndjson"};
  // "Prefer: partial" asks the node to continue the stream while a shard is unavailable. That shard's events then arrive later, out of
  // order. The header is normally not sent with --json, because a program that reads the output may rely on increasing offsets. The
  // exception is a --from position that contains a comma. Such a position comes from a partial stream, so the stream is continued as
  // partial even with --json.
  if (!node.prints_json || o.from.find(',') != std::string::npos) r.headers.emplace_back("Prefer: partial");
  r.on_header = [&](std::string_view name, std::string_view value) { printer.header(name, value); };
  try {
    if (const auto a = node.send(std::move(r), [&](std::string_view piece) { printer.consume(piece); }); a.status != 200) node.fail(a);
    printer.consume("\n");
  } catch (const unreachable& e) { throw unreachable(e.what() + printer.how_to_continue()); }
  if (printer.is_incomplete())
    throw command_failed("The result is incomplete, because some shards are unavailable" + printer.how_to_continue());
  return 0;
}

int add_fault(const remote& node, const fault_options& o, std::optional<std::uint32_t> shard) {
  const auto a = node.send(node.request("POST", with_shard_parameter("/actuator/faults", shard), dump_json(fault_fields(o))));
  if (a.status >= 300) node.fail(a);
  const auto added = json_or_discarded(a.body);
  const auto id = added.contains("id") ? one_line(dump_json(added["id"])) : std::string("?");
  const auto clear = with_program_name("crema fault clear ") + id + (shard ? " --shard " + std::to_string(*shard) : "");
  const auto done = "Fault " + id + " is active: " + one_line(o.kind) + " at " + one_line(o.target) + ". Remove it with: " + clear;
  node.out << (node.prints_json ? a.body : done) << '\n';
  node.require_all_shards();
  return 0;
}

int drain_node(const remote& node, const std::string& name, const std::string& timeout, std::ostream& progress) {
  constexpr std::chrono::milliseconds poll_every{250};
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(duration_ms("--timeout", timeout));
  const auto undo = with_program_name("\nThe drain stays in effect. To undo it: crema cluster add ") + name;
  bool is_drained = false;
  const auto poll = [&] {
    if (!is_drained) {
      const auto a = node.send(node.request("POST", "/actuator/cluster/" + percent_encoded(name) + "/drain", "{}"));
      if (a.status == 503) return pending_stop(text_at(json_or_discarded(a.body), "detail", long_text));  // a shard has no leader
      if (a.status >= 300) node.fail(a);
      is_drained = true;
    }
    return stop_of(node.fetch("/actuator/cluster"), name);
  };
  for (std::string reported;; std::this_thread::sleep_for(poll_every)) {
    const auto stop = poll();
    const auto state = text_at(stop, "state"), reasons = reasons_of(stop);
    if (state == "safe") return node.print(stop, [&](const json&) { node.out << name << " is drained, and can be stopped.\n"; });
    if (state == "unsafe") throw command_failed("Do not stop " + name + ". Bring another node into service first." + reasons + undo);
    if (std::chrono::steady_clock::now() >= deadline)
      throw command_failed("Do not stop " + name + " yet. --timeout " + timeout + " has passed; repeat the command to wait longer." +
                           reasons + (is_drained ? undo : ""));
    if (std::exchange(reported, reasons) != reasons) progress << "Waiting until " << name << " can be stopped:" << reasons << std::endl;
  }
}

int forget(const remote& node, const std::vector<std::string>& subjects, bool is_dry_run, const std::string& timeout,
           std::ostream& progress) {
  constexpr std::chrono::milliseconds poll_every{100};
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(duration_ms("--timeout", timeout));
  const auto begun = node.send(
      node.request("POST", is_dry_run ? "/actuator/erasures?dryRun=true" : "/actuator/erasures", dump_json({{"subjects", subjects}})));
  if (begun.status >= 300) node.fail(begun);
  auto erasure = json_or_discarded(begun.body);
  for (std::string reported; text_at(erasure, "state") != (is_dry_run ? "previewed" : "complete");
       erasure = refreshed_erasure(node, erasure)) {
    const auto state = "Erasure " + text_at(erasure, "id") + " is " + text_at(erasure, "state") + "." + reasons_of(erasure, "waitsFor");
    if (std::chrono::steady_clock::now() >= deadline)
      throw command_failed(state + "\n--timeout " + timeout +
                           with_program_name(" has passed. The erasure continues; see: crema forget --list"));
    if (std::exchange(reported, state) != state) progress << state << std::endl;
    std::this_thread::sleep_for(poll_every);
  }
  const auto& aggregates = member_at(erasure, "aggregates");
  if (aggregates == 0)
    throw command_failed("No data matches, so nothing was erased. Check the spelling of the fields and values that name the person.");
  if (is_dry_run) return print_erasure_preview(node, array_at(erasure, "wouldErase"), progress);
  return node.print(erasure, [&](const json&) {
    node.out << "The data is erased. Aggregates that matched, including their children: " << dump_json(aggregates)
             << ". Older backups still have the data.\n";
  });
}

}  // namespace crema::cli
