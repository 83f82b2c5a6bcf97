"""A read model that mirrors columns of a source table."""

from collections.abc import Callable, Iterable, Sequence
from copy import copy
from datetime import timedelta
from typing import Any, NamedTuple, Self

from .change import Change, Op, Row
from .dialect import Cursor, Dialect, split_rows
from .errors import RecordError
from .key import key_hash
from .ledger import Ledger


class _Column(NamedTuple):
    source: str
    convert: Callable[[Any], object] | None = None

    def read(self, change: Change, row: Row) -> object:
        value = row[self.source]
        if value is None or self.convert is None:
            return value
        try:
            return self.convert(value)
        except Exception as error:
            raise RecordError(f"{change.record}: cannot convert column {self.source}") from error


class Table:
    """Writes changes to an application table, through a Ledger of the same name.

    The table has key as its primary key, the other columns, and cdcd_revision BIGINT NOT NULL.

    Different keys arrive in any order, so the table should have no other unique key and no foreign key. On MySQL, a
    text key needs a binary collation.

    Shards can share a Table if their keys are distinct and they are never truncated. Otherwise use one Table per
    shard and a UNION ALL view. Select it by the change's source, and skip tombstones, which have none.
    """

    def __init__(self, dialect: Dialect, name: str, *, key: Sequence[str], columns: Sequence[str]) -> None:
        self._dialect = dialect
        self._ledger = Ledger(dialect, name)
        self._run = dialect.run
        self._name = name
        self._quoted = dialect.quote(name)
        self._key = {c: _Column(c) for c in key}
        self._columns = {c: _Column(c) for c in columns}

    def with_schema(self, schema: str) -> Self:
        """Return a copy for the table of this name in another schema. Its ledger is named schema.name.

        The ledger's own tables stay in the default schema. A dot in a table name does not select a schema.
        """
        table = copy(self)
        table._ledger = Ledger(self._dialect, f"{schema}.{self._name}")
        table._quoted = f"{self._dialect.quote(schema)}.{self._dialect.quote(self._name)}"
        return table

    def with_column(self, name: str, source: str, convert: Callable[[Any], object] | None = None) -> Self:
        """Return a copy that fills the column name from the source's column source.

        The column is added unless key or columns lists it. convert is applied to values other than NULL.

        A conversion must keep keys distinct. Its errors are wrapped in RecordError.

        In JSON without schemas, decode binary columns from base64, and convert FLOAT and DOUBLE columns with
        ctypes.c_float(float(n)).value and float(n). A database may otherwise reject or round extreme values.
        """
        table = copy(self)
        if name in self._key:
            table._key = self._key | {name: _Column(source, convert)}
        else:
            table._columns = self._columns | {name: _Column(source, convert)}
        return table

    def install(self, cursor: Cursor) -> None:
        """See Ledger.install. You create the table itself."""
        self._ledger.install(cursor)

    def apply(self, cursor: Cursor, change: Change) -> bool:
        """Write a change and return True, unless it or a later one was applied.

        A RecordError leaves the database unchanged. Roll back after any other error.

        A change that lacks one of the table's columns is rejected, unless it is outdated. If the record is older
        than an ADD COLUMN, add a value to the change's after row.

        The same applies to a column in the change's unavailable list. Set binlog_row_image=FULL, skip the rejected
        records and snapshot the table. Alternatively, supply the value, remove its name from the list and retry;
        your stored value is correct only if all earlier changes were applied. The list contains source names, so
        rename columns with with_column instead of a transform.
        """
        return self.apply_all(cursor, [change])[0]

    def apply_all(self, cursor: Cursor, changes: Iterable[Change]) -> list[bool]:
        """Like apply for each change in order, but with few statements. A RecordError rejects all changes.

        It writes only each row's last state, with about six statements per 250 changes instead of four per change.
        On MySQL, pass fewer changes if 250 rows exceed max_allowed_packet.
        """
        changes = list(changes)
        rows, invalid = {}, {}
        for i, change in enumerate(changes):
            try:
                rows[i] = self._read_values(change)
            except RecordError as error:
                invalid[i] = error
        admitted = self._ledger._admit_all(cursor, changes, invalid)
        latest, truncated = {}, 0
        for i, change in enumerate(changes):
            if admitted[i] and change.op is Op.TRUNCATE:
                truncated = change.revision
            elif admitted[i]:
                latest[key_hash(change)] = i
        self._delete(cursor, [rows[i] for i in latest.values() if changes[i].op is Op.DELETE])
        self._upsert(cursor, [rows[i] for i in latest.values() if changes[i].op is not Op.DELETE])
        if truncated:
            self._run(cursor, f"DELETE FROM {self._quoted} WHERE cdcd_revision < ?", truncated)
        return admitted

    def purge(self, cursor: Cursor, retention: timedelta) -> int:
        """See Ledger.purge."""
        return self._ledger.purge(cursor, retention)

    def delete_stale(self, cursor: Cursor, revision: int) -> int:
        """Delete the rows up to and including revision, and return their number. See Ledger.delete_stale.

        Pass the table's largest revision from before a complete snapshot, after applying that snapshot.
        """
        self._ledger.delete_stale(cursor, revision)
        return self._run(cursor, f"DELETE FROM {self._quoted} WHERE cdcd_revision <= ?", revision)

    def switch_stream(self, cursor: Cursor, stream: str) -> bool:
        """See Ledger.switch_stream. Rows stay, with cdcd_revision 0 until the new stream writes them.

        After renaming a connector or cluster, pass "CLUSTER/CONNECTOR". Consume the new stream from its start, and
        skip old records by the change's stream field. If the stream begins with a snapshot, apply all of it, and
        then call delete_stale with revision 0 to remove the rows that no longer exist.
        """
        switched = self._ledger.switch_stream(cursor, stream)
        if switched:
            self._run(cursor, f"UPDATE {self._quoted} SET cdcd_revision = 0")
        return switched

    def _read_values(self, change: Change) -> list[object]:
        """Return the key for a delete, and the key, the columns and the revision for an upsert."""
        if change.op is Op.TRUNCATE:
            return []
        key, after = change.key or {}, change.after or {}
        sources = [column.source for column in self._key.values()]
        if key.keys() != set(sources) or None in key.values():
            raise RecordError(f"{change.record}: the key must be ({', '.join(sources)}), without NULL")
        values = [column.read(change, key) for column in self._key.values()]
        if change.op is Op.DELETE:
            return values
        unavailable = f",{','.join(change.unavailable)},"  # the header does not escape a comma in a name
        for column in self._columns.values():
            if column.source not in after:
                raise RecordError(f"{change.record}: no column {column.source}: add a value to the change")
            if f",{column.source}," in unavailable:
                raise RecordError(
                    f"{change.record}: the value of column {column.source} is unavailable: "
                    "set binlog_row_image=FULL and snapshot the table"
                )
            values.append(column.read(change, after))
        return [*values, change.revision]

    def _delete(self, cursor: Cursor, keys: Sequence[Sequence[object]]) -> None:
        match = " AND ".join(f"{self._dialect.quote(c)} = ?" for c in self._key)
        for condition, values in split_rows(match, " OR ", keys):
            self._run(cursor, f"DELETE FROM {self._quoted} WHERE {condition}", *values)

    def _upsert(self, cursor: Cursor, rows: Sequence[Sequence[object]]) -> None:
        dialect = self._dialect
        keys = [dialect.quote(c) for c in self._key]
        others = [dialect.quote(c) for c in (*self._columns, "cdcd_revision")]
        update = f"{dialect.on_conflict(', '.join(keys))} {', '.join(f'{c} = {dialect.inserted(c)}' for c in others)}"
        for marks, values in split_rows(f"({', '.join('?' * len(keys + others))})", ", ", rows):
            statement = f"INSERT INTO {self._quoted} ({', '.join(keys + others)}) VALUES {marks} {update}"
            self._run(cursor, statement, *values)
