"""Runs the pods of rendered StatefulSets as local processes, with the environment, settings and files that a kubelet would provide.

Pod names are mapped to loopback, and mounts under /etc/crema to a separate directory for each pod.
"""

import json
import os
import pathlib
import re

import yaml

from crema import BINARY, REPOSITORY, Node, free_port, run_ok


class Release:
    """The objects of a manifest. `secrets`: {name: {key: text}}."""

    def __init__(self, directory, manifest, secrets):
        self.directory, self.secrets = pathlib.Path(directory), secrets
        self.objects = {(o["kind"], o["metadata"]["name"]): o for o in yaml.safe_load_all(manifest)}
        self.sets = {name: o for (kind, name), o in self.objects.items() if kind == "StatefulSet"}
        self.links = {}

    def pod(self, number):
        """Of the only StatefulSet."""
        [name] = self.sets
        return Pod(self, f"{name}-{number}")

    def pod_names(self):
        return [f"{name}-{number}" for name, o in self.sets.items() for number in range(o["spec"]["replicas"])]

    def link_of(self, name):
        return self.links.setdefault(name, f"127.0.0.1:{free_port()}")

    def files_of(self, volume):
        """{path: text}"""
        if "configMap" in volume:
            return self.objects["ConfigMap", volume["configMap"]["name"]]["data"]
        if "secret" in volume:
            return self.secrets[volume["secret"]["secretName"]]
        return {item["path"]: self.secrets[source["secret"]["name"]][item["key"]]
                for source in volume["projected"]["sources"] for item in source["secret"]["items"]}


class Pod(Node):
    def __init__(self, release, name):
        super().__init__(release.directory / name)
        self.release, self.name = release, name
        self.spec = release.sets[name.rpartition("-")[0]]["spec"]["template"]["spec"]
        self.container = self.spec["containers"][0]
        self.mount()

    def localized(self, text):
        """Replaces pod names and container paths with their local equivalents."""
        text = re.sub(r"([a-z-]+-\d+)\.[a-z]+-nodes:7000", lambda found: self.release.link_of(found[1]), text)
        return text.replace("0.0.0.0:7000", self.release.link_of(self.name)).replace("/etc/crema", f"{self.directory}/etc")

    def mount(self):
        volumes = {volume["name"]: volume for volume in self.spec["volumes"]}
        for mount in self.container["volumeMounts"]:
            if mount["name"] not in volumes:
                continue  # the volume claim for /data
            directory = pathlib.Path(self.localized(mount["mountPath"]))
            directory.mkdir(parents=True)
            for path, text in self.release.files_of(volumes[mount["name"]]).items():
                (directory / path).write_text(self.localized(text))

    def environment_of(self, container):
        """The image's variables, then the manifest's. $(NAME) expands to an earlier variable."""
        image = dict(re.findall(r"(CREMA_\w+)=(\S+)", (REPOSITORY / "Dockerfile").read_text().split("\nENV ")[1].split("\n")[0]))
        given = {**image, "CREMA_DATA__DIRECTORY": str(self.data), "CREMA_HTTP__LISTEN": f"127.0.0.1:{self.port}"}
        assert given.keys() == image.keys()
        for one in container["env"]:
            text = one["value"] if "value" in one else {"metadata.name": self.name, "metadata.namespace": "shop"}[one["valueFrom"]["fieldRef"]["fieldPath"]]
            given[one["name"]] = self.localized(re.sub(r"\$\((\w+)\)", lambda found: given[found[1]], text))
        return {**os.environ, **given}

    def launch(self):
        self.data.mkdir(exist_ok=True)
        self.environment = self.environment_of(self.container)
        return super().launch()

    def command(self):
        return [str(BINARY), *self.container["args"]]

    def settings_taken(self):
        """The node's effective settings."""
        told = run_ok("config", "explain", "--json", env=self.environment_of(self.container))
        return {setting["name"]: setting for setting in json.loads(told.stdout)}
