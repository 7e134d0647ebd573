#!/usr/bin/python3
"""`make PART` in a bare container, with only the part's folder, common/, tools/ and the Makefile.

The container starts with only make and gcc, so make must install each library that the part needs.
Prints TAP. `make test-docker` runs it; FOLDERS=parte1,paxos selects folders.
"""

import os
import re
import shutil
import sys

from containers import PROJECT, check, fresh_clone, main, run

IMAGE = f"{PROJECT}-bare"
SHARED = {"Makefile", "common", "tools"}
EVERY_PART = {"libuv1-dev", "libedit-dev", "uthash-dev", "gettext", "pkg-config"}
BROKERED = {"librabbitmq-dev", "libssl-dev", "libnghttp2-dev"}
PACKAGES = {
    "parte1-multicast": set(),
    "parte2-multipub": BROKERED,
    "parte3-sequencer": BROKERED,
    "parte4-leader": BROKERED | {"libsqlite3-dev"},
    "parte5-chat": {"libzmq3-dev", "libsodium-dev", "libjwt-dev", "libmsgpack-c-dev"},
    "paxos": {"libsqlite3-dev", "libcjson-dev", "libllhttp-dev"},
}


def make_image():
    """All parts share this step, because gcc is the largest package."""
    install = "apt-get update && apt-get install -y --no-install-recommends make gcc libc6-dev"
    try:
        status, output = run("docker", "run", "--name", IMAGE, "debian:forky-slim", "sh", "-c", install)
        return check(
            "a container gets make and gcc",
            status == 0 and run("docker", "commit", IMAGE, IMAGE)[0] == 0,
            output[-3000:],
        )
    finally:
        run("docker", "rm", "--force", IMAGE)


def builds_alone(folder):
    name = folder.split("-")[0]
    with fresh_clone() as clone:
        for path in clone.iterdir():
            if path.is_dir() and path.name not in SHARED | {folder}:
                shutil.rmtree(path)
        script = (
            f"cp -r /clone /src && cd /src/{folder} && "
            f"make CFLAGS=-O0 {name} && ../build/{name} --version"
        )
        status, output = run(
            "docker", "run", "--rm", f"--volume={clone}:/clone:ro", IMAGE, "sh", "-c", script
        )

    check(
        f"make {name} builds a program that runs", status == 0 and f"{name} (Ordem)" in output, output[-3000:]
    )
    missing = re.search(r"^Installing: (.*)", output, re.M)
    installed = set(missing[1].split()) if missing else set()
    check(
        f"make {name} installs only its own packages", installed == EVERY_PART | PACKAGES[folder], installed
    )


def story():
    chosen = tuple(os.environ.get("FOLDERS", "").split(","))
    try:
        if make_image():
            for folder in PACKAGES:
                if folder.startswith(chosen):
                    builds_alone(folder)
    finally:
        run("docker", "image", "rm", IMAGE)


if __name__ == "__main__":
    sys.exit(main(story))
