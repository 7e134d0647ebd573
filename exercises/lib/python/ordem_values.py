"""Writes messages and saved values as JSON, and reads them back with their types.

A value whose type JSON lacks is wrapped: {"$":"set","value":[1,2]}. The lab shows only the member "value".
Further members have names that begin with "$".
"""

from __future__ import annotations

import json
import marshal
import sys
from collections import Counter, OrderedDict, defaultdict, deque
from enum import Enum
from functools import partial
from importlib import import_module
from math import isfinite
from typing import Any, Callable, NoReturn

import ordem_step as step
from ordem_step import Misuse
from ordem_tuples import Tuple, let_mix_with_lists

WRAPPER = '{"$":'

_MOST_TEXTS = 20_000
_LONGEST_KEY = 500  # bytes
_MOST_BYTES_FOR_CHARACTER = 4  # marshal needs no more for one character of JSON

# Types that travel as their text: the module, and the method that reads the text.
_WRITTEN_AS_TEXT = {
    "UUID": ("uuid", ""),
    "Decimal": ("decimal", ""),
    "Fraction": ("fractions", ""),
    "datetime": ("datetime", "fromisoformat"),
    "date": ("datetime", "fromisoformat"),
}
_COLLECTIONS = {each.__name__: each for each in (set, frozenset, Counter, OrderedDict)}
_FACTORIES = {each.__name__: each for each in (int, float, bool, str, list, set, dict)}  # of a defaultdict
_BASES = (dict, list, tuple, set, frozenset, str, int, float)  # from which a solution's class may inherit

_encoder: Any = json.encoder
quote: Callable[[str], str] = _encoder.encode_basestring
parse = json.JSONDecoder().raw_decode
_texts: dict[bytes, str] = {}  # recent results of encode()


# ---- Writing ----


def _not_json(value: object) -> NoReturn:
    raise TypeError(type(value).__name__)


# json.dumps would make a new encoder for each call.
_chunks = _encoder.c_make_encoder(None, _not_json, quote, None, ":", ",", False, False, False)


def write(value: object) -> str:
    return "".join(_chunks(value, 0))


def encode_plain(body: object) -> str:
    """For an output: the checker knows only the types of JSON."""
    try:
        return "".join(_chunks(body, 0))
    except (TypeError, ValueError, RecursionError) as error:
        raise Misuse(
            f"output: the body is no JSON ({error}). Use dict, list, str, int, float, bool and None",
            f"output: o corpo não é JSON ({error}). Use dict, list, str, int, float, bool e None",
        ) from None


