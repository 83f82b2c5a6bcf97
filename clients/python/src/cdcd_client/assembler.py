"""Reassembles source transactions."""

import time
from collections import OrderedDict
from collections.abc import Collection
from dataclasses import dataclass, field
from datetime import timedelta

from .change import Boundary, Change, Op, Record
from .errors import RecordError


@dataclass(frozen=True)
class Transaction:
    """Changes in the source's order. complete is False if the assembler stopped waiting for the rest."""

    id: str
    changes: list[Change]
    complete: bool


@dataclass
class _Pending:
    since: float = field(default_factory=time.monotonic)
    # Ordered by seq. The delete of a changed key precedes its create.
    changes: dict[tuple[int, bool], Change] = field(default_factory=dict)
    records: list[Record] = field(default_factory=list)
    expected: int | None = None


class Assembler:
    """Holds changes of one connector until their transaction is complete. It is not thread-safe.

    It holds at most limit records, and recognizes duplicates among the last limit records.
    tables lists the "database.table" names that you consume; empty means all.

    The connector needs cdcd.event.headers and provide.transaction.metadata, and one consumer must read all
    partitions of the table and transaction topics. Create a new Assembler after a seek or rebalance, because the
    old one would discard the records as duplicates.

    Transactions may overtake each other; a Ledger keeps each row correct. Snapshot rows, truncates and the changes
    of contracts are returned individually, even if repeated. A delete and its tombstone are one change. The limit
    counts records, regardless of their size.

    Restarts, duplicates beyond the limit, filtering transforms and XA transactions, which have no END, produce
    incomplete transactions. Apply them anyway, and call expire even while no records arrive.
    """

    def __init__(self, limit: int, tables: Collection[str] = ()) -> None:
        if limit < 1:
            raise ValueError("the limit must be positive")
        self._limit = limit
        self._tables = frozenset(tables)
        self._pending: OrderedDict[str, _Pending] = OrderedDict()
        self._seen: OrderedDict[object, None] = OrderedDict()
        self._held = 0

    def add(self, item: Change | Boundary) -> list[Transaction]:
        """Return the transaction that item completes, or the oldest one if the limit is exceeded."""
        return self._add_change(item) if isinstance(item, Change) else self._add_boundary(item)

    def expire(self, age: timedelta) -> list[Transaction]:
        """Return the incomplete transactions that have waited for at least age."""
        limit = time.monotonic() - age.total_seconds()
        overdue = [name for name, pending in self._pending.items() if pending.since <= limit]
        return [transaction for name in overdue for transaction in self._release(name)]

    def held_offsets(self) -> dict[tuple[str, int], int]:
        """Return the first held offset by topic and partition. Do not commit beyond it."""
        offsets: dict[tuple[str, int], int] = {}
        for pending in self._pending.values():
            for r in pending.records:
                offsets[r.topic, r.partition] = min(r.resume_offset, offsets.get((r.topic, r.partition), r.offset))
        return offsets

    def _add_change(self, change: Change) -> list[Transaction]:
        if not change.transaction:
            return [Transaction("", [change], complete=True)]
        if self._tables and change.source:
            table = f"{change.source.get('db')}.{change.source.get('table')}"
            if table not in self._tables:
                raise RecordError(f"{change.record}: {table} is not among the assembler's tables")
        place = (change.seq, change.op is not Op.DELETE)
        # A change that cdcd wrote again with a new revision is not a duplicate: it must reach the ledger.
        if self._is_duplicate((change.transaction, place, change.revision)):
            return []
        changes = self._hold(change).changes
        if place not in changes or changes[place].revision < change.revision:
            changes[place] = change
        return self._ready(change.transaction)

    def _add_boundary(self, boundary: Boundary) -> list[Transaction]:
        expected = sum(n for table, n in boundary.counts.items() if not self._tables or table in self._tables)
        if not expected or self._is_duplicate((boundary.transaction, boundary.record.offset)):
            return []
        self._hold(boundary).expected = expected
        return self._ready(boundary.transaction)

    def _is_duplicate(self, identity: object) -> bool:
        if identity in self._seen:
            return True
        self._seen[identity] = None
        if len(self._seen) > self._limit:
            self._seen.popitem(last=False)
        return False

    def _hold(self, item: Change | Boundary) -> _Pending:
        pending = self._pending.setdefault(item.transaction, _Pending())
        pending.records.append(item.record)
        self._held += 1
        return pending

    def _ready(self, name: str) -> list[Transaction]:
        if len(self._pending[name].changes) == self._pending[name].expected:
            return self._release(name)
        return self._release(next(iter(self._pending))) if self._held > self._limit else []

    def _release(self, name: str) -> list[Transaction]:
        pending = self._pending.pop(name)
        self._held -= len(pending.records)
        changes = [pending.changes[place] for place in sorted(pending.changes)]
        return [Transaction(name, changes, len(changes) == pending.expected)] if changes else []
