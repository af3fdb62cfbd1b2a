// The behavior common to all supervisors, tested with trivial children in virtual time.
#include "actors/supervision/supervisor.hpp"

#include <caf/send.hpp>

#include "actors/supervision/services.hpp"
#include "tests/actors/scenarios.hpp"

namespace crema::supervisor_test {

using namespace crema::testing;
using std::chrono::milliseconds;

namespace {

/// What happened, in order: "+a" started, "-a" ended.
using diary = std::vector<std::string>;

class toy_child : public actors::base_actor {
 public:
  toy_child(caf::actor_config& cfg, diary& seen, std::string name) : actors::base_actor(cfg), seen_(seen), name_(std::move(name)) {}
  caf::behavior make_behavior() override {
    seen_.push_back("+" + name_);
    return {[this](int) { quit(); }};
  }
  void on_exit() override { seen_.push_back("-" + name_); }

 private:
  diary& seen_;
  std::string name_;
};

class toy_supervisor : public actors::supervisor {
 public:
  toy_supervisor(caf::actor_config& cfg, actors::services& node, diary& seen, std::vector<caf::actor>& handles)
      : supervisor(cfg, node, "toy/", "toy/"), seen_(seen), handles_(handles) {}

  caf::behavior make_behavior() override {
    supervise({{"a"}, {"b"}, {"isolated"}});
    handles_.resize(children().size());
    for (std::size_t i = 0; i < children().size(); ++i) start(i);
    return supervising();
  }
  void on_exit() override {
    supervisor::on_exit();
    seen_.push_back("-toy");
  }

 private:
  caf::actor spawn_child(std::size_t i) override {
    handles_[i] = spawn<toy_child, caf::monitored>(seen_, children()[i].name);
    return handles_[i];
  }
  bool is_isolated(std::size_t i, const caf::error&) const override { return children()[i].name == "isolated"; }

  diary& seen_;
  std::vector<caf::actor>& handles_;
};

/// A supervisor with three children, in its own node.
struct toy_tree {
  toy_tree() : node(test_system(), impatient()) {
    node.run_until_idle();
    root = node.node().actor_system().spawn<toy_supervisor>(node.shared(), seen, handles);
    node.run_until_idle();
    CHECK(seen == diary{"+a", "+b", "+isolated"});
    seen.clear();
  }
  ~toy_tree() {
    caf::anon_send_exit(root, caf::exit_reason::kill);
    node.run_until_idle();
    handles.clear();
    root = nullptr;
  }
  static actors::runtime_settings impatient() {
    auto s = few_partitions();
    s.restart_intensity = 2;
    s.backoff_min = s.backoff_max = milliseconds(10);
    return s;
  }
  void end(std::size_t i) {
    caf::anon_send_exit(handles[i], caf::exit_reason::kill);
    node.run_until_idle();
  }
  diary take() { return std::exchange(seen, {}); }
  actors::supervision_registry::entry shown(const std::string& name) { return node.shared().board.all().at("toy/" + name); }

  diary seen;
  std::vector<caf::actor> handles;
  stepped_node node;
  caf::actor root;
};

}  // namespace

TEST_CASE("supervisor: given a failed child, then only that child is restarted, after its back-off") {
  toy_tree t;
  t.end(1);
  CHECK(t.take() == diary{"-b"});
  CHECK(t.shown("b").state == "restarting");
  CHECK(t.shown("b").waits_ms > 0);
  t.node.advance(milliseconds(10));
  CHECK(t.take() == diary{"+b"});
  CHECK(t.shown("b").state == "running");
  CHECK(t.shown("b").restarts == 1);
  CHECK_FALSE(t.shown("b").last_failure.empty());
}

TEST_CASE("supervisor: given more failures than the intensity allows, then it ends its children in reverse order, and itself") {
  toy_tree t;
  for (const std::size_t i : {1U, 0U}) {  // failures of any child count
    t.end(i);
    t.node.advance(milliseconds(10));
    CHECK(t.take().size() == 2);
  }
  t.end(1);
  t.node.advance(milliseconds(50));
  const auto seen = t.take();
  REQUIRE(seen.size() == 4);
  CHECK(seen.front() == "-b");
  CHECK(std::find(seen.begin(), seen.end(), "-toy") != seen.end());
  CHECK(std::find(seen.begin(), seen.end(), "+b") == seen.end());
}

TEST_CASE("supervisor: an isolated failure restarts its child and never escalates, however often it occurs") {
  toy_tree t;
  for (int i = 0; i < 5; ++i) {
    t.end(2);
    t.node.advance(milliseconds(10));
    CHECK(t.take() == diary{"-isolated", "+isolated"});
  }
  t.end(1);
  t.node.advance(milliseconds(10));
  CHECK(t.take() == diary{"-b", "+b"});
}

}  // namespace crema::supervisor_test
