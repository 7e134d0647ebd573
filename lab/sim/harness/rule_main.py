"""The scripts NAME.built/start of version 1.10 run this file. It passes their arguments to today's host."""

import sys
from pathlib import Path

top = Path(__file__).resolve().parents[3]
host = top / "lab/rule/host/rule_main.py"
sys.path[0] = str(top / "examples/languages")
sys.argv.insert(1, "run")
exec(compile(host.read_bytes(), host, "exec"), {"__name__": "rule_main"})
