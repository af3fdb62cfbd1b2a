#include "storage/lmdb/page_check.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "storage/directory/data_directory.hpp"
#include "storage/lmdb/lmdb_error.hpp"
#include "storage/lmdb/pages.hpp"
#include "storage/tables/layout.hpp"

namespace crema::storage {

namespace {

// Of the two meta pages: see LMDB's mdb.c, MDB_meta.
constexpr std::size_t meta_bytes = 136;
constexpr std::uint32_t lmdb_magic = 0xBEEFC0DE, lmdb_version = 1;
constexpr std::size_t depth_max = 32;  // as LMDB's: bounds the recursion, one page in memory each
constexpr std::size_t list_piece = 8192;

struct meta {
  std::size_t page_bytes = 0;
  tree free_pages, tables;
  std::uint64_t last_page = 0, transaction = 0;
};

class opened_file {
 public:
  explicit opened_file(const std::filesystem::path& path) : file_(open(path.c_str(), O_RDONLY | O_CLOEXEC)) {
    if (file_ < 0) check(errno, "open the data file");
    const auto end = lseek(file_, 0, SEEK_END);
    size_ = end < 0 ? 0 : static_cast<std::uint64_t>(end);
  }
  ~opened_file() { close(file_); }
  opened_file(const opened_file&) = delete;
  opened_file& operator=(const opened_file&) = delete;

  std::uint64_t size() const noexcept { return size_; }
  bool read(std::uint64_t at, std::size_t bytes, std::string& into) const { return read_file(file_, at, bytes, into); }

 private:
  int file_;
  std::uint64_t size_ = 0;
};

// LMDB's keys: bytes, or in the list of free pages numbers of transactions.
bool is_less(bool numbers, std::string_view a, std::string_view b) {
  if (!numbers) return a < b;
  return number_at<std::uint64_t>(a, 0) < number_at<std::uint64_t>(b, 0);
}

class checker {
 public:
  explicit checker(const std::filesystem::path& path) : file_(path) {}

  page_report run() {
    meta_ = newest_meta();
    used_.resize(static_cast<std::size_t>(file_.size() / meta_.page_bytes));
    walk_tables();
    walk_free_pages();
    return std::move(report_);
  }

 private:
  // A tree being walked, and what it turned out to have.
  struct walk {
    std::string name;
    std::optional<table> of;
    const tree* told = nullptr;
    bool numbers = false;  // its keys are
    tree found;
    bool sound = true;
  };
  using bound = std::optional<std::string>;

  void fault(walk& w, std::uint64_t page, const std::string& what) {
    w.sound = false;
    if (w.of) report_.damaged[static_cast<std::size_t>(*w.of)] = true;
    if (!w.of && w.name == tables_name) report_.damaged.fill(true);
    ++report_.faults_total;
    if (report_.faults.size() < page_report::faults_max)
      report_.faults.push_back("Page " + std::to_string(page) + " of " + w.name + " " + what + ".");
  }

  // ---- the two meta pages: the one of the later transaction counts

  std::optional<meta> meta_at(std::uint64_t at) const {
    std::string bytes;
    if (!file_.read(at, header_bytes + meta_bytes, bytes)) return std::nullopt;
    if ((number_at<std::uint16_t>(bytes, 10) & meta_page) == 0 || number_at<std::uint32_t>(bytes, 16) != lmdb_magic ||
        number_at<std::uint32_t>(bytes, 20) != lmdb_version)
      return std::nullopt;
    meta m;
    m.page_bytes = number_at<std::uint32_t>(bytes, 40);
    m.free_pages = tree_at(bytes, 40);
    m.tables = tree_at(bytes, 40 + tree_bytes);
    m.last_page = number_at<std::uint64_t>(bytes, 40 + 2 * tree_bytes);
    m.transaction = number_at<std::uint64_t>(bytes, 48 + 2 * tree_bytes);
    return m;
  }
  meta newest_meta() const {
    const auto is_size = [](std::size_t n) { return n >= 512 && n <= 65536 && (n & (n - 1)) == 0; };
    const auto first = meta_at(0);
    const auto second = first && is_size(first->page_bytes) ? meta_at(first->page_bytes) : std::nullopt;
    if (!second || second->page_bytes != first->page_bytes)
      throw storage_error(storage_errc::format,
                          "The beginning of the data file is not LMDB's: it is another program's, or destroyed; "
                          "point crema at a directory that it made, or restore a backup.");
    return first->transaction < second->transaction ? *second : *first;
  }

