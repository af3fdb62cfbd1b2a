// Transfers a file to another node over a dedicated connection. The receiver keeps an incomplete file as NAME.part. A retry skips the bytes
// in that file if the sender and the receiver compute the same digest of those bytes.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "cluster/transport/connection.hpp"
#include "cluster/transport/frame.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/encoding/codec.hpp"
#include "storage/kv/directory/durable_file.hpp"
#include "storage/store.hpp"

namespace crema::cluster {

namespace {

namespace fs = std::filesystem;

// Reads or writes a file sequentially, in pieces of frame_payload_max bytes, and maintains a digest of all pieces before the current
// position. Only one thread at a time may use it.
class file_pieces {
 public:
  /// `flags` are the flags of open(2). The constructor and all functions that do I/O throw storage_error.
  file_pieces(const fs::path& path, int flags) : path_(path), file_(::open(path.c_str(), flags | O_CLOEXEC, storage::private_file_mode)) {
    if (file_ < 0) reject("open");
  }

  ~file_pieces() { ::close(file_); }
  file_pieces(const file_pieces&) = delete;
  file_pieces& operator=(const file_pieces&) = delete;

  /// The current file size.
  std::uint64_t bytes() const {
    struct stat s {};
    if (::fstat(file_, &s) != 0) reject("inspect");
    return static_cast<std::uint64_t>(s.st_size);
  }

  /// The current position. All bytes before it were read or written, and digest() covers them.
  std::uint64_t place() const noexcept { return place_; }
  std::uint64_t digest() const noexcept { return digest_; }

  /// Reads the next piece. Only the last piece of a file may be shorter than the maximum. Returns an empty string at the end of the file.
  std::string read() {
    std::string piece(frame_payload_max, '\0');
    std::size_t filled = 0;
    while (filled < piece.size()) {
      const auto n = ::pread(file_, piece.data() + filled, piece.size() - filled, static_cast<off_t>(place_ + filled));
      if (n == 0) break;
      if (n > 0)
        filled += static_cast<std::size_t>(n);
      else if (errno != EINTR)
        reject("read");
    }
    piece.resize(filled);
    pass(piece);
    return piece;
  }

  /// Reads towards the position `place`, only to compute the digest. One call reads at most 16 pieces, so that it does not occupy the disk
  /// thread for long. Returns true if it has reached `place` or the end of the file.
  bool read_towards(std::uint64_t place) {
    for (int few = 0; few < 16 && place_ < place; ++few)
      if (read().empty()) return true;
    return place_ >= place;
  }

  void write(std::string_view piece) {
    auto at = static_cast<off_t>(place_);
    for (auto rest = piece; !rest.empty();) {
      const auto n = ::pwrite(file_, rest.data(), rest.size(), at);
      if (n < 0 && errno == EINTR) continue;
      if (n < 0) reject("write");
      rest.remove_prefix(static_cast<std::size_t>(n));
      at += n;
    }
    pass(piece);
  }

  void restart() noexcept {
    place_ = 0;
    digest_ = 0;
  }

  /// Truncates the file at the current position, and syncs it.
  void finish() {
    if (::ftruncate(file_, static_cast<off_t>(place_)) != 0 || ::fsync(file_) != 0) reject("sync");
  }

 private:
  void pass(std::string_view piece) noexcept {
    if (piece.empty()) return;
    digest_ = XXH3_64bits_withSeed(piece.data(), piece.size(), digest_);
    place_ += piece.size();
  }

  [[noreturn]] void reject(const char* doing) const {
    const int why = errno;
    throw storage::storage_error(why == ENOSPC || why == EDQUOT ? storage::storage_errc::full : storage::storage_errc::io,
                                 std::string("Cannot ") + doing + " " + path_.string() + ": " + std::strerror(why));
  }

