"""Restores values that were too large for their topic."""

import io
import time
from collections import defaultdict
from dataclasses import dataclass, field, replace
from datetime import timedelta

from .change import Record
from .errors import BufferFullError, CdcdError, IncompleteValueError, MissingObjectError, RecordError, StoreError
from .large_headers import Part, is_part, is_reference, parse_part, parse_reference, resolved
from .store import Store

# Charged for each value, so that the limit also bounds the number of values.
_VALUE_OVERHEAD = 1024


@dataclass(slots=True)
class _UnfinishedValue:
    expected: Part
    first: int  # offsets
    last: int
    updated: float = field(default_factory=time.monotonic)
    data: io.BytesIO | None = None  # None after an error, while the remaining parts are skipped

    def append(self, record: Record, part: Part) -> bytes | None:
        """Return the value that the part completes."""
        self.last, self.updated = record.offset, time.monotonic()
        if self.data is None:
            return None
        if part.index > self.expected.index:
            raise self.missing_part(record)
        data = record.value or b""
        if part != self.expected or self.data.tell() + len(data) > part.digest.size:
            raise RecordError(f"{record}: the part does not match the earlier parts or the declared size")
        self.data.write(data)
        self.expected = replace(part, index=part.index + 1)
        if not part.is_last():
            return None
        self.data.truncate()
        if not part.digest.matches(value := self.data.getvalue()):
            raise RecordError(f"{record}: the joined value does not match its size or checksum")
        return value

    def missing_part(self, record: Record) -> IncompleteValueError:
        return IncompleteValueError(f"{record}: part {self.expected.index} is missing")


@dataclass
class _PartitionState:
    last: int = 0  # the offset of the latest record
    commit: int = 0  # advances only while no value is unfinished
    unfinished: dict[bytes, _UnfinishedValue] = field(default_factory=dict)
    blocked_by: CdcdError | None = None  # the retryable error of the latest record
    # The id, the resume offset and the offset of the latest joined value.
    joined_id: bytes = b""
    joined_from: int = 0
    joined_at: int = 0