  // ---- pages

  // Reads a page that nothing has led to yet. False: it is a fault, which has been told.
  bool take_page(walk& w, std::uint64_t page, std::uint16_t kind, std::string& into) {
    if (!claim(w, page)) return false;
    if (!file_.read(page * meta_.page_bytes, meta_.page_bytes, into)) return fault(w, page, "cannot be read from the disk"), false;
    if (!is_page(into, page, kind)) return fault(w, page, "is not what the tree leads to: it was overwritten, or never written"), false;
    return true;
  }
  bool claim(walk& w, std::uint64_t page) {
    if (page < 2 || page > meta_.last_page) return fault(w, page, "cannot be: the store has " + std::to_string(meta_.last_page + 1)), false;
    if (page >= used_.size()) return fault(w, page, "is behind the end of the file, which was cut short"), false;
    if (used_[page]) return fault(w, page, "is in use twice"), false;
    return used_[page] = true;
  }

  // ---- trees

  // on_entry(page, node): of each that is sound, in the order of the keys.
  template <class OnEntry>
  void walk_tree(walk& w, OnEntry on_entry) {
    const auto& told = *w.told;
    if (told.root == no_page) {
      if (told.entries != 0) fault(w, 0, "is missing: the tree has no root");
      return;
    }
    if (told.depth == 0 || told.depth > depth_max) return fault(w, told.root, "cannot be the root of a tree of such a depth");
    if (!w.numbers && told.flags != 0) return fault(w, told.root, "is the root of a tree of another kind");
    walk_page(w, told.root, 1, std::nullopt, std::nullopt, on_entry);
    const auto& found = w.found;
    if (w.sound && (found.entries != told.entries || found.branch_pages != told.branch_pages || found.leaf_pages != told.leaf_pages ||
                    found.overflow_pages != told.overflow_pages))
      fault(w, told.root,
            "and those below have " + std::to_string(found.entries) + " entries, where " + std::to_string(told.entries) +
                " should be, or other pages than should be");
  }

  // All keys below lie from `from` on and before `to`.
  template <class OnEntry>
  void walk_page(walk& w, std::uint64_t page, std::size_t depth, const bound& from, const bound& to, OnEntry& on_entry) {
    const bool leaf = depth == w.told->depth;
    std::string bytes;
    if (!take_page(w, page, leaf ? leaf_page : branch_page, bytes)) return;
    ++(leaf ? w.found.leaf_pages : w.found.branch_pages);
    const auto count = nodes_of(bytes);
    // LMDB asserts that a branch leads to two pages or more, but in its own list of free pages.
    if (!count || (!leaf && !w.numbers && *count < 2)) return fault(w, page, "has a damaged head");
    bound last = from;
    for (std::size_t i = 0; i < *count; ++i) {
      const auto n = node_at(bytes, i, leaf);
      if (!n) return fault(w, page, "has a damaged entry");
      const bool has_key = leaf || i > 0;  // the first child of a branch takes all that is smaller
      if (has_key && !fits(w, *n, last, leaf ? i == 0 : i == 1, to)) return fault(w, page, "has keys that are damaged or out of order");
      if (has_key) (last ? *last : last.emplace()).assign(n->key);
      if (leaf) {
        take_entry(w, page, *n, on_entry);
      } else {
        const auto next = i + 1 < *count ? node_at(bytes, i + 1, false) : std::nullopt;
        if (i + 1 < *count && (!next || !is_key(w, next->key))) return fault(w, page, "has a damaged entry");
        walk_page(w, n->child, depth + 1, has_key ? last : from, next ? bound(std::string(next->key)) : to, on_entry);
      }
    }
  }

