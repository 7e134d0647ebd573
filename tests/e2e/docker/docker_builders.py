#!/usr/bin/python3
"""Each image also builds with the classic builder, which Docker uses if it lacks buildx.

The other tests build the images through Compose. Prints TAP. `make test-docker` runs it; IMAGES=parte1,paxos
selects images. OTHER_COMPOSE lists further programs `docker-compose`, with colons between them.
"""

import os
import re
import sys

from containers import PROJECT, check, fresh_clone, main, run

IMAGE = f"{PROJECT}-built"
BUILD_PATIENCE = 3600  # seconds, on a busy machine
CLASSIC, BUILDKIT = ("env", "DOCKER_BUILDKIT=0"), ("env", "DOCKER_BUILDKIT=1")
PARTS = ["parte1", "parte2", "parte3", "parte4", "parte5", "paxos"]
PART_STAGES = ["sorted", "compiler", "group-lab", "build", ""]
CORE_STAGES = ["toolchain", "broker", "parts", "core"]
LAB_STAGES = [*CORE_STAGES, "languages", "clone", "everything", "lab"]

# For each image: its Dockerfile and options, its stages, and a command that must succeed in it.
IMAGES = {
    **{part: (["Dockerfile", f"--build-arg=PART={part}"], PART_STAGES, ["--version"]) for part in PARTS},
    "core": (["lab.Dockerfile", "--target=core"], CORE_STAGES, ["build/lab", "--version"]),
    "lab": (["lab.Dockerfile", "--target=lab"], LAB_STAGES, ["build/lab", "--version"]),
    "dev": (["lab.Dockerfile", "--target=dev"], [*LAB_STAGES, "dev"], ["gdb", "--version"]),
}

CONTEXT_FILES = {
    "context.Dockerfile": "FROM docker.io/library/debian:forky-slim\nCOPY . /context\n",
    "context.yml": f"services: {{list: {{image: {IMAGE}, build: {{dockerfile: context.Dockerfile}}}}}}\n",
}
SOURCES = [f"{folder}/**/*.[chS]" for folder in ("common", "lab", "parte*", "paxos")]
SOURCES += [
    "Makefile",
    "common/po/*.po",
    "lab/**/*.mk",
    "common/web/*",
    "lab/*/*/page/**/*",
    "paxos/page/**/*",
]
SOURCES += ["parte*/**/*.sh", "course/course.mk", "course/*.c", "course/[!t]*/**/*.[ch]"]
NEEDLESS = re.compile(r"\.(md|yml)$|^(course/)?tests/|^(lab|course)/[^.]*$")
SAVED_FILES = [f"paxos/{name}" for name in ("run.log", "data/acceptor-1/state", "rules/notes.txt")]


def list_builders(clone):
    """Returns commands that build context.Dockerfile. Each client has its own code for .dockerignore."""
    file = f"--file={clone}/context.yml"
    plain = [*CLASSIC, "docker", "build", f"--tag={IMAGE}", f"--file={clone}/context.Dockerfile", str(clone)]
    builders = {"classic docker build": plain, "BuildKit": [*BUILDKIT, "docker", "compose", file, "build"]}
    builders["classic docker compose"] = [*CLASSIC, "docker", "compose", file, "build"]
    for program in filter(None, os.environ.get("OTHER_COMPOSE", "").split(":")):
        builders[f"classic {program}"] = [*CLASSIC, program, file, "build"]
    return builders


def gets_only_sources(builder, command, sources):
    status, output = run(*command)
    if not check(f"{builder} copies the context", status == 0, output):
        return
    listing = run("docker", "run", "--rm", IMAGE, "find", "/context", "-type", "f", "-printf", r"%P\n")[1]
    run("docker", "image", "rm", IMAGE)

    files = set(listing.splitlines())
    check(f"{builder} gets every source", sources <= files, sorted(sources - files)[:20])
    needless = [name for name in files if name in SAVED_FILES or NEEDLESS.search(name)]
    check(f"{builder} gets no README, composition, test, script or saved file", not needless, needless[:20])


def builders_get_the_sources():
    with fresh_clone() as clone:
        for name, text in (CONTEXT_FILES | dict.fromkeys(SAVED_FILES, "saved")).items():
            (clone / name).parent.mkdir(parents=True, exist_ok=True)
            (clone / name).write_text(text)
        paths = [path for pattern in SOURCES for path in clone.glob(pattern) if path.is_file()]
        sources = {str(path.relative_to(clone)) for path in paths}
        for builder, command in list_builders(clone).items():
            gets_only_sources(builder, command, sources)


def builds(clone, name):
    (file, *options), stages, command = IMAGES[name]
    image = f"{IMAGE}-{name}"
    build = ["docker", "build", f"--tag={image}", f"--file={clone}/common/{file}", *options, str(clone)]
    status, output = run(*CLASSIC, *build, timeout=BUILD_PATIENCE)
    if not check(f"{name}: the classic builder builds the image", status == 0, output[-3000:]):
        return

    built = re.findall(r"^Step \S+ : FROM \S+(?: AS (\S+))?", output, re.M)
    check(f"{name}: it builds only the expected stages", built == stages, built)
    status, output = run("docker", "run", "--rm", "--network=none", image, *command)
    check(f"{name}: {' '.join(command)} works in the image", status == 0, output)
    run("docker", "image", "rm", "--no-prune", image)  # the layers are the cache of the next image


def images_build():
    chosen = tuple(os.environ.get("IMAGES", "").split(","))
    with fresh_clone() as clone:
        for name in IMAGES:
            if name.startswith(chosen):
                builds(clone, name)


if __name__ == "__main__":
    sys.exit(main(builders_get_the_sources, images_build))
