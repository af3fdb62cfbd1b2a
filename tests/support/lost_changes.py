"""Makes a node lose its latest changes."""

import contextlib
import shutil

from crema import run_ok


@contextlib.contextmanager
def reverting(node):
    """The node runs within the block. Then it is stopped, and gets back the data that it had before."""
    node.stop()
    before = shutil.copytree(node.data, node.directory / "before")
    node.start()
    yield
    node.stop()
    shutil.rmtree(node.data)
    before.rename(node.data)


@contextlib.contextmanager
def losing_changes(node, *options):
    """As reverting(), and then the node is recovered. `options`: of the command."""
    with reverting(node):
        yield
    run_ok("recover", "--yes", "--data", node.data, *options)