  static bool is_key(const walk& w, std::string_view key) { return w.numbers ? key.size() == sizeof(std::uint64_t) : !key.empty(); }

  // `may_equal`: the key is the first of its page, and may be the bound itself.
  static bool fits(const walk& w, const node& n, const bound& last, bool may_equal, const bound& to) {
    if (!is_key(w, n.key)) return false;
    if (last && is_less(w.numbers, n.key, *last)) return false;
    if (last && !may_equal && !is_less(w.numbers, *last, n.key)) return false;
    return !to || is_less(w.numbers, n.key, *to);
  }

  template <class OnEntry>
  void take_entry(walk& w, std::uint64_t page, const node& n, OnEntry& on_entry) {
    ++w.found.entries;
    if ((n.flags & big_data) != 0 && !take_big(w, n)) return;
    on_entry(page, n);
  }
  bool take_big(walk& w, const node& n) {
    const auto first = number_at<std::uint64_t>(n.data, 0);
    const auto needed = pages_for(n.data_size, meta_.page_bytes);
    std::string head;
    if (!take_page(w, first, overflow_page, head)) return false;
    const std::uint64_t has = number_at<std::uint32_t>(head, 12);
    if (has < needed) return fault(w, first, "has fewer pages behind it than its value needs"), false;
    w.found.overflow_pages += has;
    for (std::uint64_t i = 1; i < has; ++i) {
      if (!claim(w, first + i)) return false;
      if (!file_.read((first + i) * meta_.page_bytes, meta_.page_bytes, head))
        return fault(w, first + i, "cannot be read from the disk"), false;
    }
    return true;
  }

  // ---- what the trees are

  void walk_tables() {
    std::array<std::optional<tree>, table_count> tables;
    walk all{tables_name, {}, &meta_.tables, false, {}, true};
    walk_tree(all, [&](std::uint64_t page, const node& n) {
      std::size_t t = 0;
      while (t < table_count && name_of(static_cast<table>(t)) != n.key) ++t;
      if (t == table_count) return;  // not a table of ours: a mark, or what another program put there
      if ((n.flags & sub_data) == 0 || n.data_size != tree_bytes) return fault(all, page, "has a table that is none");
      tables[t] = tree_at(n.data, 0);
    });
    for (std::size_t t = 0; t < table_count; ++t) {
      if (!tables[t]) continue;  // the store makes it
      const auto of = static_cast<table>(t);
      walk one{"table '" + std::string(name_of(of)) + "'", of, &*tables[t], false, {}, true};
      walk_tree(one, [&](std::uint64_t page, const node& n) {
        if ((n.flags & ~big_data) != 0) return fault(one, page, "has an entry of no known kind");
        if (of == table::journal && !report_.damaged[t] && n.key.size() == sizeof(std::uint64_t))
          report_.journal_sound_to = tail_number(n.key);
      });
    }
  }

  // A page that is free and in use would be overwritten by the next commit.
  void walk_free_pages() {
    walk w{"the list of free pages", {}, &meta_.free_pages, true, {}, true};
    walk_tree(w, [&](std::uint64_t page, const node& n) { check_free(w, page, n); });
  }

