"""An operator settles what a microservice has lost."""

from cluster import back_up
from crema import assert_invariants_hold, run, run_ok
from losses import lost_payments, open_items


def test_a_loss_is_written_off_and_that_survives_a_restore(tmp_path):
    def verify(directory):
        return run("verify", "--data", directory)

    with lost_payments(tmp_path, 3) as (system, ids):
        gateway, payment = system.gateway, system.nodes["payment"]

        def losses(*words):
            return run("losses", *words, "--url", gateway.base)

        assert open_items(gateway)[ids[0]]["lostBy"] == "the microservice 'payment'"
        assert all(name in losses("list").stdout for name in ids)
        assert f"surviving event: {ids[0]} Ordered " in losses("list").stdout and '"amt":' in losses("list").stdout
        assert len(gateway.get("/actuator/losses").json()["open"]) == 3, "each shard has an item that fences it, but the list has it once"
        order = "/orders/" + ids[0].split("/")[1]
        fenced = gateway.patch(order, json={"status": "OrderCanceled"})
        assert (fenced.status_code, fenced.json()["type"]) == (409, "/problems/fenced") and ids[0] in fenced.json()["detail"]
        assert fenced.json()["outcome"] == "not-done"
        assert gateway.patch(order, json={"status": "OrderCanceled"}, headers={"Idempotency-Key": "k"}).json()["outcome"] == "unknown"
        assert gateway.get(order).ok
        assert "crema losses list" in run("health", "--url", gateway.base).stdout
        back_up(gateway, tmp_path / "open")
        assert "crema losses list" in verify(tmp_path / "open").stdout

        rejected = losses("resolve", ids[0])
        assert rejected.returncode == 1 and "is violated" in rejected.stderr, rejected.stderr
        assert losses("write-off", ids[0]).returncode == 2
        assert losses("write-off", ids[0], "--reason", "Paid in cash").stdout == "1 item written off.\n"
        assert losses("write-off", "--all", "--reason", "A lost disk").stdout == "2 items written off.\n"

        listed = losses("list").stdout
        assert "There are no open items." in listed and "Paid in cash" in listed
        assert assert_invariants_hold(gateway)["payments"]["writtenOff"] == {"ids": 3, "difference": 3}
        assert "losses" not in payment.get("/actuator/health").text
        back_up(gateway, tmp_path / "settled")
    assert verify(tmp_path / "settled").returncode == 0
    for name, options in {"copied": [], "replayed": ["--replay"], "merged": ["--microservices", "none", "--shards", 2]}.items():
        for backup, code in (("open", 1), ("settled", 0)):
            run_ok("restore", tmp_path / backup, "--data", tmp_path / name / backup, *options)
            verified = verify(tmp_path / name / backup / ("" if name == "merged" else "payment"))
            assert (verified.returncode, "crema losses list" in verified.stdout) == (code, code == 1), verified.stdout + verified.stderr
