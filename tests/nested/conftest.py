import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))

from fixtures import database, make_node  # noqa: E402, F401
from page_fixtures import browser, check_accessibility, visit  # noqa: E402, F401
