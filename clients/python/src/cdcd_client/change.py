"""The input and output types of the decoder."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from enum import StrEnum
from typing import Any

Row = dict[str, Any]
"""Values by column: None, bool, int, float, Decimal, str, bytes, and lists and dicts of them."""

RESUME_HEADER = "cdcd.resume.offset"  # added by a Resolver, never by cdcd


def parse_number(header: bytes | None) -> int:
    """Return -1 unless the header is 1 to 18 digits."""
    return int(header) if header and len(header) <= 18 and header.isdigit() else -1


@dataclass(frozen=True, init=False, repr=False)
class Record:
    """A Kafka record, from any client."""

    topic: str
    partition: int
    offset: int
    key: bytes | None
    value: bytes | None
    headers: Sequence[tuple[str, bytes | None]] = ()

    def __init__(
        self,
        topic: str,
        partition: int,
        offset: int,
        key: bytes | None,
        value: bytes | None,
        headers: Sequence[tuple[str, bytes | None]] | None = (),
    ) -> None:
        # Not generated, because the argument may be None and the attribute may not.
        vars(self).update(topic=topic, partition=partition, offset=offset, key=key, value=value)
        vars(self).update(headers=() if headers is None else headers)

    @property
    def resume_offset(self) -> int:
        """The offset to seek to in order to receive this record again.

        It is less than offset if a Resolver joined the record from parts, or found it between another value's parts.
        """
        resume = parse_number(dict(self.headers).get(RESUME_HEADER))
        return self.offset if resume < 0 else min(resume, self.offset)

    def __repr__(self) -> str:
        return f"{self.topic}[{self.partition}]@{self.offset}"


class Op(StrEnum):
    """The operation of a change. A tombstone is a DELETE; an unwrapped row defaults to UPDATE."""

    CREATE = "c"
    UPDATE = "u"
    DELETE = "d"
    READ = "r"
    TRUNCATE = "t"


@dataclass(frozen=True)
class Change:
    """A change of one row, or a TRUNCATE. Missing headers leave 0 or an empty string.

    Integers, floats, decimals and binary values are int, float, Decimal and bytes.

    The context field contains all headers as written, except those that start with "cdcd.", "apicurio." or "__".
    """

    record: Record
    op: Op
    key: Row | None
    before: Row | None
    after: Row | None
    source: Row | None
    revision: int
    stream: str
    transaction: str
    """The header cdcd.gtid. Empty for a change outside of a transaction, such as a snapshot row."""
    seq: int
    """The index of the row in its transaction."""
    context: dict[str, str]
    """The application's headers, such as traceparent."""
    unavailable: list[str] = field(default_factory=list)
    """The columns that the binlog omitted. In after, they contain None or a placeholder."""


@dataclass(frozen=True)
class Event:
    """A record of a topic that a contract defines."""

    type: str
    """The event type, such as OrderPaid. Empty for a tombstone."""
    time: int
    """The time of the commit or snapshot, in microseconds since 1970. 0 for a tombstone."""
    change: Change
    """The input for a Table or Ledger. Its after and before are the record's data and previous.

    It has no source. It also has no transaction, because END records do not count it.
    """


@dataclass(frozen=True)
class Boundary:
    """A BEGIN or an END from the transaction topic."""

    record: Record
    transaction: str
    end: bool
    counts: dict[str, int]
    """The number of changes by "database.table"."""
