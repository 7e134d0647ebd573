#!/usr/bin/python3
"""On a machine with only Docker: every lab command of the README and the lesson, in a fresh clone.

Prints TAP. `make test-docker` runs it. It is skipped without Docker and Compose v2.
"""

import json
import os
import re
import shlex
import shutil
import sys
import urllib.request

from containers import (
    ENTER,
    PROJECT,
    ROOT,
    Composition,
    Terminal,
    break_parte3,
    check,
    eventually,
    fresh_clone,
    main,
    other_user,
    plain,
    run,
)
from ordem import HAS_COURSE

NOTICE = "Compiling the full programs"
SOLUTIONS = [
    f"course/tests/exercises/mutual-exclusion/{name}"
    for name in (
        "ricart_agrawala.py",
        "java/RicartAgrawala.java",
        "javascript/ricart_agrawala.js",
        "c/ricart_agrawala.c",
    )
]


class Clone(Composition):
    """The composition in the repository root."""

    def __init__(self, folder):
        super().__init__(folder, [])

    def type(self, line):
        """Types a line of a page, or one that the lab suggested, as docs/docker.md translates it."""
        words = shlex.split(line.replace("docker compose run --rm lab", "build/lab"))
        start = words.index("build/lab")
        settings = [word for setting in words[:start] for word in ("-e", setting)]
        return self.compose("run", "--rm", "-T", *settings, "lab", *words[start + 1 :])

    def at_terminal(self, prompt, *arguments):
        return Terminal(prompt, *self.command("run", "--rm", *arguments)[1:])

    def files(self):
        return set(self.folder.rglob("*"))


def suggestion(output, containing):
    """Returns the command with this text that the lab's output suggests."""
    found = re.search(rf"docker compose run --rm lab [^\n]*{containing}[^\n]*", output)
    check(f"the lab suggests a command with {containing} that works with only Docker", found, output[-3000:])
    return found[0] if found else "build/lab none"


def pages_work(clone):
    names = "README.md", "docs/first-class.md", "docs/second-class.md"
    pages = "".join((ROOT / name).read_text() for name in names)
    lines = dict.fromkeys(re.findall(r"^(?:\w+=\S+ )*build/lab (?:run |report |demo p).*", pages, re.M))
    check("the README and the lesson have commands", len(lines) >= 7, lines)

    for line in lines:
        status, output = clone.type(line)
        check(line, status in (0, 1) and "report" in output, output[-3000:])

    status, output = clone.compose(
        "run", "--rm", "-T", "--entrypoint", "make", "lab", "lessons", "PART=parte3"
    )
    check("make lessons PART=parte3", status == 0 and "++last_seq" in output, output)
    check("the runs are in the clone", (clone.folder / "build/runs/parte1-seed42/report.html").exists())


def demos_work(clone):
    old = Composition(clone.folder / "common", [])
    status, output = old.compose("run", "--rm", "-T", "demo", "--quick")
    row = re.search(r"^total order( +[✓✗] \S+){5}\s*$", output, re.M)
    check(
        "-f common/docker-compose.yml run demo: a column for each part",
        status != 1 and row is not None,
        output,
    )
    check(
        "the demo writes its report to build/report, and names it",
        (clone.folder / "build/report/report.html").exists() and "build/report/report.html" in output,
        output[-1000:],
    )


def play_works(clone):
    with clone.at_terminal("> ", "lab", "play", "parte3") as person:
        check("lab play parte3: a prompt", person.sees(r"node1> "), person.text[-2000:])
        person.keys("SET x 1" + ENTER)
        check("a command reaches node3", person.sees(r"node3 +deliver +#\d+ SET x"), person.text[-2000:])
        person.keys("\x03")
        check("Ctrl-C ends it", person.ends() in (0, 130), person.text[-2000:])


def page_at(path):
    try:
        with urllib.request.urlopen(f"http://localhost:8800{path}", timeout=10) as answer:
            return answer.read().decode()
    except OSError:
        return ""


def live_works(clone):
    public = "class.example:8800"
    for options, address in (([], "localhost:8800"), (["--public-url", public], public)):
        with clone.at_terminal("", "--service-ports", "lab", "live", *options) as teacher:
            check(f"lab live names {address}", teacher.sees(rf"http://{address}/#\w+"), plain(teacher.text))
            check("its page opens on the host", eventually(lambda: "<html" in page_at("/")))
            teacher.keys("\x03")
            check("Ctrl-C ends it", teacher.ends() in (0, 130), plain(teacher.text))
    with clone.at_terminal("", "lab", "live", "1-two-writers") as teacher:
        advice = "docker compose run --rm --service-ports lab live 1-two-writers"
        check(
            "without --service-ports, it gives the whole command", teacher.sees(advice), plain(teacher.text)
        )
        teacher.keys("\x03")
        teacher.ends()
    status, output = clone.type("build/lab live --play")
    check("lab live --play: all scenes go as written", status == 0, output[-3000:])


