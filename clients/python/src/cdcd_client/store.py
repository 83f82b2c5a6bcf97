"""Fetches the objects that references point to."""

import io
import re
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from typing import IO

from .change import Record
from .errors import MissingObjectError, RecordError, StoreError
from .large_headers import Digest

_URL = re.compile(r"(?:s3://([\w.-]+)|file://)(/.*)", re.ASCII)
# The characters that cdcd uses in object names, but not dots alone.
_KEY_SEGMENT = re.compile(r"\.*[\w~=-][\w.~=-]*", re.ASCII)
_MAX_KEY_BYTES = 1024
_READ_BYTES = 1 << 18


class Store:
    """Reads the objects below a connector's cdcd.large.store.url for a Resolver.

    An s3:// URL requires open_object(bucket, key), which raises MissingObjectError for a missing object.
    A file:// URL ignores it.

    Append a connector's subdirectory to the URL to accept only its objects. Other addresses, and symbolic links
    that leave the directory, are rejected.

    Grant s3:GetObject and s3:ListBucket. Without the latter, S3 reports a missing object as access denied.
    """

    def __init__(self, url: str, open_object: Callable[[str, str], IO[bytes]] | None = None) -> None:
        self._base = url.rstrip("/") + "/"
        match = _URL.fullmatch(self._base)
        if not match or (match[1] and open_object is None):
            raise ValueError(
                "invalid store: expected file:///directory, or s3://bucket/prefix and a function that opens objects"
            )
        self._bucket, self._path = match.groups()
        self._open_object = open_object

    def _fetch(self, record: Record, want: Digest) -> bytes:
        """Return the verified value that the record refers to."""
        address = (record.value or b"").decode(errors="replace")
        key = address[len(self._base) :] if address.startswith(self._base) else ""
        if len(key) > _MAX_KEY_BYTES or not all(map(_KEY_SEGMENT.fullmatch, key.split("/"))):
            # The address is omitted, because it could be a row.
            raise RecordError(
                f"{record}: the reference is not below {self._base}: use the connector's cdcd.large.store.url"
            )
        try:
            value = self._read(key, want.size)
        except Exception as error:  # each S3 client has its own exceptions
            # From an S3 client, FileNotFoundError can mean a missing credentials file.
            if isinstance(error, MissingObjectError if self._bucket else FileNotFoundError):
                raise MissingObjectError(f"{record}: {address} does not exist") from error
            raise StoreError(f"{record}: cannot read {address}: {error}") from error
        if not want.matches(value):
            raise RecordError(f"{record}: {address} does not match its size or checksum")
        return value

    def _read(self, key: str, size: int) -> bytes:
        """Return size bytes, or one more if the object is too long."""
        with closing(self._open(key)) as body, io.BytesIO(bytes(size + 1)) as value:
            while value.tell() <= size and (data := body.read(min(_READ_BYTES, size + 1 - value.tell()))):
                value.write(data)
            if value.truncate() < size:
                raise OSError(f"received {value.tell()} of {size} bytes")
            return value.getvalue()

    def _open(self, key: str) -> IO[bytes]:
        if self._bucket and self._open_object is not None:
            return self._open_object(self._bucket, self._path[1:] + key)
        root = Path(self._path).resolve()
        if not root.is_dir():  # an unmounted directory is not a missing object
            raise OSError(f"{root} is not a directory")
        file = (root / key).resolve(strict=True)
        if not file.is_relative_to(root) or not file.is_file():
            raise OSError("not a regular file inside the directory")
        return file.open("rb")
