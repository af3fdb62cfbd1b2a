// The part of a host that is for nodes without a replica: the leader tells them who leads, who is there, and how far the shard has come.
#include <utility>

#include "cluster/host/shard_host.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/directory/durable_file.hpp"
#include "storage/journal/journal_reader.hpp"
#include "storage/tables/format.hpp"

namespace crema::cluster {

namespace {

constexpr std::chrono::milliseconds news_every{20};      // at the most, while the state changes
constexpr std::chrono::milliseconds news_are_old{1000};  // each announcement is answered by some, five times a second

}  // namespace

shard_news shard_host::own_news() const {
  const auto history = storage::find_history(replica_->state()).value_or("");
  const auto now = replica_->state().read();
  return {replica_->cluster(), replica_->agreement().status().term,
          replica_->applied(), storage::next_sequence(*now),
          own_.replica,        history,
          replica_->who(),     read_nodes(*now),
          read_drained(*now),  parts_.placement.replicas};
}

void shard_host::tell_news() {
  if (parts_.placement.replicas == 0 || news_told_of_ == replica_->applied() || !replica_->is_ready_to_lead()) return;
  const auto now = std::chrono::steady_clock::now();
  if (now - news_told_at_ < news_every) return;
  news_told_at_ = now;
  news_told_of_ = replica_->applied();
  const auto news = own_news();
  for (const auto& [name, row] : news.nodes)
    if (!has(news.who.voters, row.replica)) (void)links_->send(name, news_channel, encode(news));
}

void shard_host::tell_news_to(const std::string& node) {
  if (parts_.placement.replicas != 0 && replica_->is_ready_to_lead()) (void)links_->send(node, news_channel, encode(own_news()));
}

void shard_host::on_news(shard_news news) {
  if (cluster_id() != 0 && cluster_id() != news.cluster) return;
  if (news_ && (news.term < news_->term || news.applied < news_->applied)) return;  // of a leader that was replaced
  if (has_replica_ && has(news.who.voters, own_.replica)) return;
  told_next_sequence_ = std::max(told_next_sequence_.load(), news.next_sequence);
  {
    const std::lock_guard lock(shown_mutex_);
    told_history_ = news.history;
  }
  const bool has_other_nodes = news.nodes != shown_.nodes || news.drained != shown_.drained;
  news_ = std::move(news);
  news_came_at_ = std::chrono::steady_clock::now();
  founding_.reset();
  if (cluster_id() == 0) note_no_replica();
  look_at_replica();
  if (has_other_nodes) look_at_nodes();
}

// A read that has waited for news may go on in the replica here. So that counts only once it has come as far as any news.
void shard_host::look_at_replica() {
  if (noted_cluster_ != 0 && replica_->cluster() != 0) {
    storage::remove_file(parts_.replica.directory / storage::no_replica_file_name);
    noted_cluster_ = 0;
  }
  const bool votes = has(replica_->who().voters, own_.replica);
  if (news_ && votes && replica_->applied() >= news_->applied) news_.reset();
  const bool is_there = !news_ && (votes || (parts_.placement.replicas == 0 && noted_cluster_ == 0));
  if (has_replica_ && !is_there)
    told_next_sequence_ = std::max(told_next_sequence_.load(), storage::next_sequence(*replica_->state().read()));
  has_replica_ = is_there;
}

// Without this note, nodes that start with nothing of the shard could take it for one that has never begun, and begin it again.
void shard_host::note_no_replica() {
  noted_cluster_ = cluster_id() != 0 || !news_ ? cluster_id() : news_->cluster;
  storage::replace_file(parts_.replica.directory / storage::no_replica_file_name, std::to_string(noted_cluster_) + "\n");
  has_replica_ = false;
}

bool shard_host::has_fresh_news() const {
  return news_ && std::chrono::steady_clock::now() - news_came_at_ < news_are_old && replica_->agreement().status().as != role::leader;
}

std::string shard_host::told_history() const {
  const std::lock_guard lock(shown_mutex_);
  return told_history_;
}

}  // namespace crema::cluster