def a_broken_rule_is_found_and_saved(clone):
    break_parte3(clone.folder)
    os.utime(clone.folder / "parte3-sequencer/order.c", (1, 1))  # older than the image's objects
    status, output = clone.type("build/lab try parte3")
    check("lab try parte3 finds the broken rule", status == 1, output[-3000:])
    status, again = clone.type(suggestion(output, "--again"))
    check("the saved run is still there in the next container", status == 1, again[-3000:])
    status, output = clone.type("build/lab run parte3 --reorder 0.1 --ops 60")
    check("lab run parte3 runs the edited rule", status == 1 and "✗ gap-free" in output, output[-3000:])
    shutil.copy(ROOT / "parte3-sequencer/order.c", clone.folder / "parte3-sequencer")


def exercises_work(clone):
    for solution in SOLUTIONS:
        status, output = clone.type(f"build/lab try mutual-exclusion {solution}")
        check(f"lab try mutual-exclusion {solution}", status == 0, output[-3000:])
    status, output = clone.type("build/lab try mutual-exclusion exercises/mutual-exclusion/skeleton/mutex.py")
    check("the skeleton fails", status == 1, output[-3000:])
    status, again = clone.type(suggestion(output, "--again"))
    check("the skeleton fails again in the saved run", status == 1, again[-3000:])


def windows_paths_work(clone):
    status, output = clone.type(
        r"build/lab try mutual-exclusion '.\exercises\mutual-exclusion\skeleton\mutex.py'"
    )
    check("a path with backslashes is read", status == 1, output[-3000:])
    status, output = clone.type(r"build/lab try mutual-exclusion 'C:\Users\ana\mutex.py'")
    check("a path outside the clone is explained", status == 2 and "sees only the clone" in output, output)


def java_is_compiled_once(clone):
    """Call it after the solution in Java was tried. javac must not run again."""
    script = "mkdir /tmp/bin && ln -s /bin/false /tmp/bin/javac && PATH=/tmp/bin:$PATH "
    script += f"build/lab try mutual-exclusion {SOLUTIONS[1]}"
    status, output = clone.compose("run", "--rm", "-T", "shell", "-c", script)
    check("the next container has the compiled classes", status == 0, output[-3000:])


def a_class_is_graded(clone):
    status, output = clone.type("TRY_RUNS=100 build/lab handout parte3")
    check("lab handout parte3", status == 0 and list(clone.folder.glob("handout-parte3/*.zip")), output)
    check("the handout of a rule installs no compiler", "Installing:" not in output, output)
    check("it suggests the service grade", "  docker compose run --rm grade parte3 " in output, output)
    (clone.folder / "submissions/ana").mkdir(parents=True)
    shutil.copy(ROOT / "parte3-sequencer/order.c", clone.folder / "submissions/ana")
    own = clone.folder.stat()
    for path in [clone.folder / "submissions", *clone.folder.glob("submissions/**/*")]:
        os.chown(path, own.st_uid, own.st_gid)
    status, output = clone.type("TRY_RUNS=100 build/lab grade parte3 submissions --unsafe")
    check("lab grade --unsafe", status == 0 and re.search(r"ana .*✓", output), output[-3000:])


def lab_story():
    with fresh_clone(other_user()) as folder:
        clone = Clone(folder)
        before = clone.files()
        try:
            status, output = clone.compose("up")
            check(
                "`up` in the repository root says where groups start", "cd parte1-multicast" in output, output
            )
            status, output = clone.compose("--progress", "plain", "build", "lab")
            if not check("the image is built", status == 0, output[-4000:]):
                return
            steps = re.findall(r"^#\d+ \[.*\] RUN .*", output, re.M)
            for_handouts = [step for step in steps if re.search(r"\b(page|windows)\b", step)]
            check("no step builds the page or lab.exe", steps and not for_handouts, for_handouts)

            for part in (
                pages_work,
                demos_work,
                play_works,
                live_works,
                a_broken_rule_is_found_and_saved,
                *(
                    (exercises_work, java_is_compiled_once, windows_paths_work, a_class_is_graded)
                    if HAS_COURSE
                    else ()
                ),
            ):
                part(clone)

            left = clone.files() - before
            foreign = [path for path in left if path.lstat().st_uid != folder.stat().st_uid]
            check("all results belong to the clone's owner", left and not foreign, foreign[:10])

            programs = [
                path for path in folder.glob("build/*") if path.is_file() and os.access(path, os.X_OK)
            ]
            check(
                "the clone's build/ got no program",
                not programs and not (folder / "build/obj").exists(),
                programs,
            )
        finally:
            clone.remove()
        clone.leaves_nothing()


