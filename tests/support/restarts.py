"""A node that inherits its listening socket, so that it can be replaced without refusing a connection."""

import signal
import sys

from crema import REPOSITORY, Node, await_log

SOCKET_PARENT = REPOSITORY / "tests" / "drills" / "socket_parent.py"


class InheritedNode(Node):
    """A node behind socket_parent.py, which is the process that this object starts and stops."""

    def command(self):
        return [sys.executable, str(SOCKET_PARENT), f"127.0.0.1:{self.port}", "--", *super().command()]

    def generation(self):
        return self.output.read_text(errors="replace").count(": pid ")

    def replace(self):
        before = self.generation()
        self.session.close()  # the node would wait for this idle connection
        self.process.send_signal(signal.SIGHUP)
        await_log(self, ": pid ", before + 1)
        self.await_ready()
