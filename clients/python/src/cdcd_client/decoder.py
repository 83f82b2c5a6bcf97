"""Decodes Kafka records into changes."""

import re
from dataclasses import replace
from typing import Any

from .change import Boundary, Change, Event, Op, Record, Row
from .connect_json import read_json
from .errors import RecordError
from .large_headers import is_part, is_reference
from .registry import Registry


class Decoder:
    """Reads JSON, and Avro if it has a registry. It detects the format. It is thread-safe.

    It accepts JSON with or without schemas, Confluent's Avro, and Apicurio's Avro with the id in headers. Keys and
    values must be structs or null. For another format, such as AWS Glue's, build the Change yourself, and fill its
    unavailable list from the cdcd.unavailable header.

    Dates and times are not converted. Without a schema, fractions become decimals, and bytes and binary DECIMAL
    values remain base64.

    With ExtractNewRecordState, delete.tombstone.handling.mode must not be drop. Inserts and snapshot rows then
    appear as updates, unless the record has an __op field or header.
    """

    def __init__(self, registry: Registry | None = None) -> None:
        self._registry = registry

    def change(self, record: Record) -> Change:
        """Read a record of a table's topic."""
        headers = _headers(record)
        key, value = self._read(record, "key", record.key), self._read(record, "value", record.value)
        envelope = _envelope(record, value, headers)
        if envelope["op"] not in list(Op):
            raise RecordError(f"{record}: unknown op")
        op = Op(envelope["op"])
        alone = op is Op.TRUNCATE and envelope.get("transaction") is None  # no END follows
        return Change(
            record=record,
            op=op,
            key=key,
            before=_row(envelope.get("before")),
            after=_row(envelope.get("after")),
            source=_row(envelope.get("source")),
            revision=_number(record, headers, "cdcd.revision"),
            stream=headers.get("cdcd.stream", ""),
            transaction="" if alone else headers.get("cdcd.gtid", ""),
            seq=_number(record, headers, "cdcd.seq"),
            context={name: text for name, text in headers.items() if not name.startswith(("cdcd.", "__", "apicurio."))},
            unavailable=headers["cdcd.unavailable"].split(",") if headers.get("cdcd.unavailable") else [],
        )

    def event(self, record: Record) -> Event:
        """Read a record of a contract's topic."""
        whole = replace(self.change(record), transaction="")  # has the whole value as an unwrapped row
        if record.value is None:
            return Event("", 0, whole)
        value = whole.after if whole.after and whole.source is None else {}
        name, time = value.get("type"), value.get("time")
        before, after = _row(value.get("previous")), _row(value.get("data"))
        if not isinstance(name, str) or type(time) is not int or (before is None and after is None):
            raise RecordError(f"{record}: not a contract's record in the format of JsonConverter or AvroConverter")
        op = Op.UPDATE
        if after is None:
            op = Op.DELETE
        elif before is None:
            op = Op.READ if name == "Snapshot" else Op.CREATE
        return Event(name, time, replace(whole, op=op, before=before, after=after))

    def boundary(self, record: Record) -> Boundary:
        """Read a record of the transaction topic."""
        value = self._read(record, "value", record.value) or {}
        try:
            end = {"BEGIN": False, "END": True}[value["status"]]
            counts = {c["data_collection"]: int(c["event_count"]) for c in value.get("data_collections") or ()}
        except (LookupError, TypeError, ValueError):
            raise RecordError(f"{record}: neither BEGIN nor END") from None
        transaction = _headers(record).get("cdcd.gtid")
        if not transaction:
            raise RecordError(f"{record}: no header cdcd.gtid: set cdcd.event.headers=true")
        return Boundary(record, transaction, end, counts)

    def _read(self, record: Record, side: str, data: bytes | None) -> Row | None:
        headers = dict(record.headers)
        if side == "value" and (is_reference(headers) or is_part(headers)):
            raise RecordError(
                f"{record}: the value is a reference or a part: pass each record through a Resolver first"
            )
        if data is None:
            return None
        try:
            value = self._parse(headers, side, data)
        except ValueError as error:
            raise RecordError(f"{record}: {side}: {error}") from None
        if value is not None and not isinstance(value, dict):
            raise RecordError(f"{record}: {side}: not a struct")
        return value

    def _parse(self, headers: dict[str, bytes | None], side: str, data: bytes) -> Any:
        for kind in ("globalId", "contentId"):
            if len(number := headers.get(f"apicurio.{side}.{kind}") or b"") == 8:
                return self._avro(f"/ids/{kind}s/{int.from_bytes(number)}", data)
        if len(data) >= 5 and data[0] == 0:
            return self._avro(f"/schemas/ids/{int.from_bytes(data[1:5])}", data[5:])
        return read_json(data)

    def _avro(self, path: str, data: bytes) -> Any:
        if self._registry is None:
            raise ValueError("Avro needs a decoder with a registry")
        return self._registry.read(path, data)


def _envelope(record: Record, value: Row | None, headers: dict[str, str]) -> Row:
    """Wrap tombstones and unwrapped rows in an envelope.

    An existing envelope is recognized by its struct fields, because a row's columns may have the same names.
    """
    if value is None:
        return {"op": "d"}
    if "op" in value and any(_row(value.get(name)) for name in ("source", "before", "after")):
        return value
    if "iodebeziumop" in value or ("schemaId" in value and _row(value.get("payload"))):
        raise RecordError(f"{record}: unsupported converter: use JsonConverter or AvroConverter")
    op = value.get("__op") or headers.get("__op", "").strip('"') or "u"
    if value.pop("__deleted", None) in ("true", True) or op == "d":
        return {"op": "d", "before": value}
    return {"op": op, "after": value}


def _row(value: Any) -> Row | None:
    return value if isinstance(value, dict) else None


def _headers(record: Record) -> dict[str, str]:
    return {name: value.decode(errors="replace") for name, value in record.headers if value is not None}


def _number(record: Record, headers: dict[str, str], name: str) -> int:
    text = headers.get(name, "0")
    if not re.fullmatch("[0-9]{1,19}", text) or int(text) >= 1 << 63:
        raise RecordError(f"{record}: header {name} is not a number")
    return int(text)
