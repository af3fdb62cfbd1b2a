// GET /export.ndjson: the rows of all collections and views, from one state. `crema export` reads it.
#include <utility>

#include "http/handlers/handlers.hpp"
#include "http/resources/rows.hpp"

namespace crema::http {

namespace {

// Produces one line for each page of each collection, and at least one line for each collection.
class export_lines {
 public:
  export_lines(const site& s, state_ptr state) : collections_(&s.table.resources()), state_(std::move(state)) {
    first_page_.limit = s.settings.page_size_max;
    page_ = first_page_;
  }

  result<bool> operator()(std::string& out) {
    if (next_ == collections_->size()) return false;
    const auto& entry = (*collections_)[next_];
    auto found = state_->list(entry.ref, page_);
    if (!found) return found.why();
    out.append(R"({"collection":")").append(entry.declared->collection).append(R"(","rows":[)");
    for (const auto& row : found->rows) {
      if (&row != found->rows.data()) out += ',';
      append_plain_row(out, entry, row);
    }
    out.append("]}\n");
    page_.after = std::move(found->end);
    if (found->has_more) return true;
    page_ = first_page_;
    return ++next_ < collections_->size();
  }

 private:
  const std::vector<resource_entry>* collections_;
  state_ptr state_;
  std::size_t next_ = 0;
  page_request first_page_{.sort = {sort_key{}}, .count_limit = 0}, page_;
};

}  // namespace

action handle_export(const site& s, const call_ptr& c) {
  state_request wanted;
  for (const auto& entry : s.table.resources()) {
    if (!may_read_all(*c, entry)) return render(not_allowed("Your roles do not let you list /" + entry.declared->collection + "."), c->r);
    wanted.collections.push_back(entry.ref);
  }
  // Some generators of clients know no NDJSON.
  const auto media = c->r.accept.starts_with("text/plain") ? content::text : content::ndjson;
  return state_plan{std::move(wanted), 0, [&s, media](state_ptr state) -> action {
                      return chunked_plan{{200, media}, export_lines(s, std::move(state))};
                    }};
}

}  // namespace crema::http
