"""Prints the SHA-256 checksum of the text column "body" of each change.

It reads large values from chunks, from S3 or from a directory.

Usage: documents.py BROKERS GROUP TOPICS STORE_URL REGISTRY_URL
"""

import hashlib
import sys
from contextlib import closing
from typing import Any

import boto3
from confluent_kafka import Consumer, KafkaException, TopicPartition

from cdcd_client import Decoder, IncompleteValueError, MissingObjectError, Record, Registry, Resolver, Store


def main(brokers: str, group: str, topics: str, store_url: str, registry_url: str) -> None:
    s3 = boto3.client("s3")

    def open_object(bucket: str, key: str) -> Any:
        try:
            return s3.get_object(Bucket=bucket, Key=key)["Body"]
        except s3.exceptions.NoSuchKey:
            raise MissingObjectError(key) from None

    resolver = Resolver(512 << 20, Store(store_url, open_object))
    decoder = Decoder(Registry(registry_url))

    def forget(_: Consumer, revoked: list[TopicPartition]) -> None:
        for p in revoked:
            resolver.forget(p.topic, p.partition)

    settings: dict[str, Any] = {
        "bootstrap.servers": brokers,
        "group.id": group,
        "isolation.level": "read_committed",
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
    }
    with closing(Consumer(settings)) as consumer:
        consumer.subscribe(topics.split(","), on_revoke=forget, on_lost=forget)
        while True:
            m: Any = consumer.poll(1)
            if m is None:
                continue
            if m.error():
                raise KafkaException(m.error())
            try:
                whole = resolver.resolve(Record(m.topic(), m.partition(), m.offset(), m.key(), m.value(), m.headers()))
            except IncompleteValueError as e:  # other errors end the process, and a restart retries the record
                print(e, file=sys.stderr)
                continue
            if whole:
                body = (decoder.change(whole).after or {}).get("body") or ""
                print(f"{whole.topic} sha256={hashlib.sha256(body.encode()).hexdigest()}", flush=True)
                consumer.commit(offsets=[TopicPartition(*p, offset) for p, offset in resolver.offsets().items()])


if __name__ == "__main__":
    if len(sys.argv) != 6:
        sys.exit(__doc__)
    main(*sys.argv[1:])
