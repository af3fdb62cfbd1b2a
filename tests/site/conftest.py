import pathlib
import sys

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[1] / "support")]

from page_fixtures import browser  # noqa: E402, F401
