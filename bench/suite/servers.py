"""The processes that are measured: nodes of crema, and the bare server that they are measured against."""

import contextlib
import os
import pathlib
import shutil
import subprocess
import time

import crema


def processor_s(process):
    """Of all its threads, from the kernel's clock for the process (clock_getcpuclockid)."""
    return time.clock_gettime(~process.pid << 3 | 2)


def disk_flushes(path):
    """So far, of the whole disk."""
    disk = path.stat().st_dev
    return int(pathlib.Path(f"/sys/dev/block/{os.major(disk)}:{os.minor(disk)}/stat").read_text().split()[15])


@contextlib.contextmanager
def running(command, **options):
    process = subprocess.Popen(command, **options)
    try:
        yield process
    finally:
        process.kill()
        process.wait()


@contextlib.contextmanager
def bare_server(bench):
    """Yields the server's port."""
    port = crema.free_port()
    process = subprocess.Popen([bench.binary("bare_server"), str(port)])
    try:
        crema.await_listener(port)
        yield port
    finally:
        process.terminate()
        process.wait()


@contextlib.contextmanager
def node(directory, settings=None, keep=False, make=crema.Node):
    """Yields a ready crema.Node, or the result of `make`. With `keep`, the directory is not cleared before or after."""
    if not keep:
        shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True, exist_ok=True)
    started = make(directory, settings).start()
    try:
        yield started
    finally:
        started.kill9()
        if not keep:
            shutil.rmtree(directory, ignore_errors=True)
