#include "storage/kv/lmdb/page_check.hpp"

#include <endian.h>
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "core/base/text/program_name.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/durable_file.hpp"
#include "storage/kv/lmdb/data_file.hpp"

namespace crema::storage {

namespace {

// The structures of an LMDB file: see MDB_page, MDB_node and MDB_db in LMDB's mdb.c. The parsers below never read beyond the bytes that
// they are given.
constexpr std::size_t header_bytes = 16, tree_bytes = 48, node_bytes = 8, key_bytes_max = 511;
constexpr std::uint16_t branch_page = 0x01, leaf_page = 0x02, overflow_page = 0x04, meta_page = 0x08, kinds = 0x6F;
constexpr std::uint16_t big_data = 0x01, sub_data = 0x02;  // flags of a node in a leaf page
constexpr std::uint64_t no_page = ~std::uint64_t{0};

template <class Int>
Int number_at(std::string_view bytes, std::size_t at) {
  Int n;
  std::memcpy(&n, bytes.data() + at, sizeof n);
  return n;
}

struct tree {
  std::uint16_t flags = 0, depth = 0;
  std::uint64_t branch_pages = 0, leaf_pages = 0, overflow_pages = 0, entries = 0, root = no_page;
};

tree tree_at(std::string_view bytes, std::size_t at) {
  return {.flags = number_at<std::uint16_t>(bytes, at + 4),
          .depth = number_at<std::uint16_t>(bytes, at + 6),
          .branch_pages = number_at<std::uint64_t>(bytes, at + 8),
          .leaf_pages = number_at<std::uint64_t>(bytes, at + 16),
          .overflow_pages = number_at<std::uint64_t>(bytes, at + 24),
          .entries = number_at<std::uint64_t>(bytes, at + 32),
          .root = number_at<std::uint64_t>(bytes, at + 40)};
}

// Whether the page header has this number and kind.
bool is_page(std::string_view page, std::uint64_t number, std::uint16_t kind) {
  return number_at<std::uint64_t>(page, 0) == number && (number_at<std::uint16_t>(page, 10) & kinds) == kind;
}

// The node count from the page header; nullopt if it is invalid.
std::optional<std::size_t> nodes_of(std::string_view page) {
  const auto lower = number_at<std::uint16_t>(page, 12), upper = number_at<std::uint16_t>(page, 14);
  if (lower <= header_bytes || lower % 2 != 0 || lower > upper || upper > page.size()) return std::nullopt;
  return (lower - header_bytes) / 2;
}

// A parsed node, checked to lie within its page.
struct node {
  std::string_view key;
  std::uint64_t child = 0;  ///< in a branch page: the number of the child page
  std::uint16_t flags = 0;  ///< in a leaf page: big_data or sub_data
  std::uint32_t data_size = 0;
  std::string_view data;  ///< in a leaf page: the value, or the number of the first overflow page of a big value
};

// Parses node `i` of the page. Returns nullopt if the node extends beyond the page.
std::optional<node> node_at(std::string_view page, std::size_t i, bool leaf) {
  const std::size_t at = number_at<std::uint16_t>(page, header_bytes + 2 * i);
  if (at < number_at<std::uint16_t>(page, 14) || at + node_bytes > page.size()) return std::nullopt;
  const std::uint64_t low = number_at<std::uint16_t>(page, at), high = number_at<std::uint16_t>(page, at + 2);
  const std::size_t key_size = number_at<std::uint16_t>(page, at + 6);
  if (key_size > key_bytes_max || at + node_bytes + key_size > page.size()) return std::nullopt;
  node n;
  n.flags = number_at<std::uint16_t>(page, at + 4);
  n.key = page.substr(at + node_bytes, key_size);
  n.child = low | high << 16U | static_cast<std::uint64_t>(n.flags) << 32U;
  if (!leaf) return n;
  n.data_size = static_cast<std::uint32_t>(low | high << 16U);
  const std::size_t here = (n.flags & big_data) != 0 ? sizeof(std::uint64_t) : n.data_size;
  if (at + node_bytes + key_size + here > page.size()) return std::nullopt;
  n.data = page.substr(at + node_bytes + key_size, here);
  return n;
}

// The number of overflow pages that a value of this size needs.
std::uint64_t pages_for(std::uint32_t data_size, std::size_t page_bytes) { return (header_bytes - 1 + data_size) / page_bytes + 1; }

// Reads exactly `bytes` bytes. Returns false on a read error, or if the file ends earlier.
bool read_file(int file, std::uint64_t at, std::size_t bytes, std::string& into) {
  return read_at(file, at, bytes, into) && into.size() == bytes;
}

// The layout of the two meta pages: see MDB_meta in LMDB's mdb.c.
constexpr std::size_t meta_bytes = 136;
constexpr std::uint32_t lmdb_magic = 0xBEEFC0DE, lmdb_version = 1;
constexpr std::size_t depth_max = 32;  // LMDB's own limit; bounds the recursion, which holds one page per level
constexpr std::size_t list_piece = 8192;

struct meta {
  std::size_t page_bytes = 0;
  tree free_pages, tables;
  std::uint64_t last_page = 0, transaction = 0;
};

// Compares keys as LMDB does: as bytes, or, in the list of free pages, as transaction numbers.
bool is_less(bool numbers, std::string_view a, std::string_view b) {
  if (!numbers) return a < b;
  return number_at<std::uint64_t>(a, 0) < number_at<std::uint64_t>(b, 0);
}

// Walks every tree of a file that no process is writing, and checks that no page is used twice.
class checker {
 public:
  explicit checker(const std::filesystem::path& path) : file_(open_private(path, O_RDONLY)) {
    if (file_.get() < 0) check(errno, "open the data file");
  }