  const fs::path path_;
  const int file_;
  std::uint64_t place_ = 0, digest_ = 0;
};

std::string fixed64(std::uint64_t n) {
  std::string bytes;
  wire::put_fixed64(bytes, n);
  return bytes;
}

// A file name from a peer must not escape the directory.
void check_name(std::string_view name) {
  const auto fits = [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-' || c == '_' || c == '.';
  };
  if (name.empty() || name.size() > 100 || name.front() == '.' || !std::all_of(name.begin(), name.end(), fits))
    throw decode_error("invalid file name for a transfer between nodes");
}

// Returns the number of pieces in `bytes`, counting a shorter last piece.
std::uint32_t pieces_in(std::uint64_t bytes) { return static_cast<std::uint32_t>((bytes + frame_payload_max - 1) / frame_payload_max); }

fs::path part_of(const fs::path& path) { return path.string() + ".part"; }

std::shared_ptr<file_pieces> open_part(const fs::path& path, std::uint64_t bytes) {
  storage::make_private_directories(path.parent_path());
  auto part = std::make_shared<file_pieces>(part_of(path), O_RDWR | O_CREAT);
  if (bytes > part->bytes() && bytes - part->bytes() > fs::space(path.parent_path()).available)
    throw storage::storage_error(storage::storage_errc::full, "There is no space for a file of " + std::to_string(bytes) + " bytes in " +
                                                                  path.parent_path().string() + "; free disk space");
  return part;
}

void put_in_place(file_pieces& part, const fs::path& path, std::uint64_t bytes, std::uint64_t digest) {
  if (part.place() != bytes || part.digest() != digest) {
    storage::remove_file(part_of(path));
    throw storage::storage_error(storage::storage_errc::corrupt,
                                 path.filename().string() +
                                     " was discarded after its transfer from another node, because its size or checksum differs from the "
                                     "sender's; if this happens again, check the disks of both nodes");
  }
  part.finish();
  storage::rename_durably(part_of(path), path);
}

class file_sender : public connection_handler, public std::enable_shared_from_this<file_sender> {
 public:
  file_sender(engine& e, std::shared_ptr<file_pieces> file, std::string name, std::function<void(const std::string& error)> done)
      : engine_(e), file_(std::move(file)), name_(std::move(name)), done_(std::move(done)), pace_(e.io) {}

  void on_frame(connection& c, const frame& f) override {
    if (f.kind == frame_kind::welcome) return c.send({frame_kind::file_offer, 0, fixed64(file_->bytes()) + name_});
    if (f.kind == frame_kind::file_have) return skip(c, f.number, wire::reader(f.payload).fixed64());
    if (f.kind == frame_kind::file_arrived) {
      arrived_ = true;
      return c.close("the file has arrived");
    }
    if (f.kind != frame_kind::pong) throw_bad_frame(f);
  }

  void on_written(connection& c) override {
    if (std::exchange(writes_piece_, false)) read_next(c);
  }

  void on_tick(connection& c) override { c.send({frame_kind::ping, 0, {}}); }
  void on_closed(const std::string& why) override { done_(arrived_ ? std::string() : why); }

 private:
  // Reads the part that the receiver already has, only to compute its digest.
  void skip(connection& c, std::uint32_t pieces, std::uint64_t digest) {
    engine_.on_disk(
        c, [file = file_, pieces] { return file->read_towards(pieces * std::uint64_t{frame_payload_max}); },
        [self = shared_from_this(), &c, pieces, digest](bool there) {
          if (!there) return self->skip(c, pieces, digest);
          const auto& file = *self->file_;
          if (file.place() != pieces * std::uint64_t{frame_payload_max} || file.digest() != digest)
            self->file_->restart();  // the receiver's partial data belong to another file
          self->read_next(c);
        });
  }

  void read_next(connection& c) {
    engine_.on_disk(
        c, [file = file_] { return file->read(); },
        [self = shared_from_this(), &c](std::string piece) {
          if (piece.empty()) return c.send({frame_kind::file_end, pieces_in(self->file_->place()), fixed64(self->file_->digest())});
          self->send_at(c.shared_from_this(), std::move(piece));
        });
  }

  void send_at(std::shared_ptr<connection> c, std::string piece) {
    pace_.expires_at(engine_.reserve(piece.size()));
    pace_.async_wait([self = shared_from_this(), c = std::move(c), piece = std::move(piece)](const error_code&) {
      if (c->closed()) return;
      self->writes_piece_ = true;
      c->send({frame_kind::file_chunk, pieces_in(self->file_->place() - piece.size()), piece});
    });
  }

  engine& engine_;
  const std::shared_ptr<file_pieces> file_;
  const std::string name_;
  const std::function<void(const std::string& error)> done_;
  net::steady_timer pace_;
  bool writes_piece_ = false, arrived_ = false;
};

class file_receiver : public connection_handler, public std::enable_shared_from_this<file_receiver> {
 public:
  file_receiver(engine& e, std::string node) : engine_(e), node_(std::move(node)) {}