def encode(value: Any, is_body: bool = False) -> str:
    try:
        key = marshal.dumps((value, is_body), 2)  # fast, and it tells a tuple from a list
    except ValueError:  # a class that is not built in
        return _encode_wrapped(value, is_body)
    text = _texts.get(key)
    if text is None:
        step.check_size(len(key) // _MOST_BYTES_FOR_CHARACTER)  # before the slower encoding
        text = _as_plain_json(value) or _encode_wrapped(value, is_body)
        if len(_texts) == _MOST_TEXTS:
            _texts.clear()
        if len(key) <= _LONGEST_KEY:
            _texts[key] = text
    return text


def _as_plain_json(value: object) -> str | None:
    """The JSON of a value that needs no wrapper."""
    try:
        text = "".join(_chunks(value, 0))
    except (TypeError, ValueError):
        return None
    return text if parse(text)[0] == value and WRAPPER not in text else None


def _encode_wrapped(value: Any, is_body: bool) -> str:
    try:
        if is_body:  # it is not wrapped, because the lab must find its type
            fields = {_key_text(key): _wrap(item) for key, item in value.items()}
            return write(fields | {"type": value["type"]})
        return write(_wrap(value))
    except RecursionError:
        raise Misuse(
            "a value that contains itself cannot be sent or saved",
            "não é possível enviar nem gravar um valor que contém a si mesmo",
        ) from None


def _key_text(key: Any) -> str:
    if isinstance(key, str):
        return key
    wrapped = _wrap(key)
    return write(wrapped["value"] if isinstance(wrapped, dict) else wrapped)


def _wrap(value: Any) -> Any:
    kind: Any = tuple if type(value) is Tuple else type(value)
    name = kind.__name__
    if kind is str or kind is int or kind is bool or value is None:
        return value
    if kind is list:
        return [_wrap(item) for item in value]
    if kind is tuple:
        return {"$": "tuple", "value": [_wrap(item) for item in value]}
    if kind is dict:
        return _wrap_dict(value)
    if kind is float:
        return value if isfinite(value) else {"$": "float", "value": str(value)}
    if kind is set or kind is frozenset:
        return {"$": name, "value": sorted(map(_wrap, value), key=write)}
    if kind is Counter or kind is OrderedDict:
        return {"$": name, "value": _wrap_dict(value)}
    if kind is defaultdict:
        return _wrap_defaultdict(value)
    if kind is deque:
        return {"$": name, "value": _wrap(list(value)), "$maxlen": value.maxlen}
    if kind is bytes:
        return {"$": name, "value": value.hex()}
    if name in _WRITTEN_AS_TEXT and kind.__module__ == _WRITTEN_AS_TEXT[name][0]:
        return {"$": name, "value": str(value)}
    return _wrap_object(value)


def _wrap_dict(value: dict[Any, Any]) -> dict[str, Any]:
    if all(type(key) is str and key != "$" for key in value):
        return {key: _wrap(item) for key, item in value.items()}
    keys = [_wrap(key) for key in value]
    fields = {_key_text(key): _wrap(item) for key, item in value.items()}
    if len(fields) < len(keys):
        raise Misuse(
            'a dict with both 1 and "1" as keys cannot be sent or saved. Use one type for its keys',
            'não é possível enviar nem gravar um dict com as chaves 1 e "1". Use um só tipo para as chaves',
        )
    return {"$": "dict", "value": fields, "$keys": keys}


def _wrap_defaultdict(value: defaultdict[Any, Any]) -> Any:
    """A function cannot travel, so one of its results does."""
    factory = value.default_factory
    if factory is None:
        return _wrap_dict(value)
    default = factory.__name__ if factory in _FACTORIES.values() else [_wrap(factory())]
    return {"$": "defaultdict", "value": _wrap_dict(value), "$default": default}


def _wrap_object(value: Any) -> Any:
    kind = type(value)
    base = next((each for each in _BASES if isinstance(value, each)), None)
    if not _can_travel(kind):
        if base:
            return _wrap(base(value))
        raise Misuse(
            f"a value of type {kind.__name__} cannot be sent or saved. Use plain values, collections, or "
            "objects of a class at the top level of your file",
            f"não é possível enviar nem gravar um valor do tipo {kind.__name__}. Use valores simples, "
            "coleções ou objetos de uma classe do nível superior do seu arquivo",
        )
    name = f"{kind.__module__}:{kind.__qualname__}"
    if isinstance(value, Enum):
        return {"$": "enum", "value": value.name or value.value, "$class": name, "$value": _wrap(value.value)}
    fields = {field: _wrap(getattr(value, field)) for field in _field_names(value)}
    if base:
        return {"$": "subclass", "value": _wrap(base(value)), "$class": name, "$fields": fields}
    return {"$": "object", "value": fields, "$class": name}


def _can_travel(kind: type) -> bool:
    """Whether it is a class of the solution that the receiver finds by its name, and not a node."""
    is_own = getattr(sys.modules.get(kind.__module__), "__file__", None) in step.files
    is_node = any(each.__module__ == "ordem" for each in kind.__mro__)
    return is_own and not is_node and _find_class(f"{kind.__module__}:{kind.__qualname__}") is kind


def _field_names(value: object) -> list[str]:
    slots = [name for kind in type(value).__mro__ for name in vars(kind).get("__slots__", ())]
    present = [name for name in slots if not name.startswith("__") and hasattr(value, name)]
    return [*getattr(value, "__dict__", ()), *present]


# ---- Reading ----


def decode(text: str) -> Any:
    value = parse(text)[0]
    return unwrap(value) if WRAPPER in text else value


def unwrap_fields(fields: dict[str, Any]) -> dict[str, Any]:
    return {name: unwrap(item) for name, item in fields.items()}


def unwrap(value: Any) -> Any:
    if type(value) is list:
        return [unwrap(item) for item in value]
    if type(value) is not dict:
        return value
    if "$" not in value:
        return unwrap_fields(value)
    name, content = value["$"], value["value"]
    if name == "tuple":
        return Tuple(unwrap(content))
    if name == "dict":
        return dict(zip(map(unwrap, value["$keys"]), map(unwrap, content.values())))
    if name in _COLLECTIONS:
        return _COLLECTIONS[name](unwrap(content))
    if name == "defaultdict":
        default = value["$default"]
        factory: Any = _FACTORIES[default] if isinstance(default, str) else partial(unwrap, default[0])
        return defaultdict(factory, unwrap(content))
    if name == "deque":
        return deque(unwrap(content), value["$maxlen"])
    if name == "float":
        return float(content)
    if name == "bytes":
        return bytes.fromhex(content)
    if name in _WRITTEN_AS_TEXT:
        module, method = _WRITTEN_AS_TEXT[name]
        kind = getattr(import_module(module), name)
        return (getattr(kind, method) if method else kind)(content)
    return _unwrap_object(value)


def _unwrap_object(value: dict[str, Any]) -> Any:
    """Makes the object without its constructor, as copy.copy does."""
    kind = _find_class(value["$class"])
    if value["$"] == "enum":
        return kind[value["value"]] if value["value"] in kind.__members__ else kind(unwrap(value["$value"]))
    if value["$"] == "object":
        made, fields = object.__new__(kind), value["value"]
    else:
        base: Any = next(each for each in _BASES if issubclass(kind, each))
        content, fields = unwrap(value["value"]), value["$fields"]
        made = base.__new__(kind, content)
        if base in (dict, list, set):
            base.__init__(made, content)
        elif base is tuple:
            let_mix_with_lists(kind)
    for name, item in fields.items():
        object.__setattr__(made, name, unwrap(item))
    return made


def _find_class(name: str) -> Any:
    module, _, path = name.partition(":")
    found: Any = sys.modules[module]
    for part in path.split("."):
        found = getattr(found, part, None)
    return found