  page_report run() {
    const auto file_bytes = static_cast<std::size_t>(std::max<off_t>(lseek(file_.get(), 0, SEEK_END), 0));
    meta_ = newest_meta();
    used_.resize(file_bytes / meta_.page_bytes);
    walk_tables();
    walk_free_pages();
    return std::move(report_);
  }

 private:
  // The state of the walk through one tree: the counts that its header promises, and the counts that were found.
  struct walk {
    std::string name;
    std::optional<table> of;
    const tree* expected = nullptr;
    bool numbers = false;  // whether the tree's keys are numbers, as in the list of free pages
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

  std::optional<meta> meta_at(std::uint64_t at) const {
    std::string bytes;
    if (!read_file(file_.get(), at, header_bytes + meta_bytes, bytes)) return std::nullopt;
    if ((number_at<std::uint16_t>(bytes, 10) & meta_page) == 0 || number_at<std::uint32_t>(bytes, 16) != lmdb_magic ||
        number_at<std::uint32_t>(bytes, 20) != lmdb_version)
      return std::nullopt;
    return meta{.page_bytes = number_at<std::uint32_t>(bytes, 40),
                .free_pages = tree_at(bytes, 40),
                .tables = tree_at(bytes, 40 + tree_bytes),
                .last_page = number_at<std::uint64_t>(bytes, 40 + 2 * tree_bytes),
                .transaction = number_at<std::uint64_t>(bytes, 48 + 2 * tree_bytes)};
  }
  meta newest_meta() const {
    const auto is_size = [](std::size_t n) { return n >= 512 && n <= 65536 && (n & (n - 1)) == 0; };
    const auto first = meta_at(0);
    const auto second = first && is_size(first->page_bytes) ? meta_at(first->page_bytes) : std::nullopt;
    if (!second || second->page_bytes != first->page_bytes)
      throw storage_error(storage_errc::format,
                          with_program_name("The data file has no LMDB header: it belongs to another program, or is corrupt; use a data "
                                            "directory that crema has created, or restore a backup."));
    return first->transaction < second->transaction ? *second : *first;
  }