def core_story():
    """A student does a task in a copy of short.c, and compares two parts."""
    with fresh_clone(other_user()) as folder:
        part = Composition(folder / "parte3-sequencer", [])
        shutil.copy(part.folder / "short/short.c", part.folder / "mine.c")

        def core(line, *options):
            return part.compose("run", "--rm", "-T", *options, "core", *shlex.split(line))

        def compiled():
            """When a container last stored the programs that it had compiled. Empty if none has."""
            return [archive.stat().st_mtime_ns for archive in folder.glob("build/.programs-of-core-*")]

        try:
            status, output = core("try parte3 --short --level catch-up --rule mine.c")
            again = re.search(r"docker compose run --rm core (try .*--again.*)", output)
            if not check("core tries a copy, and suggests itself", status == 1 and again, output[-3000:]):
                return
            check("try --short compiles no full program", not compiled(), output[-3000:])
            status, output = core(again[1])
            check("the saved run fails again", status == 1, output[-3000:])

            status, output = core("demo parte2 parte3")
            check("core compares two parts", status == 0, output[-3000:])
            first = compiled()
            check("that command compiles the full programs, and says so", first and NOTICE in output, output)
            status, output = core("run parte1 --ops 12")
            is_reused = status == 0 and compiled() == first and NOTICE not in output
            check("the next container compiles nothing", is_reused, output[-3000:])

            live = part.command("run", "--rm", "--service-ports", "core", "live")
            with Terminal("", *live[1:]) as teacher:
                check("core serves lab live", eventually(lambda: "<html" in page_at("/")), teacher.text)
                teacher.keys("\x03")
                teacher.ends()
            _, output = core("-c 'which gcc java node'", "--entrypoint=sh")
            check("its image lacks Java and Node.js", re.findall(r"/bin/(\w+)", output) == ["gcc"], output)
            if HAS_COURSE:
                status, output = core("handout election")
                refers = status == 2 and "run --rm lab" in output and "Building" not in output
                check("for the course, it names the service lab", refers, output[-3000:])
        finally:
            part.remove()


class DevContainer:
    """Does with devcontainer.json what an editor does. It refuses a setting that it would have to ignore."""

    APPLIED = {"build", "runArgs", "mounts", "remoteUser", "updateContentCommand", "postStartCommand"}
    FOR_THE_EDITOR = {"name", "remoteEnv", "forwardPorts", "portsAttributes", "customizations"}

    def __init__(self, clone):
        self.clone = clone
        self.name = f"{PROJECT}-dev"
        text = (clone / ".devcontainer/devcontainer.json").read_text()
        self.settings = json.loads(text.replace("${devcontainerId}", self.name))
        assert self.settings.keys() == self.APPLIED | self.FOR_THE_EDITOR, self.settings.keys()

    def build(self):
        folder, build = self.clone / ".devcontainer", self.settings["build"]
        assert build.keys() == {"dockerfile", "context", "target"}, build
        options = f"--file={folder / build['dockerfile']}", f"--target={build['target']}"
        return run("docker", "build", *options, f"--tag={self.name}", folder / build["context"], timeout=3600)

    def start(self):
        options = self.settings["runArgs"] + [f"--mount={mount}" for mount in self.settings["mounts"]]
        options += [f"--volume={self.clone}:/workspaces/ordem", "--workdir=/workspaces/ordem"]
        return run(
            "docker", "run", "--detach", f"--name={self.name}", *options, self.name, "sleep", "infinity"
        )

    def give_its_user_the_owners_id(self):
        owner = self.clone.stat().st_uid
        run("docker", "exec", self.name, "usermod", f"--uid={owner}", self.settings["remoteUser"])

    def restart(self):
        return run("docker", "restart", self.name)

    def type(self, *lines):
        user = self.settings["remoteUser"]
        return run("docker", "exec", f"--user={user}", self.name, "sh", "-ec", "\n".join(lines), timeout=3600)

    def remove(self):
        run("docker", "rm", "--force", self.name)
        run("docker", "volume", "rm", f"ordem-docker-{self.name}")
        run("docker", "image", "rm", self.name)


def succeeds(name, result):
    status, output = result
    return check(name, status == 0, output[-4000:])


def check_its_docker(container):
    """The inner Docker may reach no registry, so its image holds only a static program."""
    start = container.settings["postStartCommand"]
    create = "tar -C /usr/bin -c tini-static | docker import - probe"
    use = "docker run --rm --pids-limit=10 probe /tini-static --version"
    plugins = "docker buildx version", "docker compose -f parte3-sequencer/docker-compose.yml config --quiet"
    succeeds("its user runs a container, and has Compose", container.type(start, create, use, *plugins))
    container.restart()
    succeeds("after a restart, its Docker still has that image", container.type(start, start, use))


def check_its_compilers(container):
    lines = [container.settings["updateContentCommand"], "build/lab run parte3 --ops 30 --expect total"]
    lines += [f"build/lab try mutual-exclusion {file}" for file in SOLUTIONS]
    succeeds("it runs a part and all four languages", container.type(*lines))


def dev_container_story():
    with fresh_clone(other_user()) as folder:
        container = DevContainer(folder)
        try:
            if succeeds("the dev container builds", container.build()):
                succeeds("it starts", container.start())
                container.give_its_user_the_owners_id()
                check_its_docker(container)
                check_its_compilers(container)
        finally:
            container.remove()


if __name__ == "__main__":
    sys.exit(main(core_story, lab_story, dev_container_story))
