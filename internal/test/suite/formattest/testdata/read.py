"""read.py BOOTSTRAP REGISTRY TOPIC... prints each record as a line of JSON, as
JsonConverter has its values. Confluent's deserializers read it."""

import base64
import json
import sys
from decimal import Decimal
from typing import Any

from confluent_kafka import Consumer, TopicPartition
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer
from confluent_kafka.serialization import MessageField, SerializationContext


def unscaled(number: Decimal) -> bytes:
    """The digits of a decimal as a whole number in two's complement."""
    sign, digits, _ = number.as_tuple()
    n = int("".join(map(str, digits)))
    n = -n if sign else n
    return n.to_bytes((n if n >= 0 else ~n).bit_length() // 8 + 1, "big", signed=True)


def plain(value: object) -> object:
    """What JSON has no word for, as JsonConverter writes it."""
    if isinstance(value, Decimal):
        value = unscaled(value)
    if isinstance(value, bytes):
        return base64.b64encode(value).decode()
    raise TypeError(f"{type(value)}")


def main(bootstrap: str, registry: str, topics: list[str]) -> None:
    """Reads the topics to where they end now."""
    read: Any = AvroDeserializer(SchemaRegistryClient({"url": registry}))
    consumer = Consumer(
        {
            "bootstrap.servers": bootstrap,
            "group.id": "read",
            "enable.partition.eof": True,
            "isolation.level": "read_committed",
        }
    )
    consumer.assign([TopicPartition(topic, 0, 0) for topic in topics])
    left = len(topics)
    while left:
        message = consumer.poll(30)
        if message is None:
            raise TimeoutError("no record came for 30 s")
        if message.error():
            left -= 1
            continue
        topic = message.topic() or ""
        record = {
            "Key": read(message.key(), SerializationContext(topic, MessageField.KEY)),
            "Value": read(message.value(), SerializationContext(topic, MessageField.VALUE)),
        }
        print(json.dumps(record, default=plain))
    consumer.close()


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2], sys.argv[3:])