  // Reads a page that must not have been visited yet. Returns false after reporting an error.
  bool claim_and_read_page(walk& w, std::uint64_t page, std::uint16_t kind, std::string& into) {
    if (!claim(w, page)) return false;
    if (!read_file(file_.get(), page * meta_.page_bytes, meta_.page_bytes, into)) {
      fault(w, page, "cannot be read from the disk");
      return false;
    }
    if (!is_page(into, page, kind)) {
      fault(w, page, "is not the page that the tree refers to: it was overwritten, or never written");
      return false;
    }
    if (number_at<std::uint16_t>(into, 10) != kind) report_.is_only_readable = true;
    return true;
  }
  bool claim(walk& w, std::uint64_t page) {
    if (page < 2 || page > meta_.last_page) {
      fault(w, page, "is out of range: the store's page count is " + std::to_string(meta_.last_page + 1));
      return false;
    }
    if (page >= used_.size()) {
      fault(w, page, "is beyond the end of the file, which was truncated");
      return false;
    }
    if (used_[page]) {
      fault(w, page, "is in use twice");
      return false;
    }
    return used_[page] = true;
  }

  // Calls on_entry(page, node) for each intact entry, in key order.
  void walk_tree(walk& w, auto on_entry) {
    const auto& expected = *w.expected;
    if (expected.root == no_page) {
      if (!w.numbers &&
          (std::uint64_t{expected.flags} | expected.depth | expected.branch_pages | expected.leaf_pages | expected.overflow_pages) != 0)
        report_.is_only_readable = true;
      if (expected.entries != 0) fault(w, 0, "is missing: the tree has no root");
      return;
    }
    if (expected.depth == 0 || expected.depth > depth_max) return fault(w, expected.root, "is the root of a tree with an invalid depth");
    if (!w.numbers && expected.flags != 0) return fault(w, expected.root, "is the root of a tree with unexpected flags");
    walk_page(w, expected.root, 1, std::nullopt, std::nullopt, on_entry);
    const auto& found = w.found;
    if (w.sound && (found.entries != expected.entries || found.branch_pages != expected.branch_pages ||
                    found.leaf_pages != expected.leaf_pages || found.overflow_pages != expected.overflow_pages))
      fault(w, expected.root,
            "and its descendants have " + std::to_string(found.entries) + " entries where " + std::to_string(expected.entries) +
                " are expected, or an unexpected number of pages");
  }

  // Checks the subtree under `page`. All of its keys must be in the range [from, to).
  void walk_page(walk& w, std::uint64_t page, std::size_t depth, const bound& from, const bound& to, auto& on_entry) {
    const bool leaf = depth == w.expected->depth;
    std::string bytes;
    if (!claim_and_read_page(w, page, leaf ? leaf_page : branch_page, bytes)) return;
    ++(leaf ? w.found.leaf_pages : w.found.branch_pages);
    const auto count = nodes_of(bytes);
    // LMDB asserts that a branch page has at least two children, except in the list of free pages.
    if (!count || (!leaf && !w.numbers && *count < 2)) return fault(w, page, "has a damaged header");
    bound last = from;
    std::size_t filled = number_at<std::uint16_t>(bytes, 14);  // the bytes accounted for; starts at the offset where the page's nodes begin
    for (std::size_t i = 0; i < *count; ++i) {
      const auto n = node_at(bytes, i, leaf);
      if (!n) return fault(w, page, "has a damaged entry");
      filled += (node_bytes + n->key.size() + n->data.size() + 1) / 2 * 2;
      const bool has_key = leaf || i > 0;  // the first child of a branch page has no key: it holds all smaller keys
      if (has_key && !fits(w, *n, last, leaf ? i == 0 : i == 1, to)) return fault(w, page, "has keys that are damaged or out of order");
      if (has_key) (last ? *last : last.emplace()).assign(n->key);
      if (leaf) {
        ++w.found.entries;
        if ((n->flags & big_data) == 0 || check_overflow_pages(w, *n)) on_entry(page, *n);
      } else {
        const auto next = i + 1 < *count ? node_at(bytes, i + 1, false) : std::nullopt;
        if (i + 1 < *count && (!next || !is_key(w, next->key))) return fault(w, page, "has a damaged entry");
        walk_page(w, n->child, depth + 1, has_key ? last : from, next ? bound(std::string(next->key)) : to, on_entry);
      }
    }
    if (filled != bytes.size()) report_.is_only_readable = true;
  }

