// The proof that the processes of a node have ended. The peers that are killed or paused are real processes.
#include "cluster/transport/peer_processes.hpp"

#include <sys/wait.h>

#include <array>
#include <csignal>

#include "core/base/process/process.hpp"
#include "tests/cluster/transport/connected_node.hpp"

namespace crema::cluster::peer_processes_test {

namespace {

// The transport of the node "n2" in a child process. Create it while this process has only one thread.
class child_node {
 public:
  child_node() {
    std::array<int, 2> ends{};
    REQUIRE(::pipe(ends.data()) == 0);
    pid_ = ::fork();
    REQUIRE(pid_ >= 0);
    if (pid_ == 0) serve(ends[1]);
    ::close(ends[1]);
    std::array<char, 64> text{};
    const auto length = ::read(ends[0], text.data(), text.size());
    ::close(ends[0]);
    REQUIRE(length > 0);
    address_.assign(text.data(), static_cast<std::size_t>(length));
  }
  ~child_node() {
    ::kill(pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
  }
  child_node(const child_node&) = delete;
  child_node& operator=(const child_node&) = delete;
  child_node(child_node&&) = delete;
  child_node& operator=(child_node&&) = delete;

  const std::string& address() const { return address_; }
  /// Sends SIGSTOP or SIGKILL, and waits for its effect. A killed child stays a zombie, as it does under a slow parent.
  void receive(int signal) const {
    REQUIRE(::kill(pid_, signal) == 0);
    siginfo_t found{};
    REQUIRE(::waitid(P_PID, static_cast<id_t>(pid_), &found, (signal == SIGSTOP ? WSTOPPED : WEXITED) | WNOWAIT) == 0);
  }

 private:
  [[noreturn]] void serve(int report_to) const noexcept {
    const auto ignore = [](const auto&...) {};
    const auto opened = open_transport(in_plain_text(), {"ours", "cafeteria", "n2", directory_.path}, {ignore, ignore, ignore});
    const auto at = opened->address();
    if (::write(report_to, at.data(), at.size()) < 0) ::_exit(1);
    while (true) ::pause();
  }

  scratch_directory directory_;
  pid_t pid_ = 0;
  std::string address_;
};

// Accepts a connection as the node "n2" on another host: the process has no beacon on this kernel.
std::unique_ptr<raw_connection> welcome_from_afar(const raw_listener& listener) {
  auto accepted = std::make_unique<raw_connection>(listener.accept());
  REQUIRE(accepted->next());
  accepted->send({frame_kind::welcome, peer_protocol_version, encode(welcome{"n2", 0, process::random_number() | 1U})});
  return accepted;
}

}  // namespace

TEST_CASE("peer processes: given a peer on this kernel, then it has ended once it is killed, and not while it is paused") {
  const child_node n2;
  connected_node n1("n1", in_plain_text(500ms));
  CHECK_FALSE(n1.on.has_ended("n2"));
  n1.dial("n2", n2.address());
  REQUIRE(n1.up("n2"));
  CHECK_FALSE(n1.on.has_ended("n2"));

  n2.receive(SIGSTOP);
  REQUIRE(n1.lost("n2"));
  CHECK_FALSE(n1.on.has_ended("n2"));

  n2.receive(SIGKILL);
  CHECK(n1.on.has_ended("n2"));
}

TEST_CASE("peer processes: given a peer that has ended, when its next process sends a message, then it has not ended") {
  const child_node first;
  connected_node n1("n1");
  n1.dial("n2", first.address());
  REQUIRE(n1.up("n2"));
  first.receive(SIGKILL);
  REQUIRE(n1.lost("n2"));
  REQUIRE(n1.on.has_ended("n2"));

  connected_node second("n2");  // n1 does not know its address, so there is only an incoming connection
  second.dial("n1", n1.on.address());
  REQUIRE(second.up("n1"));
  REQUIRE(second.on.send("n1", 0, "back"));
  REQUIRE(n1.messages(1).size() == 1);
  CHECK_FALSE(n1.on.has_ended("n2"));
}

TEST_CASE("peer processes: given a peer on another host, then it has ended only if it has said that it is stopping") {
  const raw_listener n2;
  connected_node n1("n1");
  n1.dial("n2", n2.address);
  const auto first = welcome_from_afar(n2);
  REQUIRE(n1.up("n2"));
  first->reset();
  REQUIRE(n1.lost("n2"));
  CHECK_FALSE(n1.on.has_ended("n2"));

  const auto second = welcome_from_afar(n2);
  REQUIRE(n1.up("n2"));
  second->send({frame_kind::rejected, 0, "it is stopping"});
  REQUIRE(n1.lost("n2"));
  CHECK(n1.on.has_ended("n2"));

  n1.on.note_relayed_message("n2");
  CHECK_FALSE(n1.on.has_ended("n2"));
}

TEST_CASE("peer processes: given a cut connection, then the peer has not ended until it stops") {
  connected_node n1("n1");
  std::optional<connected_node> n2(std::in_place, "n2");
  n1.dial("n2", n2->on.address());
  REQUIRE(n1.up("n2"));
  n1.on.fire_fault("n2", {.cut = true});
  REQUIRE(n1.lost("n2"));
  CHECK_FALSE(n1.on.has_ended("n2"));
  n2.reset();
  CHECK(n1.on.has_ended("n2"));
}

TEST_CASE("peer processes: a late handshake of an old process does not replace a process that was added after the dial") {
  peer_processes known(process::random_number());
  const auto old_process = process::random_number();
  const auto dialled_at = std::chrono::steady_clock::now();
  known.add("n2", process::random_number());
  known.add_successor("n2", old_process, dialled_at);
  known.record_stop("n2", old_process);
  CHECK_FALSE(known.have_ended("n2"));
}

}  // namespace crema::cluster::peer_processes_test