  // A list is a count and so many numbers of pages, and sometimes room behind them. It is read in pieces, as it may be long.
  void check_free(walk& w, std::uint64_t page, const node& n) {
    constexpr std::uint64_t number = sizeof(std::uint64_t);
    const bool big = (n.flags & big_data) != 0;
    const auto begin = big ? number_at<std::uint64_t>(n.data, 0) * meta_.page_bytes + header_bytes : 0;
    std::string bytes;
    const auto piece_from = [&](std::uint64_t at) -> std::string_view {
      if (!big) return n.data.substr(static_cast<std::size_t>(at));
      return file_.read(begin + at, std::min<std::size_t>(list_piece, n.data_size - at), bytes) ? bytes : std::string_view{};
    };
    std::uint64_t end = number;  // known once the count is
    for (std::uint64_t at = 0; at < end;) {
      const auto piece = piece_from(at);
      if (piece.size() < number) return fault(w, page, "has a list without its end");
      for (std::size_t i = 0; i + number <= piece.size() && at < end; i += number, at += number) {
        const auto value = number_at<std::uint64_t>(piece, i);
        if (at > 0 && !take_free(w, value)) return;
        if (at == 0 && value >= n.data_size / number) return fault(w, page, "has a list without its end");
        if (at == 0) end += value * number;
      }
    }
  }
  bool take_free(walk& w, std::uint64_t page) {
    if (page < 2 || page > meta_.last_page) return fault(w, page, "cannot be free: there is no such page"), false;
    if (page >= used_.size()) return true;  // it was never written
    if (used_[page]) return fault(w, page, "is in use, or free twice"), false;
    return used_[page] = true;
  }

  static constexpr const char* tables_name = "the list of tables";

  const opened_file file_;
  meta meta_;
  std::vector<bool> used_;
  page_report report_;
};

// These say how to read the journal, and what of it is in the log.
bool can_begin(const page_report& pages) {
  return !pages.is_damaged(table::meta) && !pages.is_damaged(table::schemas) && !pages.is_damaged(table::applied);
}

// The last offset of a damaged journal that can be restored; 0: there is none. Reading ends at the first record behind a target, so that
// must lie in a sound block, too.
std::uint64_t last_before_damage(const page_report& pages) {
  return can_begin(pages) && pages.journal_sound_to > 1 ? pages.journal_sound_to - 1 : 0;
}

}  // namespace

page_report check_pages(const std::filesystem::path& data_file) { return checker(data_file).run(); }

std::optional<page_report> look_at_pages(const std::filesystem::path& directory) {
  const auto file = directory / data_file_name;
  std::error_code none;
  if (!std::filesystem::is_regular_file(file, none) || std::filesystem::file_size(file, none) == 0) return std::nullopt;
  const directory_lock nobody_writes(directory, directory_use::read);
  return check_pages(file);
}

verify_report report_of(const page_report& pages) {
  verify_report report;
  report.readable = false;
  report.faults = pages.faults;
  report.faults_total = pages.faults_total;
  report.advice = "nothing else was looked at, as the file cannot be read to its end; ";
  if (can_begin(pages) && !pages.is_damaged(table::journal))
    report.advice += "the journal can: 'crema restore' from this directory makes everything else anew";
  else if (const auto last = last_before_damage(pages); last > 0)
    report.advice +=
        "restore a backup, or what lies before the damage with 'crema restore' from this directory --to " + std::to_string(last);
  else
    report.advice += "restore a backup";
  return report;
}

void require_readable(const std::filesystem::path& backup, const restore_target& target) {
  const auto pages = look_at_pages(backup);
  if (!pages || (can_begin(*pages) && !pages->is_damaged(table::journal))) return;
  const auto last = last_before_damage(*pages);
  if (last > 0 && target.sequence && *target.sequence <= last) return;
  throw storage_error(storage_errc::corrupt,
                      "The journal in " + backup.string() + " is damaged: " + pages->faults.front() + " " +
                          (last > 0 ? "Restore what lies before the damage with --to " + std::to_string(last) + ", or from another backup."
                                    : "Restore another backup."));
}

void require_sound_pages(const std::filesystem::path& directory, const std::string& doubt) {
  const auto pages = check_pages(directory / data_file_name);
  if (!pages.sound()) refuse_what_is_not_whole(doubt, report_of(pages));
}

}  // namespace crema::storage