  static bool is_key(const walk& w, std::string_view key) { return w.numbers ? key.size() == sizeof(std::uint64_t) : !key.empty(); }

  // Whether the node's key is valid and in order. `may_equal` is true for the first key of a page, which may equal the lower bound.
  static bool fits(const walk& w, const node& n, const bound& last, bool may_equal, const bound& to) {
    if (!is_key(w, n.key)) return false;
    if (last && is_less(w.numbers, n.key, *last)) return false;
    if (last && !may_equal && !is_less(w.numbers, *last, n.key)) return false;
    return !to || is_less(w.numbers, n.key, *to);
  }

  bool check_overflow_pages(walk& w, const node& n) {
    const auto first = number_at<std::uint64_t>(n.data, 0);
    const auto needed = pages_for(n.data_size, meta_.page_bytes);
    std::string head;
    if (!claim_and_read_page(w, first, overflow_page, head)) return false;
    const std::uint64_t has = number_at<std::uint32_t>(head, 12);
    if (has < needed) {
      fault(w, first, "has fewer overflow pages than its value needs");
      return false;
    }
    w.found.overflow_pages += has;
    for (std::uint64_t i = 1; i < has; ++i) {
      if (!claim(w, first + i)) return false;
      if (!read_file(file_.get(), (first + i) * meta_.page_bytes, meta_.page_bytes, head)) {
        fault(w, first + i, "cannot be read from the disk");
        return false;
      }
    }
    return true;
  }

  void walk_tables() {
    std::array<std::optional<tree>, table_count> tables;
    walk all{tables_name, {}, &meta_.tables, false, {}, true};
    bool is_closed = false;
    walk_tree(all, [&](std::uint64_t page, const node& n) {
      if (n.key == open_marker_key) is_closed = n.flags == 0 && n.data.starts_with('\0');
      std::size_t t = 0;
      while (t < table_count && name_of(static_cast<table>(t)) != n.key) ++t;
      if (t == table_count) return;  // not a Crema table: the open marker, or an entry of another program
      if ((n.flags & sub_data) == 0 || n.data_size != tree_bytes) return fault(all, page, "has an invalid table");
      tables[t] = tree_at(n.data, 0);
      if (n.flags != sub_data) report_.is_only_readable = true;
    });
    if (!is_closed) report_.is_only_readable = true;
    for (std::size_t t = 0; t < table_count; ++t) {
      if (!tables[t]) continue;  // a missing table has no pages to check
      const auto of = static_cast<table>(t);
      walk one{"table '" + std::string(name_of(of)) + "'", of, &*tables[t], false, {}, true};
      walk_tree(one, [&](std::uint64_t page, const node& n) {
        if ((n.flags & ~big_data) != 0) return fault(one, page, "has an entry of an unknown kind");
        if (of == table::journal && !report_.damaged[t] && n.key.size() == sizeof(std::uint64_t))
          report_.journal_intact_to = be64toh(number_at<std::uint64_t>(n.key, 0));
      });
    }
  }

  // Checks that no page in the free list is also in use, because the next commit would overwrite that page.
  void walk_free_pages() {
    walk w{"the list of free pages", {}, &meta_.free_pages, true, {}, true};
    walk_tree(w, [&](std::uint64_t page, const node& n) { check_free(w, page, n); });
  }

