"""Reads cdcd's change records and applies each change once."""

from .assembler import Assembler, Transaction
from .change import Boundary, Change, Event, Op, Record, Row
from .decoder import Decoder
from .dialect import MYSQL, POSTGRES, SQLITE, Cursor, Dialect
from .errors import (
    BufferFullError,
    CdcdError,
    IncompleteValueError,
    MissingObjectError,
    RecordError,
    RegistryError,
    StoreError,
    StreamMismatchError,
)
from .ledger import Ledger
from .registry import Registry
from .resolver import Resolver
from .store import Store
from .table import Table

__all__ = [
    "MYSQL",
    "POSTGRES",
    "SQLITE",
    "Assembler",
    "Boundary",
    "BufferFullError",
    "CdcdError",
    "Change",
    "Cursor",
    "Decoder",
    "Dialect",
    "Event",
    "IncompleteValueError",
    "Ledger",
    "MissingObjectError",
    "Op",
    "Record",
    "RecordError",
    "Registry",
    "RegistryError",
    "Resolver",
    "Row",
    "Store",
    "StoreError",
    "StreamMismatchError",
    "Table",
    "Transaction",
]
