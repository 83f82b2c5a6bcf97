"""Tracks the last applied revision of each row."""

import hashlib
from collections.abc import Mapping, Sequence
from datetime import timedelta
from typing import NamedTuple

from .change import Change, Op
from .dialect import POSTGRES, SQLITE, Cursor, Dialect
from .errors import CdcdError, RecordError, StreamMismatchError
from .key import key_hash
from .revisions import Revisions, fetch_rows


class _State(NamedTuple):
    stream: str
    truncated: int
    """Changes up to this revision are skipped."""
    has_source: bool


class Ledger:
    """Remembers the latest revision of each key of one source table.

    Its methods run in the caller's transaction and never commit. Roll back after an error.
    Threads and processes may share a ledger.

    Use one ledger name per source table and read model. A row is identified by a hash of its key's names and
    values, so keyless rows are rejected. Rebuild the read model if the key's columns or representation change; a
    new schema id or a wider integer is safe.

    Consumers in different languages can share a ledger. A change locks its key until the commit. Truncates, purge,
    delete_stale, switch_stream and a process's first changes lock the whole ledger. After a deadlock, roll back and
    retry.

    On Postgres, use READ COMMITTED: truncates, delete_stale and switch_stream reject REPEATABLE READ. The first key
    of the advisory locks is 1667523428. SQLite must be 3.35 or later, and needs a busy timeout.
    """

    def __init__(self, dialect: Dialect, name: str) -> None:
        self._dialect = dialect
        self._run = dialect.run
        self._name = name
        self._keys = Revisions(dialect, name)
        # Until the stream is known, locks are exclusive: upgrading shared ones would deadlock.
        self._has_stream = False

    def install(self, cursor: Cursor) -> None:
        """Create the ledger unless it exists. Commit before consuming.

        Call it from one process, in its own transaction.
        """
        for statement in self._dialect.schema:
            self._run(cursor, statement)
        self._run(
            cursor,
            "INSERT INTO cdcd_ledgers (name, stream, truncated) VALUES (?, '', 0) "
            f"{self._dialect.on_conflict('name')} truncated = cdcd_ledgers.truncated",
            self._name,
        )

    def admit(self, cursor: Cursor, change: Change) -> bool:
        """Record a change and return True, unless it or a later one was recorded.

        On True, apply the change in the same transaction. For a TRUNCATE, delete only rows with a
        smaller revision: later rows may have arrived first.

        Unlike a Table, a Ledger does not check the change's unavailable list.

        To protect merged shards, it rejects a truncate once it has seen two source tables, and a change that
        precedes another table's truncate. Skip that record, snapshot all shards and delete the stale rows. If the
        table was only renamed, call delete_stale with the change's revision instead.
        """
        return self._admit_all(cursor, [change], {})[0]

    def purge(self, cursor: Cursor, retention: timedelta) -> int:
        """Forget keys whose delete was applied at least retention ago, and return their number.

        Deleted keys are kept so that a late insert cannot restore a row, and are never purged automatically. The
        retention is measured by the consumer's clock. It must exceed the delay of any record, including one from a
        dead letter topic.
        """
        self._lock(cursor, exclusive=True)
        return self._keys.purge(cursor, retention)

    def delete_stale(self, cursor: Cursor, revision: int) -> None:
        """Skip all changes up to and including revision from now on, because a snapshot has replaced them.

        Delete your rows with these revisions in the same transaction.
        """
        state = self._lock(cursor, exclusive=True)
        self._check_isolation(cursor)
        if revision > state.truncated:
            self._truncate(cursor, revision)

    def switch_stream(self, cursor: Cursor, stream: str) -> bool:
        """Forget all revisions and follow another stream. Return False if the ledger follows it already."""
        current = self._lock(cursor, exclusive=True).stream
        if current == stream:
            return False
        self._check_isolation(cursor)
        self._follow(cursor, stream)
        self._keys.delete_all(cursor)
        Revisions(self._dialect, self._sources_name(current)).delete_all(cursor)
        return True

    def _admit_all(self, cursor: Cursor, changes: Sequence[Change], invalid: Mapping[int, RecordError]) -> list[bool]:
        """Admit changes in order. All checks precede the first write, so a refusal records nothing.

        invalid contains, by index, the errors of changes that the caller cannot write. Such an error
        is raised unless the change is skipped anyway.
        """
        if not changes:
            return []
        keys = [_check_change(change) for change in changes]
        state, new_sources = self._lock_for(cursor, changes)
        sources = Revisions(self._dialect, self._sources_name(changes[0].stream))
        truncates = dict.fromkeys(new_sources, 0)
        if any(c.op is Op.TRUNCATE or c.revision <= state.truncated for c in changes):
            truncates |= sources.read_all(cursor)

        admitted, candidates = [False] * len(changes), []
        truncated, truncate = state.truncated, None
        for i, change in enumerate(changes):
            self._check_source(change, truncated, truncates)
            if change.revision <= truncated:
                continue
            if change.op is Op.TRUNCATE:
                self._check_isolation(cursor)
                admitted[i], truncated, truncate = True, change.revision, change
            elif i not in invalid:
                candidates.append(i)
            elif self._keys.read(cursor, [keys[i]]).get(keys[i], 0) < change.revision:
                raise invalid[i]

        if not state.stream:
            self._follow(cursor, changes[0].stream)
        sources.reserve(cursor, new_sources)
        advanced = self._keys.advance(cursor, [(keys[i], changes[i]) for i in candidates])
        for i, result in zip(candidates, advanced, strict=True):
            admitted[i] = result
        if truncate:
            self._truncate(cursor, truncated)
            sources.update(cursor, _source_hash(truncate), truncate)
        return admitted

    def _lock_for(self, cursor: Cursor, changes: Sequence[Change]) -> tuple[_State, list[str]]:
        """Lock the ledger and check the stream. Also return the source tables that are not recorded yet."""
        exclusive = not self._has_stream or any(change.op is Op.TRUNCATE for change in changes)
        new_sources = []
        for source in sorted({_source_hash(change) for change in changes}):
            state = self._lock(cursor, exclusive=exclusive, stream=changes[0].stream, source=source)
            if source and not state.has_source:
                new_sources.append(source)
        self._has_stream = bool(state.stream)
        stream = state.stream or changes[0].stream
        for change in changes:
            if change.stream != stream:
                raise StreamMismatchError(
                    f"{change.record}: ledger {self._name} follows stream {stream}, not {change.stream}: "
                    "their revisions are not comparable; call switch_stream to change over"
                )
        return state, new_sources

    def _check_source(self, change: Change, truncated: int, truncates: Mapping[str, int]) -> None:
        """Refuse to apply one source table's TRUNCATE to the rows of another one."""
        if change.revision <= truncated:
            source = _source_hash(change)
            if source and truncates.get(source) != truncated and truncated in truncates.values():
                raise RecordError(
                    f"{change.record}: ledger {self._name} has applied a later TRUNCATE of another source table: "
                    "use one ledger for each source table"
                )
        elif change.op is Op.TRUNCATE and len(truncates) > 1:
            raise RecordError(
                f"{change.record}: cannot truncate: ledger {self._name} contains rows of several source tables: "
                "use one ledger for each source table"
            )

    def _sources_name(self, stream: str) -> str:
        """Name the rows of cdcd_revisions that map each source table to its last TRUNCATE, or to 0.

        They need no table of their own, so a ledger of release 0.2 works without a migration.
        """
        return "cdcd.sources:" + _hash_pair(self._name, stream)

    def _lock(self, cursor: Cursor, *, exclusive: bool, stream: str = "", source: str = "") -> _State:
        row = (self._sources_name(stream), source)
        values = (self._name, *row) if self._dialect is SQLITE else (*row, self._name)
        self._run(cursor, self._dialect.lock_exclusive if exclusive else self._dialect.lock_shared, *values)
        for current, truncated, count in fetch_rows(cursor):
            return _State(current, truncated, count > 0)
        raise CdcdError(f"ledger {self._name} is not installed")

    def _follow(self, cursor: Cursor, stream: str) -> None:
        self._run(cursor, "UPDATE cdcd_ledgers SET stream = ?, truncated = 0 WHERE name = ?", stream, self._name)

    def _truncate(self, cursor: Cursor, revision: int) -> None:
        self._run(cursor, "UPDATE cdcd_ledgers SET truncated = ? WHERE name = ?", revision, self._name)
        self._keys.delete_before(cursor, revision)

    def _check_isolation(self, cursor: Cursor) -> None:
        """Refuse a snapshot that may hide rows which were committed while we waited for the lock."""
        if self._dialect is POSTGRES:
            self._run(cursor, "SHOW transaction_isolation")
            if fetch_rows(cursor)[0][0] == "repeatable read":
                raise CdcdError("REPEATABLE READ hides rows of other consumers: use READ COMMITTED")


def _check_change(change: Change) -> str:
    """Run the checks that need no database, and return the key's hash. A TRUNCATE has none."""
    if change.revision <= 0 or not change.stream:
        raise RecordError(f"{change.record}: no revision or no stream: set cdcd.revision.headers=true")
    return "" if change.op is Op.TRUNCATE else key_hash(change)


def _source_hash(change: Change) -> str:
    """Identify the source table. Tombstones and unwrapped rows do not name it."""
    match change.source:
        case {"db": str(db), "table": str(table)}:
            return _hash_pair(db, table)
    return ""


def _hash_pair(first: str, second: str) -> str:
    return hashlib.sha256(f"{first}\0{second}".encode()).hexdigest()
