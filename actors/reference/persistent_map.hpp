// A persistent ordered map: copies share their nodes. So a copy takes constant time, and a change takes O(log n) and does not affect other
// copies. The map is a B+ tree whose nodes count their entries, so it can also find the n-th entry in O(log n). The wide nodes keep a
// lookup's cache misses few.
//
// Different copies may be used on different threads. One object must not be changed while another thread reads or copies it.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <numeric>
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
  std::size_t size() const noexcept { return root_ ? node_at(root_).size() : 0; }

  /// Returns the value for this key, or null if the map does not have the key.
  template <class Comparable>
  const Value* find(const Comparable& key) const {
    if (!root_) return nullptr;
    for (const auto* n = &node_at(root_);;) {
      const auto at = n->slot_for(key);
      if (n->is_leaf) return n->keys[at] == key ? static_cast<const Value*>(n->below[at].get()) : nullptr;
      n = &node_at(n->below[at]);
    }
  }

  /// Returns a handle to the current contents, for value_at(). The handle stays valid for as long as any copy of the map has these
  /// contents.
  const void* contents() const noexcept { return root_.get(); }
  /// Returns the value at `position` in key order. `position` must be less than the size of the contents.
  static const Value& value_at(const void* contents, std::size_t position) {
    for (const auto* n = static_cast<const node*>(contents);;) {
      if (n->is_leaf) return *static_cast<const Value*>(n->below[position].get());
      std::size_t at = 0;
      for (; position >= n->sizes[at]; ++at) position -= n->sizes[at];
      n = &node_at(n->below[at]);
    }
  }

  void put(const map_edit& edit, Key key, Value value) {
    if (!root_) root_ = std::make_shared<node>(node{edit.number(), true});
    auto upper = put(edit, root_, key, std::make_shared<Value>(std::move(value)));
    if (!upper) return;
    auto top = std::make_shared<node>(node{edit.number(), false});
    top->insert_node(0, std::move(root_));
    top->insert_node(1, std::move(upper));
    root_ = std::move(top);
  }
  void erase(const map_edit& edit, const Key& key) {
    if (find(key) != nullptr && erase(edit, root_, key)) root_ = nullptr;
  }

 private:
  using link = std::shared_ptr<void>;  // to a value in a leaf, and otherwise to a node

  struct node {
    static constexpr std::size_t width = 16;

    std::uint64_t edit = 0;
    bool is_leaf = true;
    std::size_t used = 0;
    std::array<Key, width> keys{};  // a slot has no entry with a lower key, unless it is the first slot of a branch
    std::array<link, width> below{};
    std::array<std::size_t, width> sizes{};

    std::size_t size() const noexcept { return std::accumulate(sizes.begin(), sizes.begin() + used, std::size_t{0}); }
    // The last slot whose key is not above `key`, or the first slot.
    template <class Comparable>
    std::size_t slot_for(const Comparable& key) const {
      return static_cast<std::size_t>(std::upper_bound(keys.begin() + 1, keys.begin() + used, key) - keys.begin()) - 1;
    }
    void insert(std::size_t at, Key key, link to, std::size_t entries) {
      for (auto i = used++; i > at; --i) take_slot(i, *this, i - 1);
      keys[at] = std::move(key);
      below[at] = std::move(to);
      sizes[at] = entries;
    }
    void insert_node(std::size_t at, link to) {
      const auto& child = node_at(to);
      insert(at, child.keys[0], std::move(to), child.size());
    }
    void take_slot(std::size_t at, node& from, std::size_t source) {
      keys[at] = std::move(from.keys[source]);
      below[at] = std::move(from.below[source]);
      sizes[at] = from.sizes[source];
    }
  };

  static node& node_at(const link& at) noexcept { return *static_cast<node*>(at.get()); }
  static node& writable(const map_edit& edit, link& at) {
    if (node_at(at).edit != edit.number()) {
      at = std::make_shared<node>(node_at(at));
      node_at(at).edit = edit.number();
    }
    return node_at(at);
  }

  // A node that has become full is split. Returns its upper half then, and otherwise null.
  static link put(const map_edit& edit, link& in, Key& key, link value) {
    auto& n = writable(edit, in);
    const auto at = n.used == 0 ? 0 : n.slot_for(key);
    if (!n.is_leaf) {
      auto upper = put(edit, n.below[at], key, std::move(value));
      n.sizes[at] = node_at(n.below[at]).size();
      if (upper) n.insert_node(at + 1, std::move(upper));
    } else if (n.used > 0 && n.keys[at] == key) {
      n.below[at] = std::move(value);
    } else {
      const bool is_above = n.used > 0 && n.keys[at] < key;
      n.insert(is_above ? at + 1 : at, std::move(key), std::move(value), 1);
    }
    if (n.used < node::width) return nullptr;
    auto upper = std::make_shared<node>(node{edit.number(), n.is_leaf, node::width / 2});
    n.used -= upper->used;
    for (std::size_t i = 0; i < upper->used; ++i) upper->take_slot(i, n, n.used + i);
    return upper;
  }

  // Returns whether the node has become empty. Nodes are never merged, because the height stays logarithmic in the number of insertions
  // anyway (Sen and Tarjan, "Deletion without rebalancing in multiway search trees", 2014).
  static bool erase(const map_edit& edit, link& in, const Key& key) {
    auto& n = writable(edit, in);
    const auto at = n.slot_for(key);
    --n.sizes[at];
    if (!n.is_leaf && !erase(edit, n.below[at], key)) return false;
    n.below[at] = nullptr;
    for (auto i = at + 1; i < n.used; ++i) n.take_slot(i - 1, n, i);
    return --n.used == 0;
  }

  link root_;
};

}  // namespace crema::actors
