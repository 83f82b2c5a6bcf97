"""The JSON of Kafka Connect's JsonConverter."""

import base64
import json
import struct
from decimal import Decimal
from typing import Any

_MAX_SCALE = 1000  # beyond any DECIMAL or DOUBLE


def read_json(data: bytes) -> Any:
    """Decode JSON with or without its schema."""
    try:
        value = json.loads(data.decode(), parse_int=_integer, parse_float=_decimal)
        if isinstance(value, dict) and value.keys() == {"schema", "payload"} and isinstance(value["schema"], dict):
            return _typed(value["schema"], value["payload"])
    except (ArithmeticError, AttributeError, LookupError, RecursionError, TypeError, ValueError):
        raise ValueError("invalid JSON") from None  # the cause may quote values
    return value


def _integer(text: str) -> int | Decimal:
    """Limit integers to the 64 bits that database drivers accept."""
    number = int(text)
    return number if -(1 << 63) <= number < 1 << 63 else _decimal(text)


def _decimal(text: str) -> Decimal:
    number = Decimal(text)
    if abs(number.adjusted()) > _MAX_SCALE:
        raise OverflowError
    return number


def _typed(schema: dict[str, Any], value: Any) -> Any:
    if value is None:
        return None
    match schema.get("type"):
        case "struct":
            return {f["field"]: _typed(f, value.get(f["field"])) for f in schema["fields"]}
        case "array":
            return [_typed(schema["items"], item) for item in value]
        case "bytes" if schema.get("name") == "org.apache.kafka.connect.data.Decimal":
            if not isinstance(value, str):  # decimal.format=NUMERIC
                return Decimal(value)
            unscaled = int.from_bytes(base64.b64decode(value, validate=True), signed=True)
            return _decimal(f"{unscaled}E{-int(schema['parameters']['scale'])}")
        case "bytes":
            return base64.b64decode(value, validate=True)
        case "float":
            return struct.unpack("f", struct.pack("f", float(value)))[0]
        case "double":
            return float(value)
    return value
