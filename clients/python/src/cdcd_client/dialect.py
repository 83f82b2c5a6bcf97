"""The SQL that differs between databases."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from decimal import Decimal
from typing import Any, Protocol

# A statement stays below SQLite's limits of 32,766 values and 1,000 nested expressions.
_MAX_ROWS = 250
_MAX_VALUES = 30_000
_QUOTED_NAME_OR_PLACEHOLDER = re.compile(r'"[^"]*"|`[^`]*`|\?')


class Cursor(Protocol):
    """A DB-API cursor inside a transaction: sqlite3, psycopg, PyMySQL and the like."""

    @property
    def rowcount(self) -> int: ...
    def execute(self, statement: Any, parameters: Any, /) -> object: ...
    def fetchall(self) -> Sequence[Any]: ...


@dataclass(frozen=True)
class Dialect:
    """One of MYSQL (also used for MariaDB), POSTGRES and SQLITE."""

    schema: tuple[str, ...]
    lock_shared: str
    lock_exclusive: str

    def run(self, cursor: Cursor, statement: str, *values: object) -> int:
        """Run a statement with ? for its values, and return the number of rows that it changed."""
        if self is SQLITE:
            values = tuple(format(v, "f") if isinstance(v, Decimal) else v for v in values)
        else:
            statement = _QUOTED_NAME_OR_PLACEHOLDER.sub(_format_placeholder, statement.replace("%", "%%"))
        cursor.execute(statement, values)
        return cursor.rowcount

    def quote(self, name: str) -> str:
        """Quote the name of a table or a column."""
        mark = '"' if self is POSTGRES else "`"
        return mark + name.replace(mark, mark * 2) + mark

    def on_conflict(self, key: str) -> str:
        """Begin the clause of an upsert. Assignments follow."""
        return "ON DUPLICATE KEY UPDATE" if self is MYSQL else f"ON CONFLICT ({key}) DO UPDATE SET"

    def inserted(self, column: str) -> str:
        """Return the SQL expression for the value that an upsert tried to insert."""
        return f"VALUES({column})" if self is MYSQL else f"excluded.{column}"


def _format_placeholder(match: re.Match[str]) -> str:
    return "%s" if match[0] == "?" else match[0]


def split_rows(pattern: str, separator: str, rows: Sequence[Sequence[object]]) -> Iterator[tuple[str, list[object]]]:
    """Yield, for each statement that the rows need, pattern repeated once per row and the rows' values."""
    size = min(_MAX_ROWS, _MAX_VALUES // len(rows[0])) if rows else 1
    for start in range(0, len(rows), size):
        chunk = rows[start : start + size]
        yield separator.join([pattern] * len(chunk)), [value for row in chunk for value in row]


_LEDGERS = (
    "CREATE TABLE IF NOT EXISTS cdcd_ledgers "
    "(name VARCHAR(190) NOT NULL PRIMARY KEY, stream TEXT NOT NULL, truncated BIGINT NOT NULL)"
)
_REVISIONS = (
    "CREATE TABLE IF NOT EXISTS cdcd_revisions (ledger VARCHAR(190) NOT NULL, key_hash VARCHAR(64) NOT NULL, "
    "revision BIGINT NOT NULL, deleted_at BIGINT, PRIMARY KEY (ledger, key_hash)"
)
_INDEX = "CREATE INDEX IF NOT EXISTS cdcd_deleted ON cdcd_revisions (ledger, deleted_at) WHERE deleted_at IS NOT NULL"
_INNODB = " ENGINE=InnoDB CHARACTER SET utf8mb4 COLLATE utf8mb4_bin"
# The subquery reports whether a source table is recorded, which saves a statement per change.
_STATE = "stream, truncated, (SELECT COUNT(*) FROM cdcd_revisions WHERE ledger = ? AND key_hash = ?)"
_SELECT = f"SELECT {_STATE} FROM cdcd_ledgers"
_WRITE_LOCK = f"UPDATE cdcd_ledgers SET truncated = truncated WHERE name = ? RETURNING {_STATE}"

MYSQL = Dialect(
    (_LEDGERS + _INNODB, _REVISIONS + ", KEY cdcd_deleted (deleted_at))" + _INNODB),
    _SELECT + " WHERE name = ? LOCK IN SHARE MODE",
    _SELECT + " WHERE name = ? FOR UPDATE",
)
# Advisory locks queue fairly. With row locks alone, busy consumers could starve a TRUNCATE.
POSTGRES = Dialect(
    (_LEDGERS, _REVISIONS + ")", _INDEX),
    _SELECT + ", pg_advisory_xact_lock_shared(1667523428, hashtext(name)) WHERE name = ? FOR SHARE OF cdcd_ledgers",
    _SELECT + ", pg_advisory_xact_lock(1667523428, hashtext(name)) WHERE name = ? FOR UPDATE OF cdcd_ledgers",
)
SQLITE = Dialect((_LEDGERS, _REVISIONS + ")", _INDEX), _WRITE_LOCK, _WRITE_LOCK)
