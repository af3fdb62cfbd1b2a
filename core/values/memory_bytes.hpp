#pragma once

#include <cstddef>

#include <crema/record.hpp>

namespace crema {

/// Estimates the memory of a record with all its texts and lists, for caches that are limited in bytes. Returns 0 for an empty value.
/// The time is proportional to the number of fields and list items.
std::size_t memory_bytes_of(const value& record);

}  // namespace crema
