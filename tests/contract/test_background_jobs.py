"""Background jobs that depend on the world outside are broken in turn, and health names each. tests/actors has the others, in virtual time."""

import datetime
import os
import shutil

from crema import DEADLINE_S, await_metric, free_port, place, run, wait_until


def job(node, name):
    return node.get("/actuator/health", headers=node.as_manager).json()["components"]["backgroundJobs"]["details"][name]


def await_error(node, name, words=""):
    wait_until(lambda: (error := job(node, name).get("lastError")) and words in error, f"an error of {name}")


def await_overdue(node, name, words):
    """Waits no longer than the deadline that the background job has stated."""
    due_at = job(node, name).get("dueAt")
    left_s = (datetime.datetime.fromisoformat(due_at) - datetime.datetime.now(datetime.UTC)).total_seconds() if due_at else 0
    wait_until(lambda: job(node, name)["status"] == "DEGRADED", f"{name} to be overdue", deadline_s=max(left_s, 0) + DEADLINE_S)
    said = run("health", "--url", node.base)
    assert said.returncode == 1 and said.stdout.startswith("DEGRADED")
    assert any(f"'{name}' is overdue" in entry and words in entry for entry in said.stdout.split("\n\n")), said.stdout
    await_metric(node, f'crema_background_job_deadline_seconds{{background_job="{name}"}} -')
    assert [node.get(f"/actuator/health/{probe}").json()["status"] for probe in ("liveness", "readiness")] == ["UP", "UP"]


def test_a_base_backup_that_cannot_be_made(make_node, tmp_path):
    node = make_node({"backup.url": tmp_path / "store", "backup.autoRestore": "false"})
    await_error(node, "backup/maintenance")
    node.data.rename(tmp_path / "moved")  # open files stay usable, but the temporary copy has no place
    node.data.symlink_to(tmp_path / "missing")
    (tmp_path / "store").mkdir()
    await_error(node, "backup/maintenance", "No such file")
    await_overdue(node, "backup/maintenance", "No such file")


def test_a_backup_a_copy_and_a_collector_that_are_away(make_node, tmp_path):
    node = make_node({"backup.url": tmp_path / "unmounted", "backup.autoRestore": "false", "trace.otlp.url": f"http://127.0.0.1:{free_port()}/v1/traces",
                      "postgresql.url": f"postgresql://127.0.0.1:{free_port()}/none"})
    place(node)
    for name in ("backup", "spanExport", "viewCopy"):
        await_error(node, name)
    await_overdue(node, "backup", "create or mount it")
    await_overdue(node, "viewCopy", "refused")
    await_overdue(node, "spanExport", "onnect")


def test_new_rules_for_a_zone_in_use_need_a_restart(make_node, tmp_path):
    zones = tmp_path / "zoneinfo"
    (zones / "America").mkdir(parents=True)

    def install(version, **rules):
        for name, like in rules.items():
            shutil.copy(f"/usr/share/zoneinfo/America/{like}", zones / "new")
            os.replace(zones / "new", zones / "America" / name)
        (zones / "tzdata.zi").write_text(f"# version {version}\n")

    def version():
        return node.get("/actuator/info").json()["timeZoneRules"]

    install("2025b", Vancouver="Los_Angeles", Edmonton="Denver")
    node = make_node({"node.timeZone": "America/Vancouver"}, environment={"TZDIR": str(zones)})
    assert version() == "2025b"
    install("2026a", Edmonton="Regina")
    wait_until(lambda: version() == "2026a", "the new version")
    assert node.get("/actuator/health").json()["status"] == "UP"
    install("2026b", Vancouver="Phoenix")
    await_overdue(node, "timeZoneRules", "2026b has new rules for America/Vancouver. Restart")
    assert version() == "2026a"
    assert node.restart().get("/actuator/health").json()["status"] == "UP" and version() == "2026b"
