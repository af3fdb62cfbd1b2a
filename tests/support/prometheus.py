"""A real Prometheus with the shipped configuration and rules, which scrapes live nodes."""

import re
import subprocess

import requests
import yaml

from crema import DEADLINE_S, REPOSITORY, free_port, wait_until

PROGRAM = REPOSITORY / "build" / "tools" / "prometheus"  # tests/tools/install.sh
OBSERVE = REPOSITORY / "deploy" / "observe"
OF_THE_MACHINE = {"DiskFilling", "DiskSlow"}  # these conditions depend on its load and its disk


class Prometheus:
    """`jobs`: {job: {instance: node}}. Only times differ from what ships: each `for` is two seconds."""

    def __init__(self, directory, jobs):
        self.directory, self.jobs = directory, jobs
        self.address = f"127.0.0.1:{free_port()}"

    def __enter__(self):
        (self.directory / "alerts.yml").write_text(re.sub(r"(?<=for: )\w+", "2s", (OBSERVE / "alerts.yml").read_text()))
        config = yaml.safe_load((OBSERVE / "prometheus.yml").read_text())
        config["global"] = {"scrape_interval": "1s", "evaluation_interval": "1s"}
        scrape = config["scrape_configs"][0]
        del scrape["dns_sd_configs"], scrape["relabel_configs"]
        scrape["static_configs"] = [{"targets": [f"{node.host}:{node.port}"], "labels": {"job": job, "instance": name}}
                                    for job, nodes in self.jobs.items() for name, node in nodes.items()]
        (self.directory / "prometheus.yml").write_text(yaml.safe_dump(config))
        with open(self.directory / "prometheus.out", "wb") as out:
            self.process = subprocess.Popen([PROGRAM, f"--config.file={self.directory}/prometheus.yml",
                                             f"--storage.tsdb.path={self.directory}/tsdb", f"--web.listen-address={self.address}"],
                                            stdout=out, stderr=out)
        try:
            nodes = len(scrape["static_configs"])
            wait_until(lambda: self.is_ready() and len(self.ask("up == 1")) == nodes, "Prometheus sees every node", pause_s=0.2)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def is_ready(self):
        try:
            return requests.get(f"http://{self.address}/-/ready", timeout=DEADLINE_S).ok
        except requests.ConnectionError:
            return False

    def get(self, path, **parameters):
        answer = requests.get(f"http://{self.address}/api/v1/{path}", params=parameters, timeout=DEADLINE_S)
        assert answer.ok, f"{parameters}: {answer.text}"
        return answer.json()["data"]

    def ask(self, expression):
        """The labels of each series that has a numeric value."""
        return [one["metric"] for one in self.get("query", query=expression)["result"] if one["value"][1] != "NaN"]

    def await_series(self, expression, meanwhile=lambda: None):
        """Waits until the expression has a result, and returns its labels."""
        return wait_until(lambda: meanwhile() or self.ask(expression), expression, pause_s=0.25)

    def await_alerts(self, job, expected, meanwhile=lambda: None):
        """Waits until the alerts with exactly these summaries fire, and no other is pending. Returns their labels."""
        found = []

        def are_expected():
            meanwhile()
            found[:] = [alert for alert in self.alerts() if alert["labels"]["job"] == job and alert["labels"].get("type") not in OF_THE_MACHINE]
            return sorted(alert["annotations"]["summary"] for alert in found) == sorted(expected) and all(a["state"] == "firing" for a in found)

        try:
            wait_until(are_expected, f"the alerts {expected}", pause_s=0.25)
        finally:
            print("Alerts:", *(alert["labels"] for alert in found), sep="\n")
        return [alert["labels"] for alert in found]

    def alerts(self):
        """The pending and firing alerts."""
        return self.get("alerts")["alerts"]
