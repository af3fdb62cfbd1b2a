"""Writes DIRECTORY/images.tar with all images that the exercises need: images.py DIRECTORY

The Debian image includes siege, because pods cannot reach a package registry. `pause` holds a pod's namespaces.
"""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))

from containers import Podman  # noqa: E402

SIEGE = "FROM debian:bookworm-slim\nRUN apt-get update && apt-get install -y --no-install-recommends siege\n"
PAUSE = 'FROM debian:bookworm-slim\nCMD ["sleep", "infinity"]\n'

directory = pathlib.Path(sys.argv[1]).resolve()
podman = Podman(directory)
if podman.attempt("podman", "image", "exists", "debian:bookworm-slim").returncode != 0:
    podman.make_debian()
podman.make_crema("crema:0.1.0")
podman.build("siege", SIEGE)
podman.build("pause", PAUSE)
names = {"crema:0.1.0": "crema:0.1.0", "siege": "debian:bookworm-slim", "pause": "pause:1"}
for made, wanted in names.items():
    podman.run("podman", "tag", f"localhost/{made}", f"docker.io/library/{wanted}")
(directory / "images.tar").unlink(missing_ok=True)
podman.run("podman", "save", "--multi-image-archive", "-o", "images.tar", *(f"docker.io/library/{wanted}" for wanted in names.values()))
