// A system whose microservices are deployed one by one (test_microservices.py). BAKERY_VERSION chooses "1" or "2". Version 2 adds the field
// `topping` everywhere and the event `Preheated`, and bakes for 20 minutes instead of 10. BAKERY_ADDS names a further context.
// BAKERY_OMITS_ASK makes its declaration incomplete.
#include <cstdlib>

#include <crema/serve.hpp>
#include <crema/system_builder.hpp>

namespace {

using namespace crema;

const bool is_new = [] {
  const char* const set = std::getenv("BAKERY_VERSION");  // NOLINT(concurrency-mt-unsafe): nothing changes the environment
  return set != nullptr && std::string_view(set) == "2";
}();

const char* const added_context = std::getenv("BAKERY_ADDS");  // NOLINT(concurrency-mt-unsafe)

// Version 1 leaves a member out. The members of a struct with a constructor are not counted, but its fields must cover its bytes.
struct recipe {
  recipe() = default;
  recipe(std::int64_t duration, std::string with) : minutes(duration), topping(std::move(with)) {}

  std::int64_t minutes = 0;
  std::string topping;
  static field_list fields() {
    field_list all{field<&recipe::minutes>("minutes")};
    if (is_new)
      all.push_back(field<&recipe::topping>("topping"));
    else
      all.front().member_bytes = sizeof(recipe);
    return all;
  }
};

struct order : state<"order", recipe> {};
struct place : command<"place", recipe> {};
struct placed : event<"Placed", recipe> {};

struct payment : state<"payment", recipe> {};
struct pay : command<"pay", recipe> {};
struct paid : event<"Paid", recipe> {};

struct loaf : state<"loaf", recipe> {};
struct bake : command<"bake", recipe> {};
struct preheated : event<"Preheated"> {};
struct baked : event<"Baked", recipe> {};

struct page : row<"page", recipe> {};

struct tour : state<"tour", recipe> {};
struct deliver : command<"deliver", recipe> {};
struct delivered : event<"Delivered", recipe> {};
struct sale : row<"sale", recipe> {};

// record_event() would fail the start of the versions that have no tours.
result<outcome> decide(const tour&, const deliver& c, const given&) {
  outcome o;
  o.events.push_back(value::of(compose<delivered>(c)));
  return o;
}

result<outcome> decide(const order&, const place& c, const given& g) {
  if (!g.reply<paid>()) return ask<pay>(recipe{});
  return record_event(compose<placed>(c));
}

result<outcome> decide(const payment&, const pay&, const given&) { return record_event(compose<paid>(recipe{0, is_new ? "none" : ""})); }

result<outcome> decide(const loaf&, const bake& c, const given&) {
  if (!is_new) return record_event(compose<baked>(recipe{10, {}}));
  auto both = record_event(compose<baked>(recipe{20, c.topping.empty() ? "flour" : c.topping}));
  both.events.push_back(value::of(preheated{}));
  return both;
}
void evolve(loaf&, const preheated&) {}

system_declaration bakery() {
  system_builder s("bakery");
  auto orders = s.context<order>("order", "order", "orders").handles<place>().records<placed>().on_create<place>();
  if (std::getenv("BAKERY_OMITS_ASK") == nullptr) orders.asks<pay>();  // NOLINT(concurrency-mt-unsafe)
  s.context<payment>("payment", "payment", "payments").handles<pay>().records<paid>();
  auto oven = s.context<loaf>("oven", "loaf", "loaves");
  oven.handles<bake>().records<baked>();
  if (is_new) oven.records<preheated>();
  s.whenever<placed>().tell<bake>();
  s.context("office");
  s.view<page>("office", "page", "pages").per_aggregate().on<baked>([](rows<page>& all, const baked& b, const event_meta& m) {
    all.put(m.id, compose<page>(b));
  });
  if (added_context != nullptr) {
    s.context<tour>(added_context, "tour", "tours").handles<deliver>().records<delivered>().on_create<deliver>();
    s.whenever<baked>().tell<deliver>();
    s.view<sale>(added_context, "sale", "sales").on<placed>([](rows<sale>& all, const placed& p, const event_meta& m) {
      all.put(m.id, compose<sale>(p));
    });
  }
  return std::move(s).build();
}

}  // namespace

int main(int argc, char** argv) { return crema::serve(argc, argv, {.name = "bakery", .systems = {bakery}}); }
