"""Makes the mutants that cargo-mutants does not: a forced write becomes lazy, or a call that sends a
message or sets a timer is removed. They have the form of cargo-mutants' own JSON."""

import pathlib
import re
from collections.abc import Iterator
from typing import Any

Mutant = dict[str, Any]

SYNCS = "forgotten syncs"
TIMERS = "removed timers"
MESSAGES = "removed messages"

# A method call on a chain of fields, such as `self.effects.send_all(`, which may span lines.
CALL = re.compile(r"\b\w+(?:\s*\.\w+)*\s*\.(?P<method>persist|set_timer|postpone_campaign|send|send_\w+)\(")


def place(source: str, offset: int) -> dict[str, int]:
    """The line and the column of an offset. Both count from 1."""
    line_start = source.rfind("\n", 0, offset) + 1
    return {"line": source.count("\n", 0, offset) + 1, "column": offset - line_start + 1}


def end_of_call(source: str, arguments: int) -> int:
    """The offset after the parenthesis that closes the arguments, which begin at `arguments`."""
    depth = 1
    for offset in range(arguments, len(source)):
        depth += {"(": 1, ")": -1}.get(source[offset], 0)
        if depth == 0:
            return offset + 1
    raise ValueError("a call has no closing parenthesis")


def enclosing_function(listed: list[Mutant], file: str, line: int) -> dict[str, Any]:
    for mutant in listed:
        function: dict[str, Any] | None = mutant["function"]
        if mutant["file"] != file or function is None:
            continue
        if function["span"]["start"]["line"] <= line <= function["span"]["end"]["line"]:
            return function
    raise ValueError(f"{file}:{line}: cargo-mutants lists no function around this call")


def mutants_of(root: pathlib.Path, file: str, listed: list[Mutant]) -> Iterator[Mutant]:
    """One mutant for each call in a file. `listed` has cargo-mutants' mutants, which locate the functions."""
    source = (root / file).read_text()
    for match in CALL.finditer(source):
        start = place(source, match.start())
        if "//" in source.splitlines()[start["line"] - 1][: start["column"]]:
            continue
        end = end_of_call(source, match.end())
        call, method = source[match.start() : end], match["method"]
        if method == "persist":
            family, change = SYNCS, "replace persist with append"
            replacement = call.replace(".persist(", ".append(", 1)
        else:
            family = MESSAGES if method.startswith("send") else TIMERS
            change = f"remove {method}"
            # The call stays in the code, so that types are still inferred from it.
            replacement = f"(if false {{ {call} }} else {{ Default::default() }})"
        function = enclosing_function(listed, file, start["line"])
        yield {
            "name": f"{file}: {change} in {function['function_name']}",
            "family": family,
            "file": file,
            "function": function,
            "span": {"start": start, "end": place(source, end)},
            "replacement": replacement,
        }
