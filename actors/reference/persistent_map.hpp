// A persistent ordered map: copies share their nodes. So a copy takes constant time, and a change takes O(log n) and does not affect other
// copies. The map is a weight-balanced tree (Hirai and Yamamoto, "Balancing weight-balanced trees", 2011), so it can also find the n-th
// entry in O(log n).
//
// Different copies may be used on different threads. One object must not be changed while another thread reads or copies it.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

namespace crema::actors {

/// Identifies a series of changes to a map. The map must not be copied during the series. Nodes that the series has created are then
/// changed in place, so no node is copied twice.
class map_edit {
 public:
  std::uint64_t number() const noexcept { return number_; }

 private:
  static inline std::atomic<std::uint64_t> last_{0};
  std::uint64_t number_ = ++last_;
};

template <class Key, class Value>
class persistent_map {
 public:
  std::size_t size() const noexcept { return size_of(root_); }

  /// Returns the value for this key, or null if the map does not have the key.
  template <class Comparable>
  const Value* find(const Comparable& key) const {
    for (const auto* n = root_.get(); n != nullptr; n = n->child[n->key < key].get())
      if (n->key == key) return &n->value;
    return nullptr;
  }

  /// Returns a handle to the current contents, for value_at(). The handle stays valid for as long as any copy of the map has these
  /// contents.
  const void* contents() const noexcept { return root_.get(); }
  /// Returns the value at `position` in key order. `position` must be less than the size of the contents.
  static const Value& value_at(const void* contents, std::size_t position) {
    for (const auto* n = static_cast<const node*>(contents);;) {
      const auto before = size_of(n->child[0]);
      if (position == before) return n->value;
      n = n->child[position > before].get();
      if (position > before) position -= before + 1;
    }
  }

  void put(const map_edit& edit, Key key, Value value) { put(edit, root_, key, value); }
  void erase(const map_edit& edit, const Key& key) { erase(edit, root_, key); }

 private:
  struct node;
  using link = std::shared_ptr<node>;
  struct node {
    Key key;
    Value value;
    std::uint64_t edit = 0;
    std::size_t size = 1;
    link child[2] = {};  // the subtrees with the lower keys and with the higher keys
  };

  static std::size_t size_of(const link& at) noexcept { return at ? at->size : 0; }
  static std::size_t weight_of(const link& at) noexcept { return size_of(at) + 1; }
  static void count(node& n) noexcept { n.size = size_of(n.child[0]) + size_of(n.child[1]) + 1; }

  static node& writable(const map_edit& edit, link& at) {
    if (at->edit != edit.number()) {
      at = std::make_shared<node>(*at);
      at->edit = edit.number();
    }
    return *at;
  }

  // Rotates the tree, so that the child on `side` takes the place of `at`.
  static void rotate(const map_edit& edit, link& at, bool side) {
    auto& lowered = writable(edit, at);
    auto& raised = writable(edit, lowered.child[side]);
    auto top = std::exchange(lowered.child[side], std::move(raised.child[!side]));
    count(lowered);
    raised.child[!side] = std::exchange(at, std::move(top));
    count(raised);
  }

  // Restores the balance of the tree after one entry was added or removed below `at`, which must be writable. The balance parameters 3 and
  // 2 are proved correct in Hirai and Yamamoto, "Balancing weight-balanced trees" (2011).
  static void rebalance(const map_edit& edit, link& at) {
    count(*at);
    const bool side = size_of(at->child[1]) > size_of(at->child[0]);
    auto& heavy = at->child[side];
    if (weight_of(heavy) <= 3 * weight_of(at->child[!side])) return;
    if (weight_of(heavy->child[!side]) >= 2 * weight_of(heavy->child[side])) rotate(edit, heavy, !side);
    rotate(edit, at, side);
  }

  static void put(const map_edit& edit, link& at, Key& key, Value& value) {
    if (!at) {
      at = std::make_shared<node>(node{std::move(key), std::move(value), edit.number()});
    } else if (auto& n = writable(edit, at); n.key == key) {
      n.value = std::move(value);
    } else {
      put(edit, n.child[n.key < key], key, value);
      rebalance(edit, at);
    }
  }

  static void erase(const map_edit& edit, link& at, const Key& key) {
    if (!at) return;
    if (at->key == key && (!at->child[0] || !at->child[1])) {
      at = link(at->child[!at->child[0]]);
      return;
    }
    if (auto& n = writable(edit, at); n.key == key) {
      const auto* next = n.child[1].get();
      while (next->child[0]) next = next->child[0].get();
      n.key = next->key;
      n.value = next->value;
      erase(edit, n.child[1], n.key);
    } else {
      erase(edit, n.child[n.key < key], key);
    }
    rebalance(edit, at);
  }

  link root_;
};

}  // namespace crema::actors
