"""Describes the public API as lines that additions leave unchanged, and fails if a line of the given files is gone.

Without files, it prints the lines. To record a release: python3 -m released.api >released/VERSION.txt
"""

import dis
import inspect
import re
import sys
from collections.abc import AsyncGenerator, Generator, Iterator
from dataclasses import is_dataclass
from pathlib import Path
from types import UnionType
from typing import Any, Literal, Union, get_args, get_origin, get_type_hints

import coterie

SPECIAL_METHODS = ("__init__", "__enter__", "__exit__", "__aenter__", "__aexit__")
CREATED_BY_CLIENT = ("Batch", "BatchResult", "Bucket", "Lock", "StrongKey", "Transaction")  # the ends of names
SUPERTYPES: dict[object, str] = {Generator: "Iterator", AsyncGenerator: "AsyncIterator"}


def alternatives(hint: Any) -> list[str]:
    """The members of a union, spelled without modules and independently of Python's version."""
    origin, arguments = get_origin(hint), get_args(hint)
    if origin in (Union, UnionType, Literal):
        return sorted(name for argument in arguments for name in alternatives(argument))
    if isinstance(hint, list):
        return [f"[{', '.join(map(spell, hint))}]"]
    return [spell(origin) + spell(list(arguments)) if origin else getattr(hint, "__name__", repr(hint))]


def spell(hint: Any) -> str:
    return " | ".join(alternatives(hint))


def describe_function(name: str, function: Any) -> Iterator[str]:
    hints = get_type_hints(function)
    required = []
    for position, parameter in enumerate(inspect.signature(function).parameters.values()):
        if parameter.name == "self":
            continue
        line = f"{name}({parameter.name}) is {parameter.kind.description}"
        if parameter.kind < parameter.KEYWORD_ONLY:
            line += f" at {position}"
        if parameter.default is parameter.empty:
            required.append(parameter.name)
        else:
            exported = (key for key in coterie.__all__ if getattr(coterie, key) is parameter.default)
            line += ", default " + next(exported, re.sub(r"\(.*", "()", repr(parameter.default)))
        yield line
        yield from (f"{name}({parameter.name}) accepts {kind}" for kind in alternatives(hints[parameter.name]))
    result = "resolves to" if inspect.iscoroutinefunction(function) else "returns"
    yield f"{name}({', '.join(required)}) {result} {spell(hints['return'])}"
    if supertype := SUPERTYPES.get(get_origin(hints["return"])):
        yield f"{name}({', '.join(required)}) {result} {supertype}[{spell(get_args(hints['return'])[0])}]"


def describe_class(name: str, kind: Any) -> Iterator[str]:
    yield f"{name} is a class with the type parameters {spell(list(getattr(kind, '__parameters__', [])))}"
    if is_dataclass(kind):
        yield f"{name} is a {'hashable' if kind.__hash__ else 'mutable'} dataclass"
    for key, hint in get_type_hints(kind).items():
        if key[0] != "_":
            # An option may accept more than it did, but a result must keep its type.
            yield f"{name}.{key} is {'an attribute' if kind is coterie.Options else spell(hint)}"
    for base in kind.__mro__:
        if base is not kind and (base.__name__ in coterie.__all__ or base is Exception):
            yield f"{name} extends {base.__name__}"
        if inspect.isfunction(base.__init__):
            for step in dis.get_instructions(base.__init__):
                if step.opname == "STORE_ATTR" and step.argval[0] != "_":
                    yield f"{name}.{step.argval} is an attribute"
    for key, member in inspect.getmembers(kind):
        if key[0] != "_" or (key in SPECIAL_METHODS and not name.endswith(CREATED_BY_CLIENT)):
            if isinstance(member, property):
                yield f"{name}.{key} is an attribute"
            elif inspect.isfunction(member) or inspect.ismethod(member):
                yield from describe_function(f"{name}.{key}", member)


def describe() -> Iterator[str]:
    for name in coterie.__all__:
        value = getattr(coterie, name)
        if inspect.isclass(value):
            yield from describe_class(name, value)
        elif inspect.isfunction(value):
            yield from describe_function(name, value)
        elif get_origin(value):
            yield from (f"{name} includes {kind}" for kind in alternatives(value))
        else:
            yield f"{name} is a {type(value).__name__}"


current = set(describe())
if not sys.argv[1:]:
    print(*sorted(current), sep="\n")
if gone := {line for file in sys.argv[1:] for line in Path(file).read_text().splitlines()} - current:
    sys.exit("\n  ".join(["The released API has changed. These no longer hold:", *sorted(gone)]))
