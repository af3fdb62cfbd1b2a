"""Has a person forgotten, and searches files and answers for what is left."""

import ctypes
import re

from cluster import answered
from crema import DEADLINE_S, all_rows, run

ZSTD = ctypes.CDLL("libzstd.so.1")
ZSTD.ZSTD_findFrameCompressedSize.restype = ZSTD.ZSTD_decompress.restype = ctypes.c_ssize_t  # an error is negative
FRAME_BYTES_MAX = 8 << 20
UNPACKED = ctypes.create_string_buffer(FRAME_BYTES_MAX)
SMALL_FILES = {"data.logSegmentBytes": 1 << 20}


def forget(node, *subjects):
    said = run("forget", *subjects, "--url", node.base, "--timeout", f"{DEADLINE_S}s", binary=node.binary)
    assert said.returncode == 0, said.stderr + node.tail()


def unpacked(data):
    """Yields the contents of the Zstandard frames at any offset, also in unused space and inside other frames."""
    for magic in re.finditer(re.escape(b"\x28\xb5\x2f\xfd"), data):
        rest = data[magic.start():magic.start() + FRAME_BYTES_MAX]
        size = ZSTD.ZSTD_findFrameCompressedSize(rest, ctypes.c_size_t(len(rest)))
        if size > 0 and (size := ZSTD.ZSTD_decompress(UNPACKED, ctypes.c_size_t(FRAME_BYTES_MAX), rest, ctypes.c_size_t(size))) > 0:
            content = ctypes.string_at(UNPACKED, size)
            yield content
            yield from unpacked(content)


def unpack(backup, to):
    """Writes the data file of a single backup of one shard, as a restore does first, and returns the data directory."""
    (to / "shard-0").mkdir(parents=True)
    (to / "shard-0" / "data.mdb").write_bytes(b"".join(next(unpacked(part.read_bytes())) for part in sorted(backup.glob("*/shard-0/bases/[!~]*"))))
    return to


def files_with(directory, *texts):
    """The files that have one of the texts in any case, plainly ("data.mdb") or compressed ("data.mdb, unpacked").

    An index key omits the prefix that it shares with its neighbour, so search for the part of a value that no other has."""
    def has_one(data):
        return any(text.lower().encode() in data.lower() for text in texts)

    found = set()
    for file in directory.rglob("*"):
        try:
            data = file.read_bytes()
        except (IsADirectoryError, FileNotFoundError):  # a running node renames its next segment
            continue
        if has_one(data):
            found.add(str(file.relative_to(directory)))
        if any(map(has_one, unpacked(data))):
            found.add(f"{file.relative_to(directory)}, unpacked")
    return found


def files_of_nodes_with(node, *texts):
    """The same for the data directories of a node and its peers. The names do not tell the node or the shard."""
    return {re.sub(r"^shard-\d+/", "", file) for one in (node, *node.peers.values()) for file in files_with(one.data, *texts)}


def answers_with(node, *texts):
    """The paths whose answer has one of the texts: each GET of the OpenAPI document without parameters, and those of each row."""
    def paths():
        for path, operations in node.get("/openapi.json").json()["paths"].items():
            if "get" in operations and "{" not in path and not path.startswith(("/session", "/makeZombie")):
                yield path
            elif "get" in operations and (row := re.fullmatch(r"/(\w+)/\{id\}(/events|/trace)?", path)):
                yield from (path.format(id=row_id) for row_id, _ in all_rows(node, row[1]))

    answers = {path: (node.get(path) if "health" in path else answered(lambda: node.get(path))).text.lower() for path in paths()}
    return {path for path, answer in answers.items() if any(text.lower() in answer for text in texts)}
