"""Runs the scenarios that clients/testdata/README.md describes."""

import base64
import ctypes
import io
import json
import os
import random
import sqlite3
import struct
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import closing, contextmanager, suppress
from dataclasses import replace
from datetime import timedelta
from decimal import Decimal
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import psycopg
import pymysql
import pytest

import cdcd_client as cdcd

TESTDATA = Path(__file__).parents[2] / "testdata"
FOLDER = Path(os.environ.get("CDCD_SCENARIOS", TESTDATA / "scenarios"))
SCENARIOS = [scenario for file in sorted(FOLDER.iterdir()) for scenario in json.loads(file.read_bytes())]
DIALECTS = {"sqlite": cdcd.SQLITE, "mysql": cdcd.MYSQL, "postgres": cdcd.POSTGRES}
CONVERSIONS: dict[str, Callable[[Any], Any]] = {
    "bytes": base64.b64decode,
    "float32": lambda n: ctypes.c_float(float(n)).value,
    "float64": float,
}
ERRORS = {
    "record": cdcd.RecordError,
    "registry": cdcd.RegistryError,
    "stream": cdcd.StreamMismatchError,
    "store": cdcd.StoreError,
    "missing": cdcd.MissingObjectError,
    "incomplete": cdcd.IncompleteValueError,
    "full": cdcd.BufferFullError,
}


class RegistryHandler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        answers = json.loads((TESTDATA / "registry.json").read_bytes())
        self.send_response(200 if self.path in answers and self.headers["Authorization"] == "Bearer test" else 404)
        self.end_headers()
        self.wfile.write(json.dumps(answers.get(self.path)).encode())


