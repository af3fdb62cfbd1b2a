"""Makes a node lose its latest changes."""

import contextlib
import shutil

from crema import run_ok


@contextlib.contextmanager
def losing_changes(node, *options):
    """The node runs within the block. Then it is stopped, and recovered from the data that it had before. `options`: of the command."""
    node.stop()
    before = shutil.copytree(node.data, node.directory / "before")
    node.start()
    yield
    node.stop()
    shutil.rmtree(node.data)
    before.rename(node.data)
    run_ok("recover", "--yes", "--data", node.data, *options)