class Resolver:
    """Fetches references and joins parts. It is not thread-safe.

    Pass it every record, in each partition's order, before the Decoder. It buffers at most limit bytes over
    all partitions. A value needs its size plus 1 KiB. Without a store, a reference is an error.

    It verifies each value's size and SHA-256 checksum. Small records and tombstones pass through.

    A value reserves its memory at its first part, so the limit should be the largest value times the number of
    assigned partitions. References are fetched one at a time. Returned records do not count, and decoding needs
    several times a value's size.

    Seek back only to a committed offset or a record's resume_offset, because a poll can start inside a value.
    Backward seeks are detected, and repeated parts of the latest value are ignored. Remove the header
    cdcd.resume.offset if you republish a record.
    """

    def __init__(self, limit: int, store: Store | None = None) -> None:
        if limit < 1:
            raise ValueError("the limit must be positive")
        self._limit = limit
        self._store = store
        self._reserved = 0
        self._partitions: defaultdict[tuple[str, int], _PartitionState] = defaultdict(_PartitionState)

    def resolve(self, record: Record) -> Record | None:
        """Return the record with its whole value, or None for a part that completes no value.

        A joined record has the offset of its last part. After StoreError, MissingObjectError or BufferFullError,
        the partition's later records fail with the same error until you pass the failed record again, or skip it
        with forget. After other errors, passing the next record skips the failed value.

        If the buffer is full, raise the limit, or pause the partition until another value is finished. If an object
        is missing, or its fetch always ends early, restore it or skip the record. Snapshot the row of any skipped
        value. Such a value is reported once, or for each part if less than 1 KiB of the limit is free.

        To retry decoding or applying a joined value, reuse the returned record.
        """
        state, headers = self._advance_to(record), dict(record.headers)
        whole: Record | None = record
        try:
            if is_part(headers):
                value = self._add_part(state, record)
                whole = None if value is None else resolved(record, value, state.commit)
            elif is_reference(headers):
                whole = resolved(record, self._fetch(state, record), state.commit)
            elif record.resume_offset != state.commit:
                whole = resolved(record, record.value, state.commit)
        except (StoreError, MissingObjectError, BufferFullError) as error:
            state.blocked_by = type(error)(str(error))  # a traceback would retain the fetched data
            raise
        if not state.unfinished:
            state.commit = record.offset + 1
        return whole

    def offsets(self) -> dict[tuple[str, int], int]:
        """Return the offsets to commit, by topic and partition, once all returned records are processed.

        They are never inside a value, or beyond a record that has just failed. With an Assembler, commit the
        smaller of these and its held offsets.
        """
        return {name: state.commit for name, state in self._partitions.items()}

    def forget(self, topic: str, partition: int) -> None:
        """Discard a partition's parts and offset. Call it when it is revoked or lost, and when you seek forward."""
        if state := self._partitions.pop((topic, partition), None):
            self._remove_from(state, 0)

    def expire(self, age: timedelta) -> list[IncompleteValueError]:
        """Discard the values that have received no part for at least age, and return the unreported ones.

        Under read_uncommitted, aborted transactions leave such values.

        A value also remains unfinished if retention deletes its unread parts, and holds its memory and offset until
        it expires. Choose a long age, because valid values expire too if the consumer stalls.
        """
        errors, deadline = [], time.monotonic() - age.total_seconds()
        for name, state in self._partitions.items():
            for value in [v for v in state.unfinished.values() if v.updated <= deadline]:
                if value.data is not None:
                    errors.append(value.missing_part(Record(*name, value.first, None, None)))
                self._remove(state, value.expected.id)
        return errors

    def _advance_to(self, record: Record) -> _PartitionState:
        state = self._partitions[record.topic, record.partition]
        if record.offset <= state.last:  # a backward seek delivers these values again from their start
            self._remove_from(state, record.offset)
        elif cause := state.blocked_by:
            raise type(cause)(
                f"{record} follows a failed record: seek to offset {state.last}, or call forget to skip it: {cause}"
            )
        state.last, state.blocked_by = record.offset, None
        if not state.unfinished:
            state.commit = record.offset
        return state

    def _fetch(self, state: _PartitionState, record: Record) -> bytes:
        if self._store is None:
            raise RecordError(
                f"{record}: cannot fetch a reference: create the Resolver with a Store for cdcd.large.store.url"
            )
        want = parse_reference(record)
        self._check_capacity(state, record, want.size)
        return self._store._fetch(record, want)

    def _add_part(self, state: _PartitionState, record: Record) -> bytes | None:
        part = parse_part(record)
        value = state.unfinished.get(part.id)
        if value and (record.offset <= value.last or 0 < part.index < value.expected.index):
            return None  # redelivered, or repeated by a mirror
        if not value and part.index > 0 and part.id == state.joined_id:
            if record.offset > state.joined_at:  # repeated by a mirror
                return None
            state.commit = min(state.commit, state.joined_from)
            raise RecordError(f"{record}: redelivery started inside a value: seek to offset {state.commit}")
        if not value or part.index == 0:
            value = self._start_value(state, record, part)
        try:
            joined = value.append(record, part)
        except CdcdError:
            self._release_data(value)
            raise
        finally:
            if part.is_last():
                self._remove(state, part.id)
        if joined is not None:
            state.joined_id, state.joined_from, state.joined_at = part.id, state.commit, record.offset
        return joined

    def _start_value(self, state: _PartitionState, record: Record, part: Part) -> _UnfinishedValue:
        """Reserve the whole size, so that every started value can finish."""
        self._remove(state, part.id)
        value = _UnfinishedValue(part, record.offset, record.offset)
        try:
            if part.index > 0:
                raise IncompleteValueError(
                    f"{record}: the first part has expired, or the consumer started inside the value"
                )
            self._check_capacity(state, record, part.digest.size)
        except (IncompleteValueError, RecordError):
            if not part.is_last() and self._fits(0):  # skip the remaining parts
                state.unfinished[part.id] = value
                self._reserved += _VALUE_OVERHEAD
            raise
        value.data = io.BytesIO(bytes(part.digest.size))
        state.unfinished[part.id] = value
        self._reserved += _VALUE_OVERHEAD + part.digest.size
        return value

    def _fits(self, size: int) -> bool:
        return size + _VALUE_OVERHEAD <= self._limit - self._reserved

    def _check_capacity(self, state: _PartitionState, record: Record, size: int) -> None:
        """Let a partition wait only if it reserves no memory. Otherwise two could wait for each other."""
        if self._fits(size):
            return
        reason = (
            f"{record}: a value of {size} bytes does not fit, with {self._reserved} of {self._limit} bytes in use: "
            "raise the resolver's limit"
        )
        if size + _VALUE_OVERHEAD > self._limit or state.unfinished:
            raise RecordError(reason)
        raise BufferFullError(f"{reason}, or pause this partition until another value is finished")

    def _release_data(self, value: _UnfinishedValue) -> None:
        if value.data is not None:
            self._reserved -= value.expected.digest.size
            value.data = None

    def _remove(self, state: _PartitionState, value_id: bytes) -> None:
        if value := state.unfinished.pop(value_id, None):
            self._release_data(value)
            self._reserved -= _VALUE_OVERHEAD

    def _remove_from(self, state: _PartitionState, offset: int) -> None:
        for value in [v for v in state.unfinished.values() if v.first >= offset]:
            self._remove(state, value.expected.id)
