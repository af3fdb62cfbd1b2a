// A virtual node that a test steps manually, with test helpers.
#pragma once

#include <catch2/catch.hpp>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/operations/operations.hpp"
#include "storage/kv/faulty/faulty_store.hpp"
#include "storage/kv/memory/memory_store.hpp"
#include "testkit/virtual_node.hpp"

namespace crema::testing {

class stepped_node : public virtual_node {
 public:
  explicit stepped_node(system_declaration system, actors::runtime_settings settings = {}, std::shared_ptr<storage::store> disk = nullptr);

  struct pending {
    std::optional<command_response> answer;  // the first one
    int answers = 0;                         // checked by the waiting test, because a response callback must not throw
    bool done() const { return answer.has_value(); }
    bool ok() const { return done() && !answer->rejected; }
  };
  /// Sends without stepping.
  template <record Command>
  std::shared_ptr<pending> send(std::string_view context, std::optional<std::uint64_t> id, Command c,
                                std::optional<idempotency_key> key = {}, std::optional<std::uint64_t> version = {},
                                std::chrono::milliseconds time_limit = std::chrono::milliseconds(5000)) {
    command_request r;
    r.context = system().context_named(context).index;
    r.id = id;
    r.command = value::of(std::move(c));
    r.idempotency = key;
    r.expected_version = version;
    r.time_limit = time_limit;
    return send(std::move(r));
  }
  std::shared_ptr<pending> send(command_request r);
  /// Sends and runs until idle. Requires a response.
  template <record Command>
  command_response ask(std::string_view context, std::optional<std::uint64_t> id, Command c, std::optional<idempotency_key> key = {}) {
    const auto p = send(context, id, std::move(c), key);
    run_until_idle();
    REQUIRE(p->answers == 1);
    return *p->answer;
  }

  template <record Row>
  std::optional<Row> row(std::string_view context, std::uint64_t id) {
    const auto found = node().get({false, system().context_named(context).index}, id);
    return found ? std::optional<Row>(*found->row.as<Row>()) : std::nullopt;
  }
  template <record Row>
  std::optional<Row> view_row(std::uint16_t view, std::uint64_t id) {
    const auto found = node().get({true, view}, id);
    return found ? std::optional<Row>(*found->row.as<Row>()) : std::nullopt;
  }
  std::vector<std::string> event_names();
  void switch_context(std::string_view name, bool running);
  std::uint64_t rows_in(storage::table t) { return disk()->read()->count(t); }
};

}  // namespace crema::testing
