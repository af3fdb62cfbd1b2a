"""`crema import` with CSV files and a real node. tests/app/import/csv_conversion_test.cpp has the spellings of files and cells."""

import contextlib
import json
import os
import pty
import subprocess

from crema import BINARY, all_rows, order_body, place, run, run_ok, total

HEADER = "Phone Number;product_name;QTY;amt;remark\r\n"


def load(node, file, *more):
    return run("import", file, "--command", "place_order", "--url", node.base, *more)


def write_orders(file, count):
    with file.open("w", encoding="utf-8-sig", newline="") as out:
        out.write("Bestellungen\r\n\r\n" + HEADER)
        out.writelines(f"0101234{n % 10000:04};Käse {n};2;1.000,00;\r\n" for n in range(count))
    return file


def test_a_dry_run_shows_the_commands_and_changes_nothing(make_node, tmp_path):
    node = make_node()
    file = write_orders(tmp_path / "orders.csv", 5)
    said = load(node, file, "--dry-run")
    assert said.returncode == 0 and "not used: 'remark'" in said.stderr and total(node, "orders") == 0
    assert json.loads(said.stdout.splitlines()[0].removeprefix(f"{file}:4: "))["fields"]["amt"] == 1000
    assert "Lines to import: 5." in said.stdout
    assert load(node, file).returncode == 0
    assert [row["productName"] for _, row in all_rows(node, "orders")] == [f"Käse {n}" for n in range(5)]
    assert json.loads(load(node, file, "--dry-run", "--json").stdout)["skipped"] == 5


def test_errors_name_the_line_of_the_csv_file(make_node, tmp_path):
    node = make_node()
    file = tmp_path / "orders.csv"
    file.write_text(HEADER + "01012340001;tea;1;5;\n01012340002;tea;many;5;\n")
    said = run("import", file, "--url", node.base)
    assert said.returncode == 2 and "--command" in said.stderr and "'place_order'" in said.stderr
    said = load(node, file)
    assert said.returncode == 1 and "orders.csv:3: column 'QTY': 'many' is not a number." in said.stderr and total(node, "orders") == 0
    file.write_text(HEADER + '01012340001;"green\ntea";1;5;\nno number;tea;1;5;\n')  # only the node knows the format of a phone number
    said = load(node, file)
    assert said.returncode == 1 and "orders.csv:4: " in said.stderr and "phoneNumber" in said.stderr
    file.write_text(file.read_text().replace("no number", "01012340002"))
    assert "Lines imported: 1. Lines that were imported before: 1." in load(node, file).stdout


def test_an_export_can_be_imported_again(make_node, tmp_path):
    first, second = make_node(), make_node()
    for name in ("=1+1", "tea;-2", "'@home", "007", "NULL", " tea ", ' "a",\r\nb '):
        assert first.post("/orders", json={**order_body(), "productName": name, "amt": 1234}).status_code == 201
    place(first)

    def orders(node):
        return [[row[field] for field in ("phoneNumber", "productName", "qty", "amt")] for _, row in all_rows(node, "orders")]

    for name, accept in (("point.csv", "text/csv"), ("comma.csv", "text/csv;decimal=comma")):
        (tmp_path / name).write_bytes(first.get("/orders", headers={"Accept": accept}).content)
        run_ok("import", tmp_path / name, "--command", "place_order", "--url", second.base)
    assert orders(second) == 2 * orders(first)


def test_a_terminal_gets_a_progress_bar_and_memory_does_not_grow_with_the_file(make_node, tmp_path):
    node = make_node()

    def dry_run(rows):
        """Returns what the terminal shows, and the peak of memory. The small `time` process keeps that of pytest out of the figure."""
        file, peak = write_orders(tmp_path / f"{rows}.csv", rows), tmp_path / "peak"
        screen, terminal = pty.openpty()
        command = [BINARY, "import", file, "--command", "place_order", "--url", node.base, "--dry-run"]
        shown = b""
        with subprocess.Popen(["time", "-f", "%M", "-o", peak, *command], stdout=subprocess.DEVNULL, stderr=terminal) as importing:
            os.close(terminal)
            with contextlib.suppress(OSError):  # the end of the output
                while piece := os.read(screen, 4096):
                    shown += piece
        os.close(screen)
        assert importing.returncode == 0, shown
        return shown.decode(), int(peak.read_text())

    (_, small_kib), (shown, large_kib) = dry_run(1000), dry_run(400_000)
    assert "\r" in shown and " [#" in shown and " s left" in shown
    assert large_kib < small_kib + 8192
