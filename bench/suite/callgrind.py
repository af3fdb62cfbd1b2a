"""Runs a node under Valgrind's Callgrind, and attributes the counts to the stages of an order.

File format: https://valgrind.org/docs/manual/cl-format.html
"""

import collections
import dataclasses
import re
import shutil
import subprocess

from suite.figures import MeasuredWrongly

# Size, associativity and line size. They are fixed, so that counts do not depend on the machine.
CACHES = {"I1": "32768,8,64", "D1": "32768,8,64", "LL": "524288,8,64"}
ALLOCATOR = re.compile(r"(operator new|malloc$|calloc$|realloc$|aligned_alloc$|posix_memalign$)")

HTTP, ENTITIES, MESSAGING, VIEWS = "HTTP", "entities", "supervisors, mailboxes, calls", "views"
JOURNAL, FLUSH, PEERS, REST = "journal thread", "flush", "Raft and peers", "the rest"
TIMERS = "timers"  # not a stage: they fire by the second, so their cost depends on the speed of the machine
STAGES = (HTTP, ENTITIES, MESSAGING, VIEWS, JOURNAL, FLUSH, PEERS, REST)
# A thread belongs to the first stage whose function it has run.
THREADS = {HTTP: re.compile(r"crema::http::(session|request_reader)::"), JOURNAL: re.compile(r"crema::actors::journal::step"),
           MESSAGING: re.compile(r"crema::actors::base_actor::resume"),
           TIMERS: re.compile(r"crema::actors::actor_clock::deliver_due|crema::process::worker_pool::supervise|.*sample_metrics\("),
           PEERS: re.compile(r"crema::cluster::")}
# These functions, with all that they call, are taken out of their thread's stage.
CALLS = {ENTITIES: re.compile(r"std::_Function_handler<bool \(caf::mailbox_element&\).*::entity::make_behavior.*::_M_invoke"),
         VIEWS: re.compile(r"std::_Function_handler<bool \(caf::mailbox_element&\).*::projector::make_behavior.*::_M_invoke"),
         FLUSH: re.compile(r"crema::storage::flush_to_store\(.*\)$"),
         TIMERS: re.compile(r"void crema::actors::send_after<.*passivation_tick>|crema::cluster::state_comparison::hash\(.*\)$")}


@dataclasses.dataclass(frozen=True)
class Cost:
    """misses: data reads and writes that missed the last-level cache."""

    instructions: float = 0
    misses: float = 0

    def __add__(self, other):
        return Cost(self.instructions + other.instructions, self.misses + other.misses)

    def __mul__(self, factor):
        return Cost(self.instructions * factor, self.misses * factor)


@dataclasses.dataclass
class Thread:
    """inclusive: by function, the cost of all calls to it."""

    total: Cost
    inclusive: dict
    allocations: int


@dataclasses.dataclass(frozen=True)
class Count:
    """Per order."""

    stages: dict
    allocations: float

    @property
    def total(self):
        return sum(self.stages.values(), Cost())


def prefix(directory):
    """The command prefix of a node that counts from begin() on, and writes one file per thread when it ends."""
    if shutil.which("valgrind") is None:
        raise MeasuredWrongly("valgrind was not found: install it")
    return ["valgrind", "--quiet", "--tool=callgrind", "--instr-atstart=no", "--separate-threads=yes", "--compress-strings=no",
            "--compress-pos=no", "--fair-sched=yes", "--cache-sim=yes", *(f"--{name}={shape}" for name, shape in CACHES.items()),
            f"--callgrind-out-file={directory}/callgrind.out"]


def begin(process):
    subprocess.run(["vgdb", f"--pid={process.pid}", "instrumentation", "on"], check=True, capture_output=True)


def parse(lines):
    """Reads one thread's file."""
    events, caller, callee, is_call = [], "", "", False
    total, inclusive, allocations = Cost(), collections.defaultdict(Cost), 0

    def cost_in(numbers):
        counts = dict(zip(events, map(int, numbers)))  # zeros at the end are left out
        return Cost(counts.get("Ir", 0), counts.get("DLmr", 0) + counts.get("DLmw", 0))

    for line in lines:
        if is_call:
            inclusive[callee] += cost_in(line.split()[1:])
        name, _, text = line.rstrip("\n").partition("=")
        is_call = name == "calls"
        if name == "fn":
            caller = text
        elif name == "cfn":
            callee = text
        elif is_call and ALLOCATOR.match(callee) and not ALLOCATOR.match(caller):
            allocations += int(text.split()[0])
        elif line.startswith("events:"):
            events = line.split()[1:]
        elif line.startswith("totals:"):
            total = cost_in(line.split()[1:])
    return Thread(total, inclusive, allocations)


def by_stage(threads, orders):
    stages = collections.defaultdict(Cost)
    for thread in threads:
        own = next((stage for stage, function in THREADS.items() if any(map(function.match, thread.inclusive))), REST)
        stages[own] += thread.total
        for stage, function in CALLS.items():
            cost = sum((cost for name, cost in thread.inclusive.items() if function.match(name)), Cost())
            stages[stage] += cost
            stages[own] += cost * -1
    return Count({stage: stages[stage] * (1 / orders) for stage in STAGES}, sum(t.allocations for t in threads) / orders)


def read(directory, orders):
    """The Count of a node that has ended."""
    count = by_stage([parse(file.read_text().splitlines()) for file in directory.glob("callgrind.out-*")], orders)
    if not count.total.instructions:
        raise MeasuredWrongly(f"Callgrind has written no counts to {directory}")
    if count.stages[JOURNAL].instructions == 0 and count.stages[ENTITIES].instructions > 0:
        raise MeasuredWrongly("no thread has written the journal: update THREADS in bench/suite/callgrind.py")
    return count
