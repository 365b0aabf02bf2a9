"""Makes a package of freno.py for pip, which calls build_wheel. A wheel is a zip file with a list of what is in it."""

from __future__ import annotations

import base64
import hashlib
import re
import zipfile
from pathlib import Path
from typing import Any

_CLIENT = Path(__file__).with_name("freno.py")


def build_wheel(directory: str, config_settings: Any = None, metadata_directory: Any = None) -> str:
    """Returns the name of the wheel that it has written to the directory."""
    client = _CLIENT.read_text("utf-8")
    match = re.search('^__version__ = "(.+)"$', client, re.MULTILINE)
    assert match
    version = match[1]
    about = f"freno_client-{version}.dist-info"
    files = {
        # Type checkers ignore an installed module, unless the module is a package with the marker py.typed (PEP 561).
        "freno/__init__.py": client,
        "freno/py.typed": "",
        f"{about}/METADATA": f"""Metadata-Version: 2.1
Name: freno-client
Version: {version}
Summary: Has a job ask freno before it writes
License: Apache-2.0
Requires-Python: >=3.9
""",
        f"{about}/WHEEL": "Wheel-Version: 1.0\nGenerator: freno\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
    }
    listed = [f"{name},sha256={_digest(text)},{len(text.encode())}\n" for name, text in files.items()]
    files[f"{about}/RECORD"] = "".join(listed) + f"{about}/RECORD,,\n"
    wheel = f"freno_client-{version}-py3-none-any.whl"
    with zipfile.ZipFile(Path(directory, wheel), "w") as archive:
        for name, text in files.items():
            archive.writestr(zipfile.ZipInfo(name), text)  # with the same time in each build
    return wheel


def _digest(text: str) -> str:
    return base64.urlsafe_b64encode(hashlib.sha256(text.encode()).digest()).rstrip(b"=").decode()
