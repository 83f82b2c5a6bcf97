"""Avro with schemas from a registry."""

import io
import json
import ssl
from http.client import HTTPException
from typing import Any
from urllib.parse import urlsplit
from urllib.request import Request, urlopen

import fastavro

from .errors import RegistryError

_MAX_SCHEMA_BYTES = 16 << 20


class Registry:
    """Fetches each Avro schema once. It is thread-safe.

    url is the converter's schema.registry.url or apicurio.registry.url.
    authorization is the value of that HTTP header, such as "Bearer ...".
    """

    def __init__(
        self, url: str, *, authorization: str = "", tls: ssl.SSLContext | None = None, timeout: float = 30
    ) -> None:
        parts = urlsplit(url)
        if parts.scheme not in ("http", "https") or "@" in parts.netloc:
            raise ValueError("the registry's URL must be http or https, without a user: pass authorization instead")
        if not authorization.isprintable():
            raise ValueError("authorization has control characters")
        self._url = url.rstrip("/")
        self._authorization = authorization
        self._tls = tls
        self._timeout = timeout
        self._schemas: dict[str, Any] = {}

    def read(self, path: str, data: bytes) -> Any:
        """Decode data with the schema at a path of the registry."""
        if path not in self._schemas:
            self._schemas[path] = self._fetch(path)
        stream = io.BytesIO(data)
        try:
            value = fastavro.schemaless_reader(stream, self._schemas[path], None)
        except (ArithmeticError, EOFError, LookupError, ValueError):
            raise ValueError("invalid Avro") from None
        if stream.read(1):
            raise ValueError("invalid Avro")
        return value

    def _fetch(self, path: str) -> Any:
        request = Request(self._url + path)
        if self._authorization:
            request.add_unredirected_header("Authorization", self._authorization)
        try:
            with urlopen(request, timeout=self._timeout, context=self._tls) as response:
                text = response.read(_MAX_SCHEMA_BYTES)
        except (OSError, HTTPException) as error:
            raise RegistryError(f"schema registry: GET {path}: {error}") from error
        try:
            answer = json.loads(text)
            if path.startswith("/schemas/"):  # Confluent's API wraps the schema
                text = answer["schema"]
            return fastavro.parse_schema(json.loads(text, object_hook=_without_time_types))
        except (LookupError, TypeError, ValueError, fastavro.schema.SchemaParseException) as error:
            raise ValueError(f"{path} is not an Avro schema") from error


def _without_time_types(schema: dict[str, Any]) -> dict[str, Any]:
    """Keep dates and times as numbers, as they are in JSON."""
    if schema.get("logicalType") != "decimal":
        schema.pop("logicalType", None)
    return schema
