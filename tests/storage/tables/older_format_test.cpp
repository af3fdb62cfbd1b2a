// Data of an earlier crema is refused with what to do, and stays as it is.
#include <lmdb.h>

#include <catch2/catch.hpp>

#include "storage/lmdb/lmdb_store.hpp"
#include "testkit/disk/temporary_directory.hpp"

namespace crema::storage::older_format_test {

namespace {

// Its tables, as format 7 called them.
void make_format_7(const std::filesystem::path& directory) {
  MDB_env* env = nullptr;
  REQUIRE(mdb_env_create(&env) == 0);
  REQUIRE(mdb_env_set_maxdbs(env, 16) == 0);
  REQUIRE(mdb_env_open(env, directory.c_str(), 0, 0600) == 0);
  MDB_txn* txn = nullptr;
  REQUIRE(mdb_txn_begin(env, nullptr, 0, &txn) == 0);
  for (std::size_t t = 0; t < table_count; ++t) {
    const std::string name(static_cast<table>(t) == table::applied ? "deferred" : name_of(static_cast<table>(t)));
    MDB_dbi made = 0;
    REQUIRE(mdb_dbi_open(txn, name.c_str(), MDB_CREATE, &made) == 0);
  }
  REQUIRE(mdb_txn_commit(txn) == 0);
  mdb_env_close(env);
}

}  // namespace

TEST_CASE("lmdb: given data of format 7, then it is refused as such, and is not taken for torn or for new") {
  const crema::tests::temporary_directory d;
  make_format_7(d.path);
  const auto bytes = std::filesystem::file_size(d.path / "data.mdb");
  for (const bool read_only : {true, false}) {
    lmdb_options o;
    o.read_only = read_only;
    try {
      (void)open_lmdb(d.path, o);
      FAIL("it was opened");
    } catch (const storage_error& e) {
      CHECK(e.code() == storage_errc::format);
      CHECK(std::string(e.what()).find("format 7") != std::string::npos);
    }
  }
  CHECK(std::filesystem::file_size(d.path / "data.mdb") == bytes);
}

}  // namespace crema::storage::older_format_test
