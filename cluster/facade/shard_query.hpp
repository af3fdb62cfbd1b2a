// The messages of a remote read. shard_reader sends them, and the reader of a node with a replica answers them.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "actors/network/requests/message_kind.hpp"
#include "cluster/byte_layout.hpp"
#include "core/encoding/reply_codec.hpp"
#include "storage/queries/cut_snapshot.hpp"

namespace crema::storage {

void layout(auto& io, cluster::is<cut_scope> auto& s) { io(s.states, s.sources, s.views); }
void layout(auto& io, cluster::is<cut_start> auto& s) { io(s.end, s.least_cut, s.has_view, s.has_lagging_view, s.view_positions); }
void layout(auto& io, cluster::is<cut_progress> auto& p) { io(p.steps, p.least_cut, p.has_intents); }

}  // namespace crema::storage

namespace crema::cluster {

/// The kind of a remote read, which is the first byte of the query. FROZEN: formats/peer-protocol.md describes the remaining bytes and
/// the responses.
enum class query_kind : std::uint8_t {
  value = 1,     ///< the value of one key
  entries = 3,   ///< the entries of a table, starting at a key
  last_entry,    ///< the last entry of a table before a key
  count,         ///< the number of a table's entries
  page,          ///< a page of a collection or of a finder's results
  old_ids,       ///< the ids from before a resharding (storage/layout/shard_map.hpp)
  copy,          ///< starts a copy of the whole state for a backup, and reports whether the copy is finished
  piece,         ///< a chunk of a finished copy
  row,           ///< one row, if it is readable (see derived_catalog::read_row), and whether its aggregate has an intent
  open_entries,  ///< intents or commit decisions (storage/layout/open_records.hpp)
  history,       ///< a record of the journal, and the earlier records of its aggregate
  resume,        ///< the response to a read that was still running (long_reads.hpp)
  // The remaining kinds concern a pinned snapshot (pin_table.hpp), whose id follows the kind.
  pin,
  advance,  ///< cut_snapshot::advance()
  records,  ///< cut_snapshot::records_from()
  project,  ///< cut_snapshot::project()
  pinned,   ///< a `row` or a `page` of the snapshot
  renew,    ///< extends the lease
  release,
};

struct shard_answer {
  result<std::string> is;
  std::uint64_t running = 0;  ///< if not 0, the read has no result yet, and the reader must ask again with this number

  std::string encode() const {
    if (running != 0) return cluster::encode(std::uint8_t{2}, running);
    auto out = cluster::encode(is.ok());
    is ? void(out.append(*is)) : put_rejection(out, is.why());
    return out;
  }
  static shard_answer decode(std::string_view bytes) {
    wire::reader in(bytes);
    const auto form = in.byte();
    if (form == 0) return {read_rejection(in)};
    return form == 2 ? shard_answer{std::string(), in.varint()} : shard_answer{std::string(in.rest())};
  }
};

/// A remote read. The request layer may send it again while a long scan is still running. It is declared single_flight, so that the
/// repeated request does not occupy a second thread.
struct shard_query {
  static constexpr auto kind = actors::message_kind::shard_query;
  static constexpr auto repeats = actors::repetition::single_flight;
  using response = shard_answer;

  std::string asked;  ///< a query_kind, followed by its arguments

  query_kind what() const { return static_cast<query_kind>(asked.front()); }
  std::string encode() const { return asked; }
  static shard_query decode(std::string_view bytes) {
    if (bytes.empty()) throw decode_error("a node sent an empty query");
    return {std::string(bytes)};
  }
};

/// These callbacks are called once, on any thread. They must not block, because they may run on the thread that delivers all responses.
using answer_handler = std::function<void(shard_answer)>;
using reply = std::function<void(result<std::string>)>;

/// Decodes a response with `read`, which returns a T or throws decode_error. An exception is returned as a rejection.
template <class T, class Read>
result<T> decoded(const result<std::string>& answer, Read read) try {
  if (!answer) return answer.why();
  return read(std::string_view(*answer));
} catch (const std::exception& e) { return rejection::failed(e.what()); }

}  // namespace crema::cluster