  // Checks one list of free pages: a count, that many page numbers, and sometimes unused space. The list is read in chunks, because it may
  // be long.
  void check_free(walk& w, std::uint64_t page, const node& n) {
    constexpr std::uint64_t number = sizeof(std::uint64_t);
    const bool big = (n.flags & big_data) != 0;
    const auto begin = big ? number_at<std::uint64_t>(n.data, 0) * meta_.page_bytes + header_bytes : 0;
    std::string bytes;
    const auto piece_from = [&](std::uint64_t at) -> std::string_view {
      if (!big) return n.data.substr(static_cast<std::size_t>(at));
      return read_file(file_.get(), begin + at, std::min<std::size_t>(list_piece, n.data_size - at), bytes) ? bytes : std::string_view{};
    };
    std::uint64_t end = number;  // the end of the list; at first it covers only the count, and grows when the count is read
    for (std::uint64_t at = 0; at < end;) {
      const auto piece = piece_from(at);
      if (piece.size() < number) return fault(w, page, "has a truncated list");
      for (std::size_t i = 0; i + number <= piece.size() && at < end; i += number, at += number) {
        const auto value = number_at<std::uint64_t>(piece, i);
        if (at > 0 && !claim_free_page(w, value)) return;
        if (at == 0 && value >= n.data_size / number) return fault(w, page, "has a truncated list");
        if (at == 0) end += value * number;
      }
    }
  }
  bool claim_free_page(walk& w, std::uint64_t page) {
    if (page < 2 || page > meta_.last_page) {
      fault(w, page, "cannot be free: there is no such page");
      return false;
    }
    if (page >= used_.size()) return true;  // a free page beyond the file's end was never written, which is valid
    if (used_[page]) {
      fault(w, page, "is listed as free, but is also in use or listed twice");
      return false;
    }
    return used_[page] = true;
  }

  static constexpr const char* tables_name = "the list of tables";

  const file_descriptor file_;
  meta meta_;
  std::vector<bool> used_;
  page_report report_;
};

// One step of scrub_pages. Each step descends from the root again, because the file changes between steps.
class table_scrub {
 public:
  table_scrub(const pages_of_snapshot& pages, table t, scrub_result& found) : pages_(pages), table_(t), found_(found) {}

  /// Checks the leaf page that covers the key `from`, and sets `from` to the key at which the next leaf page begins. Returns false at the
  /// end of the table.
  bool next_leaf(std::string& from) {
    const auto note = pages_.tree_of(table_);
    if (!note || note->size() != tree_bytes)
      throw storage_error(storage_errc::corrupt, "The list of tables is damaged" + recovery_advice());
    const auto of = tree_at(*note, 0);
    if (of.root == no_page) return false;
    range keys;
    std::optional<std::uint64_t> page = of.root;
    for (std::size_t depth = 1; page && depth < of.depth; ++depth) page = step_down(*page, from, keys);
    if (page) check_leaf(*page, from, keys);
    if (keys.to) from = *keys.to;
    return keys.to.has_value();
  }

 private:
  // The half-open key range of a subtree. Without an end, it extends to the end of the table.
  struct range {
    std::string from;
    std::optional<std::string> to;
    bool has(std::string_view key) const { return from <= key && (!to || key < *to); }
  };

  void damaged(const std::string& what, const char* why) {
    found_.damaged.push_back(corruption_message(table_, what + " in '" + std::string(name_of(table_)) + "'", why));
  }
  static std::string number(std::uint64_t page) { return "page " + std::to_string(page); }

  // Returns the node count, or reports a damaged page and returns nullopt.
  std::optional<std::size_t> read_page(std::uint64_t page, std::uint16_t kind, std::string& into) {
    if (!read_file(pages_.file, page * pages_.page_bytes, pages_.page_bytes, into)) {
      damaged(number(page), "it cannot be read from the disk");
      return std::nullopt;
    }
    if (!is_page(into, page, kind)) {
      damaged(number(page), "it was overwritten, or never written");
      return std::nullopt;
    }
    const auto count = nodes_of(into);
    if (!count) damaged(number(page), "its header is invalid");
    return count;
  }

