// The handlers for reading events: the streams of the whole system and of one aggregate, causal trees, and the batches of consumer groups.
// See docs/reference/events.md.
#include <algorithm>
#include <limits>
#include <nlohmann/json.hpp>
#include <set>

#include "core/base/telemetry/log.hpp"
#include "core/base/text/text.hpp"
#include "core/feed/batches.hpp"
#include "core/feed/event_feed.hpp"
#include "core/messages/forgotten.hpp"
#include "core/operations/operations.hpp"
#include "http/access/scope.hpp"
#include "http/handlers/gathered_spans.hpp"
#include "http/handlers/handlers.hpp"
#include "http/identity/principal.hpp"
#include "http/message/representation.hpp"
#include "http/resources/feed.hpp"
#include "http/resources/rows.hpp"

namespace crema::http {

namespace {

using nlohmann::json;

constexpr std::string_view position_expected =
    "an offset is expected, optionally prefixed with its timeline id and a hyphen. To resume a partial stream, send its position "
    "unchanged.";

// Validates the position at which a subscriber wants to resume: every event that the subscriber has seen must still exist. A restore can
// remove such events, because it begins a new timeline (history) of the journal.
std::optional<problem> check_position(const system_facade& facade, const request& r, const resume_position& from,
                                      std::uint64_t first_wanted) {
  const auto present = std::string(facade.timeline()), offset = std::to_string(from.position.from);
  if (!present.empty() && !from.timeline.empty() && from.timeline != present)
    return problem{problem_code::position_lost, "The offset belongs to timeline " + std::string(from.timeline) +
                                                    ", but the current timeline is " + present +
                                                    ": the data was restored, recovered or replaced. Read again from the start."};
  const auto next = facade.next_offset();
  const bool is_end_unknown = r.missing_shards.any();  // the subscriber may have seen later events of a shard that is now unavailable
  if (!present.empty() && (first_wanted <= next || (is_end_unknown && !from.timeline.empty()))) return std::nullopt;
  if (present.empty() || is_end_unknown || (facade.may_lag() && r.crema_read == "local"))
    return to_problem(rejection::stopped("This node does not have the offset " + offset +
                                         " yet. Try again later, or send the request without the header Crema-Read: local."));
  return problem{problem_code::position_lost, "The offset " + offset + " is beyond the end of timeline " + present +
                                                  ", whose next offset is " + std::to_string(next) +
                                                  ": it belongs to another timeline. Read again from the start."};
}

// Whether the client may see which principal made each change. A forwarded request carries no credentials. So the node that received the
// client's request decides, and sends its decision in the parameter `principals`. A client cannot forge the parameter, because the
// forwarding node never passes on the client's own value.
bool shows_principals(const call& c) {
  return c.r.from_node ? c.target.parameter("principals") != nullptr : may_see_principals(c.requester.get());
}

using shown_steps = std::vector<reports::causal_step>;

void remove_principals(shown_steps& steps) {
  for (auto& step : steps) {
    step.by.reset();
    remove_principals(step.steps);
  }
}

// Returns the bounded contexts whose steps are hidden from the client in the trace of a row, as ",order,payment,".
// - A client that owns the row sees every step that followed from it.
// - A client that may read all rows of the collection sees only the contexts that it may read in full. The reason is that the trace of a
//   shared row, such as a product, includes other users' orders.
//
// In a request that another node has forwarded, the parameter `hidden` carries the list.
std::string contexts_to_hide(const site& s, const call& c, const resource_entry& entry) {
  if (const auto* const passed_on = c.r.from_node ? c.target.parameter("hidden") : nullptr) return *passed_on;
  std::string names = ",";
  if (!c.requester || !may_read_all(c, entry)) return names;
  for (const auto& context : s.facade.system().contexts)
    if (unreadable_context(*c.requester, s.facade.system(), context.index) != nullptr) names += context.name + ",";
  return names;
}

// Removes from a trace the steps that the client may not see. The visible steps below a hidden step take its place. A call to an external
// service, or a notification to a person, is hidden if the step that sent it is hidden.
shown_steps visible_steps(shown_steps steps, const std::string& to_hide, std::set<std::string>& hidden, bool is_sender_hidden = false) {
  shown_steps visible;
  for (auto& step : steps) {
    const auto context = step.aggregate.substr(0, step.aggregate.find('/'));
    const bool is_unreadable = to_hide.find("," + context + ",") != std::string::npos;
    const bool hides = is_unreadable || (is_sender_hidden && (step.key || step.cause == "notification"));
    if (is_unreadable) hidden.insert(context);
    step.steps = visible_steps(std::move(step.steps), to_hide, hidden, hides);
    if (!hides) {
      visible.push_back(std::move(step));
      continue;
    }
    for (auto& below : step.steps) {
      if (step.has_all_marks) below.has_all_marks = step.has_all_marks;
      visible.push_back(std::move(below));
    }
  }
  return visible;
}

make_response show_tree(const causal_tree_draft& draft, const std::string& to_hide, bool with_principals) try {
  auto tree = draft.write();
  if (!tree) return [](const request& r) { return render(no_such_resource(), r); };
  if (!with_principals) remove_principals(tree->steps);
  std::set<std::string> hidden;
  tree->steps = visible_steps(std::move(tree->steps), to_hide, hidden);
  if (!hidden.empty()) tree->hidden_contexts = std::move(hidden);
  return [made = json_document(reports::write(*tree))](const request&) { return made; };
} catch (const std::exception& e) {
  telemetry::log(telemetry::level::error, "cannot build the trace of a resource, so the request for it fails with status 500",
                 {{"what", e.what()}});
  return [](const request& r) { return render(problem{problem_code::internal, {}}, r); };
}

std::optional<problem> read_stream_form(const request& r, const uri& target, stream_plan& plan) {
  plan.sse = prefers_event_stream(r.accept);
  plan.follow = plan.sse;
  if (const auto* text = target.parameter("follow")) {
    if (*text != "true" && *text != "false") return bad_parameter("follow", "true or false is expected.");
    plan.follow = *text == "true";
  }
  return std::nullopt;
}

// Reads `from`, `follow` and Last-Event-ID. Last-Event-ID takes precedence over `from`, because a reconnecting browser adds that header to
// its original URL.
std::optional<problem> read_position(const system_facade& facade, const request& r, const uri& target, stream_plan& plan) {
  if (auto p = read_stream_form(r, target, plan)) return p;
  plan.query.may_be_partial = prefers_partial(r.prefer);
  std::optional<problem> rejected;
  if (const auto* text = target.parameter("from"); text != nullptr && *text == "end") {
    plan.query.begin_at(facade.stream_end(plan.query));
    plan.sends_start_position = r.last_event_id.empty();
  } else if (text != nullptr) {
    const auto from = parse_position(*text, facade.shards().size());
    if (!from) return bad_parameter("from", "end, or " + std::string(position_expected));
    plan.query.begin_at(from->position);
    rejected = check_position(facade, r, *from, plan.query.from);
  }
  if (!r.last_event_id.empty()) {
    const auto last = parse_position(r.last_event_id, facade.shards().size());
    if (!last || last->position.from == std::numeric_limits<std::uint64_t>::max()) return bad_parameter("Last-Event-ID", position_expected);
    plan.query.begin_at({last->position.from + 1, last->position.lagging});
    rejected = check_position(facade, r, *last, plan.query.from);
  }
  if (!plan.query.lagging.empty() && !plan.query.may_be_partial)
    return bad_parameter(r.last_event_id.empty() ? "from" : "Last-Event-ID",
                         "this position belongs to a partial stream; add the header Prefer: partial.");
  if (!rejected || !plan.sse || rejected->code != problem_code::position_lost) return rejected;
  plan.lost = rejected->detail;
  return std::nullopt;
}

std::optional<problem> read_filters(const system_declaration& system, const uri& target, stream_plan& plan) {
  if (const auto* text = target.parameter("type"); text != nullptr) {
    std::vector<std::string_view> known{person_forgotten::type_name};
    for (const auto& c : system.contexts)
      for (const auto& h : c.events) known.push_back(h.type->name);
    if (std::ranges::count(known, *text) == 0)
      return bad_parameter("type", "there is no event '" + *text + "'." + did_you_mean(*text, known));
    plan.query.type = *text;
  }
  if (auto p = read_context(system, target, plan.query.context)) return p;
  if (const auto* text = target.parameter("id"); text != nullptr) {
    const auto id = parse_id(*text);
    if (!id) return bad_parameter("id", "a positive number is expected.");
    plan.query.id = id;
  }
  return std::nullopt;
}

constexpr const char* name_expected = "a name of 1 to 255 bytes of UTF-8 without control characters is expected.";

// Whether `name` is valid for a consumer group or its member. It must be UTF-8, because Kafka clients also see these names and accept
// nothing else.
bool is_usable_name(const std::string& name) { return feed::is_group_name(name) && is_utf8(name); }

// Ensures that a consumer group's request gets a response. The event feed drops a task that fails, without answering. The destructor of
// this object then responds with 503.
class feed_answer {
 public:
  explicit feed_answer(std::function<void(make_response)> done) : done_(std::move(done)) {}
  ~feed_answer() {
    if (done_) reject({rejection_kind::stopped, "The events could not be read; try again.", {}, 1000});
  }
  void give(response made) {
    std::exchange(done_, nullptr)([made = std::move(made)](const request&) { return made; });
  }
  void reject(rejection why) {
    std::exchange(done_, nullptr)([why = std::move(why)](const request& r) { return render(why, r); });
  }

