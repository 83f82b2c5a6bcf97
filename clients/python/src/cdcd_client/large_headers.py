"""The headers of references and parts."""

import hashlib
import re
from dataclasses import dataclass, replace

from .change import RESUME_HEADER, Record, parse_number
from .errors import RecordError

_BACKED = "__large.message.backed.value"
_REFERENCE = "cdcd.reference"
_CHUNK = "cdcd.chunk."
_MAX_ID_BYTES = 256


@dataclass(frozen=True, slots=True)
class Digest:
    """The declared size and checksum of a large value."""

    size: int
    checksum: str

    def matches(self, value: bytes) -> bool:
        return self == Digest(len(value), hashlib.sha256(value).hexdigest())


@dataclass(frozen=True, slots=True)
class Part:
    """The headers of one part of a chunked value."""

    digest: Digest
    id: bytes
    index: int
    count: int

    def is_last(self) -> bool:
        return self.index == self.count - 1


def is_reference(headers: dict[str, bytes | None]) -> bool:
    return headers.get(_BACKED) == b"\x01"


def is_part(headers: dict[str, bytes | None]) -> bool:
    return headers.get("cdcd.chunk.id") is not None or headers.get("cdcd.chunk.index") is not None


def parse_reference(record: Record) -> Digest:
    pairs = (dict(record.headers).get(_REFERENCE) or b"").split(b",")
    fields = {name: value for name, _, value in (pair.partition(b"=") for pair in pairs)}
    digest = _parse_digest(fields.get(b"size", b""), fields.get(b"sha256", b""))
    if digest is None:
        raise RecordError(f"{record}: invalid cdcd.reference header: expected a size and a SHA-256 checksum")
    return digest


def parse_part(record: Record) -> Part:
    headers = dict(record.headers)
    value_id, index, count, size, checksum = (
        headers.get(_CHUNK + name) or b"" for name in ("id", "index", "count", "size", "sha256")
    )
    digest = _parse_digest(size, checksum)
    if digest is None or not 0 < len(value_id) <= _MAX_ID_BYTES or not 0 <= parse_number(index) < parse_number(count):
        raise RecordError(
            f"{record}: invalid cdcd.chunk headers: "
            "expected an id, an index below the count, a size and a SHA-256 checksum"
        )
    return Part(digest, value_id, int(index), int(count))


def _parse_digest(size: bytes, checksum: bytes) -> Digest | None:
    if parse_number(size) < 0 or not re.fullmatch(b"[0-9a-fA-F]{64}", checksum):
        return None
    return Digest(int(size), checksum.decode().lower())


def resolved(record: Record, value: bytes | None, resume_offset: int) -> Record:
    """Return a copy with the whole value, and without the headers of a reference or part."""
    headers = [
        (name, data)
        for name, data in record.headers
        if name not in (_BACKED, _REFERENCE, RESUME_HEADER) and not name.startswith(_CHUNK)
    ]
    if resume_offset < record.offset:
        headers.append((RESUME_HEADER, str(resume_offset).encode()))
    return replace(record, value=value, headers=headers)