  // Returns the child page that covers `key`. Branch pages have no checksum, so their key order is checked instead. A misplaced key would
  // make the scrub skip other keys without notice.
  std::optional<std::uint64_t> step_down(std::uint64_t page, std::string_view key, range& keys) {
    std::string bytes;
    const auto count = read_page(page, branch_page, bytes);
    if (!count) return std::nullopt;
    std::vector<node> below;
    for (std::size_t i = 0; i < *count; ++i) {
      const auto n = node_at(bytes, i, false);
      // The key of the first node is not used.
      const bool fits = n && (i == 0 || (keys.has(n->key) && (i == 1 || below.back().key < n->key)));
      if (!fits) {
        damaged(number(page), "its keys are damaged or out of order");
        return std::nullopt;
      }
      below.push_back(*n);
    }
    const auto behind = std::upper_bound(below.begin() + 1, below.end(), key, [](std::string_view k, const node& n) { return k < n.key; });
    if (behind != below.end()) keys.to = behind->key;
    if (behind - below.begin() > 1) keys.from = (behind - 1)->key;
    return (behind - 1)->child;
  }

  void check_leaf(std::uint64_t page, std::string_view from, const range& keys) {
    std::string bytes;
    found_.bytes += pages_.page_bytes;
    const auto count = read_page(page, leaf_page, bytes);
    for (std::size_t i = 0; i < count.value_or(0); ++i) {
      const auto n = node_at(bytes, i, true);
      // Skips entries before `from`. The previous step has checked them, and a commit has since moved them into this page.
      if (n && keys.from < from && n->key < from) continue;
      if (!n || (n->flags & ~big_data) != 0)
        damaged("entry " + std::to_string(i) + " of " + number(page), "its header is invalid");
      else if (is_sound(*n) && !keys.has(n->key))
        damaged("entry " + std::to_string(i) + " of " + number(page), "it is in the wrong position");
    }
  }

  bool is_sound(const node& n) {
    try {
      std::string with_pages;
      const bool big = (n.flags & big_data) != 0;
      if (big && !read_big(n, with_pages)) return false;
      (void)checked_value(table_, n.key, big ? std::string_view(with_pages).substr(header_bytes) : n.data, pages_.name_entry);
      return true;
    } catch (const storage_error& e) {
      found_.damaged.emplace_back(e.what());
      return false;
    }
  }
  // Reads a value from its overflow pages. The result begins with the header of the first page.
  bool read_big(const node& n, std::string& into) {
    const auto page = number_at<std::uint64_t>(n.data, 0), at = page * pages_.page_bytes;
    if (!read_file(pages_.file, at, header_bytes, into) || !is_page(into, page, overflow_page) ||
        number_at<std::uint32_t>(into, 12) < pages_for(n.data_size, pages_.page_bytes) ||
        !read_file(pages_.file, at, header_bytes + n.data_size, into)) {
      damaged(number(page), "it and the following pages are not valid overflow pages");
      return false;
    }
    found_.bytes += n.data_size;
    return true;
  }

  const pages_of_snapshot& pages_;
  const table table_;
  scrub_result& found_;
};

}  // namespace

page_report check_pages(const std::filesystem::path& data_file) { return checker(data_file).run(); }

std::optional<page_report> inspect_pages(const std::filesystem::path& directory) {
  const auto file = directory / data_file_name;
  std::error_code none;
  if (!std::filesystem::is_regular_file(file, none) || std::filesystem::file_size(file, none) == 0) return std::nullopt;
  const directory_lock nobody_writes(directory, directory_use::read);
  return check_pages(file);
}

scrub_result scrub_pages(const pages_of_snapshot& pages, scrub_position& from, std::uint64_t bytes) {
  scrub_result found;
  while (!found.ended && found.bytes < bytes) {
    bool more = false;
    try {
      more = table_scrub(pages, from.where, found).next_leaf(from.key);
    } catch (const storage_error& e) { found.damaged.emplace_back(e.what()); }
    if (more) continue;
    const auto next = static_cast<std::size_t>(from.where) + 1;
    from = {static_cast<table>(next % table_count), {}};
    found.ended = next == table_count;
  }
  return found;
}

}  // namespace crema::storage
