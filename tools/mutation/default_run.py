"""Looks for mutants with the default run of `cargo actors`.

Each command of `cargo actors --list` runs on its own, so that a mutant meets only the checks that call
its function, the quickest first.
"""

import collections
import concurrent.futures
import dataclasses
import hashlib
import json
import math
import os
import pathlib
import resource
import subprocess
import sys

from . import calls
from .calls import Mutant

# The families of cargo-mutants, each with its directory and whether only a sample is taken.
GENERATED = {
    "two-phase commit": ("src/two_phase_commit/", False),
    "Paxos": ("src/paxos/", False),
    "Raft": ("src/raft/", True),
    "Multi-Paxos": ("src/multi_paxos/", True),
}
FAMILIES = [calls.SYNCS, calls.TIMERS, calls.MESSAGES, *GENERATED]
# The four protocols and their shared code.
SOURCES = (*(directory for directory, _ in GENERATED.values()), "src/replicated_log/", "src/protocol")

FOUND = "found"
# A check was undecided, or took several times as long as usual. The default run does not pass then,
# but it shows no counterexample.
UNDECIDED = "undecided"
PASSED = "passed"
# After this many undecided checks, the others are not tried.
UNDECIDED_MAX = 3


def choose(root: pathlib.Path, listed: list[Mutant], sample: int, seed: int) -> list[Mutant]:
    """The mutants of all families. `listed` has those of cargo-mutants."""
    chosen: list[Mutant] = []
    for file in sorted({mutant["file"] for mutant in listed if mutant["file"].startswith(SOURCES)}):
        chosen.extend(calls.mutants_of(root, file, listed))
    for family, (directory, is_sampled) in GENERATED.items():
        own = [mutant | {"family": family} for mutant in listed if mutant["file"].startswith(directory)]
        if is_sampled:
            own.sort(key=lambda mutant: hashlib.sha256(f"{seed} {mutant['name']}".encode()).digest())
            own = own[:sample]
        chosen.extend(own)
    return chosen


def cpu_seconds_of_children() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


@dataclasses.dataclass
class Row:
    """One check of the default run."""

    program: str
    arguments: str
    # The CPU time that it takes without a mutant. Unlike the elapsed time, it does not grow on a busy machine.
    seconds: float = 120
    # The numbers of the functions that it calls without a mutant.
    functions: frozenset[int] = frozenset()

    def observe(self, called: pathlib.Path) -> None:
        """No other check may run meanwhile, because its time would be counted."""
        start = cpu_seconds_of_children()
        if self.run(0, {"QUORATE_CALLED": str(called)}) != PASSED:
            sys.exit(f"tools/mutants: `{self.arguments}` does not pass without a mutant")
        self.seconds = cpu_seconds_of_children() - start
        if called.exists():
            self.functions = frozenset(map(int, called.read_text().split()))
            called.unlink()

    def run(self, mutant: int, variables: dict[str, str]) -> str:
        limit = math.ceil(2 + 4 * self.seconds)
        command = ["prlimit", f"--as={8 << 30}", f"--cpu={limit}", self.program, *self.arguments.split(), "--threads=1"]
        environment = os.environ | variables | {"QUORATE_MUTANT": str(mutant), "RUST_BACKTRACE": "0"}
        done = subprocess.run(command, check=False, env=environment, capture_output=True)
        if done.returncode == 0:
            return PASSED
        # The status is 1 after a violation, and 101 if the mutant panics while the model is built.
        if done.returncode in (1, 101):
            return FOUND
        # A walk announces its violation before it shrinks the run, which may exceed the limit.
        if done.returncode < 0 and b"has found a violation" in done.stderr:
            return FOUND
        # A signal means that the time, the memory or the stack was exhausted.
        if done.returncode == 3 or done.returncode < 0:
            return UNDECIDED
        sys.exit(f"tools/mutants: `{self.arguments}` did not run with mutant {mutant}: {done.stderr.decode()}")


def look(rows: list[Row], number: int, function: int, outcomes: dict[str, str]) -> dict[str, str]:
    """Adds the outcome of each check that calls the function, until one finds the mutant."""
    for row in rows:
        known = list(outcomes.values())
        if FOUND in known or known.count(UNDECIDED) == UNDECIDED_MAX:
            break
        if function in row.functions and row.arguments not in outcomes:
            outcomes[row.arguments] = row.run(number, {})
    return outcomes


def verdict(outcomes: dict[str, str]) -> str:
    for outcome in (FOUND, UNDECIDED):
        if outcome in outcomes.values():
            return outcome
    return PASSED


def measure(
    program: str, mutants: dict[int, Mutant], function_of: dict[int, int], results: pathlib.Path, again: bool
) -> dict[str, str]:
    """The verdict on each mutant that compiles. `results` keeps the outcome of each check between runs."""
    listed = subprocess.run([program, "--list"], check=True, stdout=subprocess.PIPE, text=True)
    rows = [Row(program, line.split("actors ", 1)[1]) for line in listed.stdout.splitlines()]
    current = {row.arguments for row in rows}
    known: dict[str, dict[str, str]] = collections.defaultdict(dict)
    if results.exists():
        for result in map(json.loads, results.read_text().splitlines()):
            outcomes = {check: outcome for check, outcome in result["outcomes"].items() if check in current}
            known[result["mutant"]] = outcomes if verdict(outcomes) == FOUND or not again else {}

    for row in rows:
        row.observe(results.with_name("called"))
    rows.sort(key=lambda row: row.seconds)
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as threads:
        looks = {}
        for number, mutant in mutants.items():
            name = mutant["name"]
            looks[threads.submit(look, rows, number, function_of[number], known[name])] = name
        try:
            for done in concurrent.futures.as_completed(looks):
                with results.open("a") as file:
                    print(json.dumps({"mutant": looks[done], "outcomes": done.result()}), file=file)
        except (KeyboardInterrupt, SystemExit):
            threads.shutdown(cancel_futures=True)
            raise
    return {name: verdict(known[name]) for name in looks.values()}


def report(mutants: list[Mutant], verdicts: dict[str, str], reasons: set[str]) -> bool:
    """Prints the scores. Returns whether a survivor lacks a reason, or a reason its survivor."""
    print("| family | mutants | do not compile | detected | undecided | survive |")
    print("| --- | ---: | ---: | ---: | ---: | ---: |")
    for family in FAMILIES:
        counts = collections.Counter(verdicts.get(mutant["name"]) for mutant in mutants if mutant["family"] == family)
        if counts:
            cells = [counts.total(), counts[None], counts[FOUND], counts[UNDECIDED], counts[PASSED]]
            print(f"| {family} | " + " | ".join(map(str, cells)) + " |")
    is_wrong = False
    for name, outcome in verdicts.items():
        if (outcome == FOUND) == (name in reasons):
            is_wrong = True
            remark = "but is listed as a survivor" if outcome == FOUND else "and has no reason"
            print(f"{outcome}, {remark}: {name}")
    return is_wrong
