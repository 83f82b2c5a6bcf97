"""The hash that identifies a row. The Go, Java and Python clients compute the same value."""

import base64
import hashlib
from decimal import Decimal

from .change import Change
from .errors import RecordError


def key_hash(change: Change) -> str:
    """Hash the key's values, because its bytes depend on the schema and the format."""
    if not change.key:
        raise RecordError(f"{change.record}: no key: give the table a primary key, or set message.key.columns")
    digest = hashlib.sha256()
    for name, value in sorted(change.key.items()):
        match value:
            case None:
                text = None
            case str():
                text = value
            case bytes():
                text = base64.b64encode(value).decode()
            case int() | float() | Decimal():
                text = format(Decimal(value or 0), "f")
                if "." in text:
                    text = text.rstrip("0").rstrip(".")
            case _:
                raise RecordError(f"{change.record}: key column {name} is not a scalar")
        digest.update(_sized(name) + (b"-" if text is None else _sized(text)))
    return digest.hexdigest()


def _sized(text: str) -> bytes:
    data = text.encode()
    return b"%d:%b" % (len(data), data)
