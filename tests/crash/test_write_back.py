"""The program paces LMDB's syncs with its own fdatasync, which is not linked into any C++ test."""

import subprocess

import requests

from crema import order_body, total

# Once the file named by $BROKEN exists, a write-back of the data file fails. Only a caller that waits for it gets the error.
FAILING = r"""
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
int sync_file_range(int file, off_t from, off_t bytes, unsigned flags) {
  char link[64], path[4096] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", file);
  if (flags == 0 || readlink(link, path, sizeof path - 1) < 0 || !strstr(path, "data.mdb") || access(getenv("BROKEN"), F_OK) != 0) return 0;
  errno = EIO;
  return -1;
}
"""


def test_a_write_back_that_fails_stops_the_node_and_nothing_is_lost(make_node, tmp_path):
    library, broken = tmp_path / "failing.so", tmp_path / "broken"
    subprocess.run(["cc", "-shared", "-fPIC", "-x", "c", "-", "-o", library], input=FAILING, text=True, check=True)
    node = make_node({"data.flushBytes": 65536}, environment={"LD_PRELOAD": str(library), "BROKEN": str(broken)})
    broken.touch()
    answered = 0
    try:
        while answered < 2000 and node.post("/orders", json=order_body()).status_code == 201:
            answered += 1
    except requests.ConnectionError:
        pass
    assert answered < 2000 and node.wait_for_exit() != 0
    broken.unlink()
    assert total(node.start(), "orders") in (answered, answered + 1)
