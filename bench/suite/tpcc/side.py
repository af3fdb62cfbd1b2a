"""What is measured in the same way on both sides: the processor time, writes, memory and disk of the servers, without their clients."""

import os
import pathlib
import re
import resource
import time

from suite.figures import MeasuredWrongly
from suite.tpcc.workload import MIX

LOGS = {"pg_wal", "log", "logs"}
TICK_S = 1 / os.sysconf("SC_CLK_TCK")


def about_process(pid, name):
    try:
        return pathlib.Path(f"/proc/{pid}/{name}").read_text()
    except OSError:  # the process has ended
        return ""


def clients_processor_s():
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


class Side:
    """A subclass has `name`, `pids`, `directories`, write_files(), load(files), run(…), settle() and totals()."""

    def processes(self):
        """The fields of /proc/PID/stat that follow the name, by PID, for the servers and their children."""
        every = {int(pid): about_process(pid, "stat").rpartition(")")[2].split() for pid in os.listdir("/proc") if pid.isdigit()}
        return {pid: stat for pid, stat in every.items() if stat and (pid in self.pids or int(stat[1]) in self.pids)}

    def processor_s(self):
        """It includes the children that have ended."""
        return sum(int(ticks) for stat in self.processes().values() for ticks in stat[11:15]) * TICK_S

    def processor_s_since(self, before):
        return max(TICK_S, self.processor_s() - before)

    def written_kib(self):
        return sum(int(n) for pid in self.processes() for n in re.findall(r"^write_bytes: (\d+)", about_process(pid, "io"), re.M)) / 1024

    def memory_mib(self, kinds):
        text = "".join(about_process(pid, "smaps_rollup") for pid in self.processes())
        return sum(map(int, re.findall(rf"^(?:{kinds}): +(\d+)", text, re.M))) / 1024

    def disk_mib(self):
        """Without the write-ahead log, whose size is a setting on both sides."""
        blocks = 0
        for directory in self.directories:
            for folder, folders, names in os.walk(directory):
                folders[:] = set(folders) - LOGS
                for name in names:
                    try:
                        blocks += os.stat(os.path.join(folder, name)).st_blocks
                    except FileNotFoundError:  # a temporary file
                        pass
        return blocks / 2048

    def measure_load(self):
        files = self.write_files()
        began, servers, clients = time.monotonic(), self.processor_s(), clients_processor_s()
        self.load(files)
        seconds, clients = time.monotonic() - began, clients_processor_s() - clients
        for file in files:
            file.unlink()
        self.settle()
        return {"load, s": seconds, "load, processor s": self.processor_s_since(servers), "load, processor s of the client": clients,
                "disk after the load, MiB": self.disk_mib()}

    def measure(self, clients, seconds=0, count=0, only="mix"):
        """Returns the count, p50 and p99 of each transaction, the `ms` of the run, and the number that are `done`."""
        seen = self.run(only, clients, seconds, count)
        seen["done"] = sum(seen[kind]["count"] for kind in MIX if kind in seen)
        if seen["failed"] or not seen["done"]:
            raise MeasuredWrongly(f"{self.name}, {only}: {seen['failed']} transactions failed, and {seen['done']} succeeded. {seen.get('why', '')}")
        return seen