  void on_frame(connection& c, const frame& f) override {
    if (f.kind == frame_kind::ping) return;  // on_tick() sends the pongs
    if (f.kind == frame_kind::file_offer && !file_) return handle_offer(c, f);
    if (!file_ || (f.kind != frame_kind::file_chunk && f.kind != frame_kind::file_end)) throw_bad_frame(f);
    if (f.number == 0) file_->restart();  // the sender starts over, because the partial data belong to another file
    if (f.number != pieces_in(file_->place())) throw_bad_frame(f);
    if (f.kind == frame_kind::file_chunk) return handle_chunk(c, f);
    finish(c, wire::reader(f.payload).fixed64());
  }

  /// Pings are not read while the disk is busy, so send pongs to show that this side is alive.
  void on_tick(connection& c) override { c.send({frame_kind::pong, 0, {}}); }

  void on_closed(const std::string& why) override {
    telemetry::log(telemetry::level::info, "the connection for an incoming file transfer was closed",
                   {{"node", node_}, {"file", path_.filename()}, {"why", why}});
  }

 private:
  void handle_offer(connection& c, const frame& f) {
    wire::reader in(f.payload);
    bytes_ = in.fixed64();
    check_name(in.rest());
    path_ = engine_.owner.directory / in.rest();
    // Close any older connection that is receiving the same file: its sender has restarted the transfer, or another node sends the file
    // now. The disk thread runs the older connection's pending writes before the work of this connection.
    std::erase_if(engine_.incoming_files, [](const auto& one) { return one.second.expired(); });
    if (const auto old = std::exchange(engine_.incoming_files[path_.filename()], c.weak_from_this()).lock())
      old->close("a new transfer of the same file has started");
    c.stop_reading();
    engine_.on_disk(
        c, [path = path_, bytes = bytes_] { return open_part(path, bytes); },
        [self = shared_from_this(), &c](std::shared_ptr<file_pieces> part) {
          self->file_ = std::move(part);
          self->hash_partial_file(c, static_cast<std::uint32_t>(self->file_->bytes() / frame_payload_max));  // only complete pieces
        });
  }

  void hash_partial_file(connection& c, std::uint32_t pieces) {
    engine_.on_disk(
        c, [file = file_, pieces] { return file->read_towards(pieces * std::uint64_t{frame_payload_max}); },
        [self = shared_from_this(), &c, pieces](bool there) {
          if (!there) return self->hash_partial_file(c, pieces);
          c.send({frame_kind::file_have, pieces_in(self->file_->place()), fixed64(self->file_->digest())});
          c.resume_reading();
        });
  }

  void handle_chunk(connection& c, const frame& f) {
    if (f.payload.size() > bytes_ - file_->place()) throw_bad_frame(f);
    c.stop_reading();
    engine_.on_disk(
        c,
        [file = file_, piece = std::string(f.payload)] {
          file->write(piece);
          return true;
        },
        [&c](bool) { c.resume_reading(); });
  }

  void finish(connection& c, std::uint64_t digest) {
    c.stop_reading();
    engine_.on_disk(
        c,
        [file = file_, path = path_, bytes = bytes_, digest] {
          put_in_place(*file, path, bytes, digest);
          return true;
        },
        [self = shared_from_this(), &c](bool) {
          c.send({frame_kind::file_arrived, 0, {}});
          c.resume_reading();
          self->engine_.events.file(self->node_, self->path_);
        });
  }

  engine& engine_;
  const std::string node_;
  fs::path path_;
  std::uint64_t bytes_ = 0;  // the size of the complete file
  std::shared_ptr<file_pieces> file_;
};

}  // namespace

std::shared_ptr<connection_handler> make_file_sender(engine& e, const fs::path& file, std::string name,
                                                     std::function<void(const std::string& error)> done) {
  return std::make_shared<file_sender>(e, std::make_shared<file_pieces>(file, O_RDONLY), std::move(name), std::move(done));
}

std::shared_ptr<connection_handler> make_file_receiver(engine& e, std::string node) {
  return std::make_shared<file_receiver>(e, std::move(node));
}

}  // namespace crema::cluster
