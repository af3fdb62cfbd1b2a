// The initial population (clause 4.3.3). Each row follows from its position, so both systems get the same rows.
#pragma once

#include <string>

#include "bench/tpcc/scale.hpp"

namespace tpcc {

/// All tables, for `tpcc import`.
void print_import_lines(const scale& size);
/// One table, for PostgreSQL's COPY.
void print_copy_lines(const std::string& name, const scale& size);

}  // namespace tpcc