 private:
  std::function<void(make_response)> done_;
};
using feed_answer_ptr = std::shared_ptr<feed_answer>;

feed::completion without_content(const feed_answer_ptr& answer) {
  return [answer](const std::optional<rejection>& why) { why ? answer->reject(*why) : answer->give({204}); };
}

// Runs `work` on the event feed's thread, if this node coordinates the consumer groups. Otherwise forwards the request `r` to the node that
// does.
operation_plan at_coordinator(const site& s, const request& r, std::function<void(const feed_answer_ptr&)> work) {
  auto& first = s.facade.shard(0);
  if (is_handled_remotely(first, r)) return ask_leader(first, r, s.base(r));
  return operation_plan{[&s, work = std::move(work)](std::function<void(make_response)> done) {
    s.topics->post([work, answer = std::make_shared<feed_answer>(std::move(done))] { work(answer); });
  }};
}

operation_plan acknowledgement(const site& s, const request& r, const std::string& name, const feed::receipt& receipt) {
  return at_coordinator(s, r, [&at = *s.topics, name, receipt](const feed_answer_ptr& answer) {
    feed::acknowledge(at, name, receipt, without_content(answer));
  });
}

// Releases a batch of events that a consumer has claimed, so that the consumer's group gets the events again. Also removes the events from
// the response `batch`. The claim may be held on another node, so the batch is identified by the receipt in the response's header
// Crema-Receipt.
void release_batch(const site& s, const std::string& name, request r, response& batch) {
  constexpr std::string_view before = "Crema-Receipt: ";
  const auto line = batch.headers.find(before);
  if (line == std::string::npos) return;
  const auto first = line + before.size(), end = batch.headers.find("\r\n", first);
  auto receipt = feed::parse_receipt(batch.headers.substr(first, end - first), s.topics->topics());
  if (!receipt) return;
  receipt->next = receipt->first;
  batch.headers.erase(line, end + 2 - line);
  batch.body.clear();
  r.verb = method::post;
  r.target = "/events/acknowledgements";
  r.body = dump_json(json{{"group", name}, {"receipt", feed::to_text(*receipt)}});
  acknowledgement(s, r, name, *receipt).start([](const make_response&) {});
}

// Releases the batch if its consumer has disconnected while waiting. Otherwise the partition would stay claimed, and be unavailable to
// other consumers, for feed.ackTimeoutMs.
operation_plan unless_reader_leaves(const site& s, const std::string& name, operation_plan taking) {
  return {[&s, name, taking = std::move(taking)](const std::function<void(make_response)>& done) {
    taking.start([&s, name, done](const make_response& make) {
      done([&s, name, make](const request& now) {
        auto batch = make(now);
        if (now.client_has_gone) release_batch(s, name, now, batch);
        return batch;
      });
    });
  }};
}

std::size_t system_in_feed(const site& s) { return s.topics->topics().find(s.facade.system().name)->system; }

template <class Number>
std::optional<problem> read_bounded(const uri& target, const char* name, std::uint64_t least, std::uint64_t most, Number& into) {
  const auto* const text = target.parameter(name);
  if (text == nullptr) return std::nullopt;
  const auto n = parse_number(*text);
  if (!n || *n < least || *n > most) return bad_parameter(name, std::to_string(least) + " to " + std::to_string(most) + " is expected.");
  into = static_cast<Number>(*n);
  return std::nullopt;
}

std::optional<problem> read_batch_request(const site& s, const call& c, feed::batch_request& wanted) {
  for (const auto* const name : {"from", "follow", "type", "id"})
    if (c.target.parameter(name) != nullptr)
      return bad_parameter(
          name,
          "a consumer group always gets all events of a system or a context, starting at its committed offsets; leave this parameter out.");
  if (!c.r.last_event_id.empty())
    return bad_parameter("Last-Event-ID", "the node stores the offsets of a consumer group; leave this header out.");
  if (!c.r.from_node && c.target.parameter("principals") != nullptr)
    return bad_parameter("principals", "your roles decide whether events show who made each change; leave this parameter out.");
  wanted.group_name = *c.target.parameter("group");
  if (!is_usable_name(wanted.group_name)) return bad_parameter("group", name_expected);
  const auto* const reader = c.target.parameter("member");
  wanted.reader = reader != nullptr ? *reader : "unnamed";
  if (!is_usable_name(wanted.reader)) return bad_parameter("member", name_expected);
  std::optional<std::uint16_t> context;
  if (auto p = read_context(s.facade.system(), c.target, context)) return p;
  wanted.of = s.topics->topics().find(s.facade.system().name + (context ? "." + s.facade.system().contexts[*context].name : ""));
  if (wanted.of == nullptr || wanted.of->key != wanted.of->name)
    return problem{problem_code::conflict, "context: this context has only views, so it records no events; choose another context.",
                   "context"};
  if (auto p = read_bounded(c.target, "size", 1, s.settings.page_size_max, wanted.events_max)) return p;
  if (auto p = read_bounded(c.target, "waitMs", 0, static_cast<std::uint64_t>(s.topics->settings().wait_ms_max), wanted.wait_ms)) return p;
  return authorize_events(s, c, wanted.of->context);
}

action handle_batch(const site& s, const call_ptr& c) {
  if (s.topics == nullptr) return not_found(c->r);
  if (const auto p = reject_anonymous(s, *c)) return render(*p, c->r);
  feed::batch_request wanted;
  if (const auto p = read_batch_request(s, *c, wanted)) return render(*p, c->r);
  auto passed_on = c->r;
  const bool with_principals = shows_principals(*c);
  if (with_principals) passed_on.target += "&principals=true";
  // A HEAD request returns no events, so it must not claim a batch of events for the consumer group.
  if (c->r.verb == method::head) return response{200, content::ndjson};
  wanted.append = [&facade = s.facade, with_principals](std::string& body, const stored_event& e) {
    append_batch_entry(body, facade.system(), e, with_principals);
  };
  auto taking = at_coordinator(s, passed_on, [&from = *s.topics, &facade = s.facade, wanted](const feed_answer_ptr& answer) {
    feed::take_batch(from, wanted, [&facade, answer](result<feed::batch> taken) {
      if (!taken) return answer->reject(taken.why());
      response made{200, content::ndjson, std::move(taken->body)};
      made.header("Crema-Timeline", taken->timeline.empty() ? facade.timeline() : taken->timeline);
      if (!taken->receipt_text.empty()) made.header("Crema-Receipt", taken->receipt_text);
      answer->give(std::move(made));
    });
  });
  return wanted.wait_ms == 0 ? std::move(taking) : unless_reader_leaves(s, wanted.group_name, std::move(taking));
}

// Streams one row of a view. A view records no events, so the stream sends the row's current state whenever it changes. A client that
// reconnects therefore needs no resume position.
action follow_view_row(const site& s, const call_ptr& c, const resource_entry& entry, std::uint64_t id) {
  if (!visible_row(s, *c, entry, id)) return render(no_such_resource(), c->r);
  stream_plan plan;
  if (auto p = read_stream_form(c->r, c->target, plan)) return render(*p, c->r);
  const auto& view = s.facade.system().views[entry.ref.index];
  plan.query.context = view.source.value_or(view.context);
  if (!view.chooses_ids()) plan.query.id = id;  // the row has the id of its source aggregate, so only that aggregate's shard is needed
  plan.read_row = [&s, c, &entry, id, sse = plan.sse]() -> std::optional<std::string> {
    const auto row = visible_row(s, *c, entry, id);
    if (!row) return std::nullopt;
    std::string text = sse ? "data: " : "";
    append_plain_row(text, entry, *row);
    return text + (sse ? "\n\n" : "\n");
  };
  return plan;
}

}  // namespace

std::optional<problem> read_context(const system_declaration& system, const uri& target, std::optional<std::uint16_t>& context) {
  const auto* name = target.parameter("context");
  if (name == nullptr) return std::nullopt;
  const auto* found = system.find_context(*name);
  if (found == nullptr) return bad_parameter("context", "there is no context '" + *name + "'.");
  context = found->index;
  return std::nullopt;
}

action handle_events(const site& s, const call_ptr& c) {
  if (c->target.parameter("group") != nullptr) return handle_batch(s, c);
  for (const auto* const name : {"member", "size", "waitMs"})
    if (c->target.parameter(name) != nullptr)
      return render(
          bad_parameter(name, "this parameter applies only to a consumer group; add the parameter 'group', or leave this parameter out."),
          c->r);
  stream_plan plan;
  plan.shows_principals = shows_principals(*c);
  if (auto p = read_filters(s.facade.system(), c->target, plan)) return render(*p, c->r);
  if (auto p = read_position(s.facade, c->r, c->target, plan)) return render(*p, c->r);
  if (auto p = authorize_events(s, *c, plan.query.context)) return render(*p, c->r);
  return plan;
}

action handle_aggregate_events(const site& s, const call_ptr& c, const resource_entry& entry, std::uint64_t id) {
  if (auto rejected = reject_method(c->r, read_only)) return std::move(*rejected);
  if (entry.context == nullptr) return follow_view_row(s, c, entry, id);
  if (!may_read(s, *c, entry, id)) return render(no_such_resource(), c->r);
  stream_plan plan;
  plan.shows_principals = shows_principals(*c);
  plan.query.context = entry.ref.index;
  plan.query.id = id;
  if (auto p = read_position(s.facade, c->r, c->target, plan)) return render(*p, c->r);
  // An archived aggregate still has its events. So the response is 404 only if the aggregate has never recorded an event.
  if (!s.facade.get(entry.ref, id)) {
    const auto found = s.facade.events({.scan_limit = 1, .context = entry.ref.index, .id = id});
    if (found.events.empty() && found.at_end) return render(no_such_resource(), c->r);
  }
  return plan;
}

action handle_causal_tree(const site& s, const call_ptr& c, const resource_entry& entry, std::uint64_t id) {
  if (entry.context == nullptr) return not_found(c->r, "A view's rows have no trace; ask for the trace of the aggregate that they show.");
  if (auto rejected = reject_method(c->r, read_only)) return std::move(*rejected);
  if (c->requester && scope_of(*c->requester, *entry.declared, "read").nothing())
    return render(not_allowed("A trace needs permission to read its row, and your roles may not read " + entry.declared->collection + "."),
                  c->r);
  if (!may_read(s, *c, entry, id)) return render(no_such_resource(), c->r);
  if (const auto p = reject_anonymous(s, *c)) return render(*p, c->r);
  const auto to_hide = contexts_to_hide(s, *c, entry);
  auto& facade = s.facade.owning_shard(entry.ref.index, id);
  if (is_handled_remotely(facade, c->r)) {
    auto passed_on = c->r;
    passed_on.target = std::string(c->r.path()) + "?hidden=" + to_hide + (shows_principals(*c) ? "&principals=true" : "");
    return ask_leader(facade, passed_on, s.base(c->r));
  }
  auto start = [&s, &facade, &entry, id, to_hide, with_principals = shows_principals(*c)](const std::function<void(make_response)>& done) {
    const std::shared_ptr<causal_tree_draft> tree = facade.read(operations::trace_causes{entry.ref.index, id});
    const auto respond = [tree, to_hide, with_principals, done] { done(show_tree(*tree, to_hide, with_principals)); };
    facade.others() != nullptr ? gather_spans(*facade.others(), tree, s.run_blocking, respond) : respond();
  };
  return operation_plan{.start = std::move(start), .start_may_block = true};
}

action acknowledge_batch(const site& s, const call_ptr& c) {
  if (s.topics == nullptr) return not_found(c->r);
  if (const auto p = reject_anonymous(s, *c)) return render(*p, c->r);
  const auto parsed = parse_body(c->r, s.settings.json_depth_max);
  if (const auto* p = std::get_if<problem>(&parsed)) return render(*p, c->r);
  const auto name = identity::text_at(std::get<json>(parsed), "group");
  if (!is_usable_name(name)) return render(invalid_field("group", name_expected), c->r);
  const auto receipt = feed::parse_receipt(identity::text_at(std::get<json>(parsed), "receipt"), s.topics->topics());
  if (!receipt || receipt->of->system != system_in_feed(s))
    return render(invalid_field("receipt", "the unchanged value of a batch's Crema-Receipt header is expected."), c->r);
  if (const auto p = authorize_events(s, *c, receipt->of->context)) return render(*p, c->r);
  if (const auto timeline = s.topics->timeline_of(*receipt->of, receipt->partition); !timeline.empty() && receipt->timeline != timeline)
    return render(problem{problem_code::position_lost,
                          "The receipt belongs to another timeline: the data was restored or recovered. Fetch a new batch."},
                  c->r);
  return acknowledgement(s, c->r, name, *receipt);
}

action handle_groups(const site& s, const call_ptr& c) {
  if (s.topics == nullptr) return json_response(200, "[]");
  return at_coordinator(s, c->r, [&of = *s.topics, system = system_in_feed(s)](const feed_answer_ptr& answer) {
    feed::report_groups(of, system,
                        [answer](const result<json>& all) { all ? answer->give(json_document(*all)) : answer->reject(all.why()); });
  });
}

action delete_group(const site& s, const call_ptr& c) {
  if (s.topics == nullptr) return render(rejection::no_such("group"), c->r);
  return at_coordinator(s, c->r, [&of = *s.topics, system = system_in_feed(s), name = (*c)[2]](const feed_answer_ptr& answer) {
    feed::remove_group(of, system, name, without_content(answer));
  });
}

}  // namespace crema::http