@pytest.fixture(scope="module")
def registry() -> Iterator[str]:
    with ThreadingHTTPServer(("127.0.0.1", 0), RegistryHandler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def expand_testdata(text: str) -> str:
    return text.replace("$TESTDATA", str(TESTDATA))


def to_bytes(text: str | None) -> bytes | None:
    if text is None:
        return None
    text = expand_testdata(text)
    return base64.b64decode(text.removeprefix("base64:")) if text.startswith("base64:") else text.encode()


def to_record(r: Any) -> cdcd.Record:
    headers = [(name, to_bytes(text)) for name, text in r["headers"].items()] if "headers" in r else None
    return cdcd.Record(
        r["topic"], r.get("partition", 0), r.get("offset", 0), to_bytes(r.get("key")), to_bytes(r.get("value")), headers
    )


def describe(value: Any) -> Any:
    match value:
        case dict():
            return {name: describe(item) for name, item in value.items()}
        case list():
            return [describe(item) for item in value]
        case bytes():
            return f"bytes:{value.hex()}"
        case Decimal():
            return f"decimal:{value:f}"
        case float():
            return f"float:{int.from_bytes(struct.pack('>d', value)):x}"
        case int() if not isinstance(value, bool):
            return f"int:{value}"
    return value


class Runner:
    """Has a method for each kind of step."""

    def __init__(self, scenario: Any, registry: str, file: Path) -> None:
        self.scenario = scenario
        self.file = file
        self.dialect = DIALECTS[scenario.get("dialect", "sqlite")]
        url = scenario.get("registry", registry)
        self.decoder = cdcd.Decoder(cdcd.Registry(url, authorization="Bearer test") if url else None)
        self.tables = self.new_tables()
        self.values = cdcd.Resolver(1)
        self.objects: dict[str, str | None] = {}

    def new_tables(self) -> dict[str, cdcd.Table]:
        return {topic: self.new_table(t) for topic, t in self.scenario.get("tables", {}).items()}

    def new_table(self, t: Any) -> cdcd.Table:
        table = cdcd.Table(self.dialect, t["name"], key=t["key"], columns=t["columns"])
        for c in t.get("mapped", ()):
            convert = (lambda n: 2 * int(n)) if c.get("double") else CONVERSIONS.get(c.get("as"))
            table = table.with_column(c["name"], c["source"], convert)
        return table.with_schema(t["schema"]) if "schema" in t else table

    def connect(self) -> Any:
        if self.dialect is cdcd.SQLITE:
            db = sqlite3.connect(self.file, timeout=60)
            db.execute("PRAGMA synchronous = OFF")
            return db
        server = dict(self.scenario["server"])
        if self.dialect is cdcd.MYSQL:
            return pymysql.connect(**server, ssl_disabled=True)
        return psycopg.connect(dbname=server.pop("database"), **server)

    @contextmanager
    def transaction(self, step: Any) -> Iterator[Any]:
        with closing(self.connect()) as db:
            cursor = db.cursor()
            for statement in step.get("sql", ()):
                cursor.execute(statement)
            try:
                yield cursor
            except cdcd.CdcdError:
                if step.get("commit"):
                    db.commit()
                raise
            if not step.get("rollback"):
                db.commit()

    def change(self, record: cdcd.Record) -> cdcd.Change:
        return self.decoder.event(record).change if "contract" in self.scenario else self.decoder.change(record)

    def write(self, cursor: cdcd.Cursor, r: Any) -> bool:
        return self.tables[r["topic"]].apply(cursor, self.change(to_record(r)))

    def decode(self, step: Any) -> Any:
        record = to_record(step["record"])
        fields = vars(self.change(record)) | (vars(self.decoder.event(record)) if "contract" in self.scenario else {})
        return {name: describe(fields[name]) for name in step.get("want", ())}

    def install(self, step: Any) -> None:
        with self.transaction(step) as cursor:
            for table in self.tables.values():
                table.install(cursor)

    def apply(self, step: Any) -> bool:
        with self.transaction(step) as cursor:
            return self.write(cursor, step["record"])

    def batch(self, step: Any) -> list[bool] | None:
        changes = map(self.change, self.resolve_all(step))
        with self.transaction(step) as cursor:
            applied = self.tables[step.get("topic", "t")].apply_all(cursor, changes)
        return applied if "want" in step else None

    def stale(self, step: Any) -> int:
        with self.transaction(step) as cursor:
            return self.tables[step["topic"]].delete_stale(cursor, step["revision"])

    def race(self, step: Any) -> bool:
        with ThreadPoolExecutor() as pool, self.transaction(step) as cursor:
            self.write(cursor, step["first"])
            second = pool.submit(self.apply, step)
            wait([second], timeout=0.1)
        return second.result()

    def purge(self, step: Any) -> int:
        with self.transaction(step) as cursor:
            return self.tables[step["topic"]].purge(cursor, timedelta(seconds=step["seconds"]))

    def switch(self, step: Any) -> bool:
        with self.transaction(step) as cursor:
            return self.tables[step["topic"]].switch_stream(cursor, step["stream"])

    def query(self, step: Any) -> list[str]:
        with self.transaction(step) as cursor:
            cursor.execute(step["query"])
            return sorted("|".join(map(str, row)) for row in cursor.fetchall())

    def consume(self, step: Any) -> None:
        def consumer(records: Any) -> None:
            with closing(self.connect()) as db:
                for r in records:
                    if self.write(db.cursor(), r):
                        db.cursor().execute(r["then"])
                    db.commit()

        self.tables = self.new_tables()
        with ThreadPoolExecutor() as pool:
            list(pool.map(consumer, step["consumers"]))

    def open_object(self, bucket: str, key: str) -> io.BytesIO:
        if f"{bucket}/{key}" not in self.objects:
            raise cdcd.MissingObjectError(key)
        if (content := self.objects[f"{bucket}/{key}"]) is None:
            raise FileNotFoundError("unavailable credentials")
        return io.BytesIO(content.encode())

    def resolver(self, step: Any) -> None:
        store = cdcd.Store(expand_testdata(step["store"]), self.open_object) if "store" in step else None
        self.values = cdcd.Resolver(step["limit"], store)

    def resolve(self, step: Any) -> str | None:
        self.objects = step.get("objects", {})
        if (whole := self.values.resolve(to_record(step["record"]))) is None:
            return None
        return f"{whole} from {whole.resume_offset}: {'null' if whole.value is None else whole.value.decode()}"

    def resolve_all(self, step: Any) -> list[cdcd.Record]:
        return [whole for r in step["records"] if (whole := self.values.resolve(to_record(r)))]

    def forget(self, step: Any) -> None:
        self.values.forget(step["topic"], 0)

    def expire(self, step: Any) -> list[str]:
        return sorted(map(str, self.values.expire(timedelta(seconds=step["seconds"]))))

    def offsets(self, _: Any) -> list[str]:
        return sorted(f"{topic}[{part}]@{offset}" for (topic, part), offset in self.values.offsets().items())

    def assemble(self, step: Any) -> list[str]:
        assembler = cdcd.Assembler(step["limit"], step.get("only", ()))
        done = []
        for record in self.resolve_all(step):
            read = self.decoder.boundary if record.topic.endswith("transaction") else self.change
            done += assembler.add(read(record))
        done += assembler.expire(timedelta(hours=1))
        lines = [f"held {topic}[{part}]@{offset}" for (topic, part), offset in assembler.held_offsets().items()]
        for t in done + assembler.expire(timedelta(0)):
            changes = "".join(f" {c.op}{c.revision}" for c in t.changes)
            lines.append(f"{'complete' if t.complete else 'incomplete'} {t.id}:{changes}")
        return sorted(lines)


@pytest.mark.parametrize("scenario", SCENARIOS, ids=lambda s: s["name"])
def test_scenario(scenario: Any, registry: str, tmp_path: Path) -> None:
    runner = Runner(scenario, registry, tmp_path / "test.db")
    for i, step in enumerate(scenario["steps"]):
        run = getattr(runner, step["do"])
        if "error" not in step:
            assert run(step) == step.get("want"), f"step {i}"
            continue
        with pytest.raises(ERRORS.get(step.get("kind"), cdcd.CdcdError)) as caught:
            run(step)
        assert step["error"] in str(caught.value), f"step {i}"
        assert "secret" not in str(caught.value), f"step {i}"


def test_damaged_records_raise_only_our_errors(registry: str) -> None:
    decoder, rng = cdcd.Decoder(cdcd.Registry(registry, authorization="Bearer test")), random.Random(1)
    for scenario in json.loads((TESTDATA / "scenarios/decoder.json").read_bytes()):
        for record in [to_record(step["record"]) for step in scenario["steps"]] * 50:
            value = bytearray(record.value or b" ")
            value[rng.randrange(len(value))] = rng.randrange(256)
            with suppress(cdcd.CdcdError):
                decoder.change(replace(record, value=bytes(value)))
