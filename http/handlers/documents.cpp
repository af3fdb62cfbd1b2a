// What describes the system: links, schemas, the OpenAPI document, problems; and the pages for browsers.
#include <nlohmann/json.hpp>

#include "behaviors/core/json.hpp"
#include "http/handlers/handlers.hpp"
#include "http/handlers/paths.hpp"
#include "http/message/forwarded.hpp"
#include "http/message/negotiate.hpp"
#include "http/openapi/openapi.hpp"
#include "http/resources/hal.hpp"

namespace crema::http {

namespace {

// A document speaks of the times that a client asks for by its Accept. Which ones is in its URL, as that is what a generator is given.
std::optional<time_form> described_times(const uri& target) {
  const auto* times = target.parameter("times");
  if (times == nullptr) return time_form::basic;
  return *times == "rfc3339" ? std::optional(time_form::rfc3339) : std::nullopt;
}

problem unknown_times() { return {problem_code::bad_parameter, "times: rfc3339 is expected.", "times"}; }

response links(const site& s, const request& r, std::string_view path) {
  return {200, rows_media(r.accept), links_body(s.table, s.base(r), path), {}, false};
}

}  // namespace

action answer_root(const site& s, const call_ptr& c) {
  if (auto there = s.lead_to_pages(c->r)) return std::move(*there);
  return links(s, c->r, "");
}

action answer_profiles(const site& s, const call_ptr& c) { return links(s, c->r, "/profile"); }

action answer_profile(const site& s, const call_ptr& c) {
  const auto* const entry = s.table.find((*c)[1]);
  if (entry == nullptr) return not_found(c->r, "There is no such collection.");
  const auto times = described_times(c->target);
  if (!times) return render(unknown_times(), c->r);
  return response{200, content::schema, profile_of(*entry->declared, *times), {}, false};
}

action answer_openapi(const site& s, const call_ptr& c) {
  const auto times = described_times(c->target);
  if (!times) return render(unknown_times(), c->r);
  return background_plan{[&s, ahead = std::string(forwarded_prefix(c->r)), times = *times] {
    const auto make = [&] { return dump_json(openapi_document(fixed_paths(), s.door.system(), s.settings, ahead + s.prefix, times)); };
    if (!ahead.empty() || times != time_form::basic) return json_response(200, make());
    std::call_once(s.openapi_is_made, [&] { s.openapi = make(); });
    return json_response(200, s.openapi);
  }};
}

response describe_problems(const request& r, const std::string* slug) {
  std::string text;
  if (slug == nullptr) {
    for (const auto& k : problem_kinds()) text.append("/problems/").append(k.slug).append("\n");
  } else if (const auto* kind = find_problem(*slug)) {
    text = explanation(*kind);
  } else {
    return not_found(r, "There is no such kind of problem.");
  }
  return {200, content::text, std::move(text), {}, false};
}

action answer_problems(const site&, const call_ptr& c) { return describe_problems(c->r, c->size() > 1 ? &(*c)[1] : nullptr); }

action answer_page(const site& s, const call_ptr& c) { return s.files.answer(c->r, c->segments().subspan(1), s.path_ahead(c->r)); }

}  // namespace crema::http
