"""Errors. Their messages contain no row values."""


class CdcdError(Exception):
    """The base of this package's errors. Database driver errors pass through unchanged."""


class RecordError(CdcdError):
    """A record cannot be read or applied. Retrying does not help."""


class RegistryError(CdcdError):
    """The schema registry did not return a schema. Retrying may help."""


class StreamMismatchError(CdcdError):
    """A change belongs to a different stream than the ledger."""


class StoreError(CdcdError):
    """An object could not be read. Retrying the same record may help."""


class MissingObjectError(CdcdError):
    """A reference points to an object that does not exist."""


class IncompleteValueError(CdcdError):
    """A chunked value lacks a part. The resolver skips its other parts."""


class BufferFullError(CdcdError):
    """Other partitions occupy the resolver's memory. Retry after reading them."""
