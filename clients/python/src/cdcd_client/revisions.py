"""The statements on the table cdcd_revisions."""

import time
from collections.abc import Mapping, Sequence
from datetime import timedelta
from typing import Any

from .change import Change, Op
from .dialect import MYSQL, Cursor, Dialect, split_rows


class Revisions:
    """One ledger's rows in cdcd_revisions, which hold a revision for each key."""

    def __init__(self, dialect: Dialect, name: str) -> None:
        self._dialect = dialect
        self._run = dialect.run
        self._name = name

    def reserve(self, cursor: Cursor, keys: Sequence[str]) -> None:
        """Lock keys, and insert the missing ones with revision 0."""
        self._upsert(cursor, [(key, 0, None) for key in keys], "revision = cdcd_revisions.revision")

    def read(self, cursor: Cursor, keys: Sequence[str]) -> dict[str, int]:
        """Return the revisions of those keys that exist."""
        found: dict[str, int] = {}
        for marks, values in split_rows("?", ", ", [(key,) for key in keys]):
            found |= self._select(cursor, f" AND key_hash IN ({marks})", *values)
        return found

    def read_all(self, cursor: Cursor) -> dict[str, int]:
        """Return the revisions of all keys."""
        return self._select(cursor, "")

    def advance(self, cursor: Cursor, changes: Sequence[tuple[str, Change]]) -> list[bool]:
        """Store the revision of each change that is later than its key's revision, and return which were."""
        keys = sorted({key for key, _ in changes})  # a fixed lock order avoids deadlocks
        self.reserve(cursor, keys)
        if len(changes) == 1:
            return [self.update(cursor, *changes[0])]
        revisions = self.read(cursor, keys)
        rows, advanced = {}, []
        for key, change in changes:
            advanced.append(change.revision > revisions[key])
            if advanced[-1]:
                revisions[key] = change.revision
                rows[key] = (key, change.revision, _deleted_at(change))
        assignments = ", ".join(f"{c} = {self._dialect.inserted(c)}" for c in ("revision", "deleted_at"))
        self._upsert(cursor, list(rows.values()), assignments)
        return advanced

    def update(self, cursor: Cursor, key: str, change: Change) -> bool:
        """Advance one reserved key. An upsert's row count would depend on the MySQL driver's options."""
        statement = (
            "UPDATE cdcd_revisions SET revision = ?, deleted_at = ? WHERE ledger = ? AND key_hash = ? AND revision < ?"
        )
        return self._run(cursor, statement, change.revision, _deleted_at(change), self._name, key, change.revision) > 0

    def purge(self, cursor: Cursor, retention: timedelta) -> int:
        """Remove keys that were deleted at least retention ago, and return their number."""
        limit = _now_ms() - retention // timedelta(milliseconds=1)
        return self._run(cursor, "DELETE FROM cdcd_revisions WHERE ledger = ? AND deleted_at <= ?", self._name, limit)

    def delete_before(self, cursor: Cursor, revision: int) -> None:
        """Remove keys with a smaller revision."""
        self._run(cursor, "DELETE FROM cdcd_revisions WHERE ledger = ? AND revision < ?", self._name, revision)

    def delete_all(self, cursor: Cursor) -> None:
        """Remove all keys."""
        self._run(cursor, "DELETE FROM cdcd_revisions WHERE ledger = ?", self._name)

    def _select(self, cursor: Cursor, condition: str, *values: object) -> dict[str, int]:
        # MySQL's REPEATABLE READ shows the latest committed rows only to a locking read.
        lock = " LOCK IN SHARE MODE" if self._dialect is MYSQL else ""
        query = f"SELECT key_hash, revision FROM cdcd_revisions WHERE ledger = ?{condition}{lock}"
        self._run(cursor, query, self._name, *values)
        # Some MySQL drivers return bytes for a column with a binary collation.
        return {key if isinstance(key, str) else key.decode(): revision for key, revision in fetch_rows(cursor)}

    def _upsert(self, cursor: Cursor, rows: Sequence[tuple[str, int, int | None]], assignments: str) -> None:
        for marks, values in split_rows("(?, ?, ?, ?)", ", ", [(self._name, *row) for row in rows]):
            statement = (
                f"INSERT INTO cdcd_revisions (ledger, key_hash, revision, deleted_at) VALUES {marks} "
                f"{self._dialect.on_conflict('ledger, key_hash')} {assignments}"
            )
            self._run(cursor, statement, *values)


def fetch_rows(cursor: Cursor) -> list[tuple[Any, ...]]:
    """Return the result as tuples, even if the cursor returns dicts."""
    return [tuple(row.values() if isinstance(row, Mapping) else row) for row in cursor.fetchall()]


def _deleted_at(change: Change) -> int | None:
    return _now_ms() if change.op is Op.DELETE else None


def _now_ms() -> int:
    return time.time_ns() // 1_000_000
