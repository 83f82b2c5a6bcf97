"""Operates connectors with two clients of Kafka Connect, again and again.

usage: clients.py URL ROUNDS < configuration

Each round makes a connector, changes it, pauses, resumes, restarts and deletes it, and prints
a line. The last one's connector stays. What a client cannot do ends the script.
"""

import json
import sys
import time
from collections.abc import Callable
from typing import Any

from kafka_connect import KafkaConnect
from kafka_connect_api.kafka_connect_api import Api, Cluster, Connector

PATIENCE = 60  # seconds, for what follows an answer


def until(what: str, so: Callable[[], bool]) -> None:
    """Waits until something is so."""
    end = time.monotonic() + PATIENCE
    while not so():
        if time.monotonic() > end:
            raise TimeoutError(what)
        time.sleep(0.1)


def running(status: dict[str, Any]) -> bool:
    """Whether a connector and its task run."""
    return [status["connector"]["state"], *(task["state"] for task in status["tasks"])] == ["RUNNING", "RUNNING"]


def operate(url: str, name: str, config: dict[str, str]) -> None:
    """Takes a connector through its life, but for the end."""
    first = KafkaConnect(url)
    first.create_connector({"name": name, "config": config})
    until(f"{name} runs", lambda: running(first.get_connector_status(name)))
    first.pause_connector(name)
    until(f"{name} is paused", lambda: first.get_connector_status(name)["connector"]["state"] == "PAUSED")
    first.resume_connector(name)
    until(f"{name} runs again", lambda: running(first.get_connector_status(name)))

    second = Connector(Cluster(Api(url=url)), name)
    second.config = {**config, "max.batch.size": "1000"}
    if first.get_connector_config(name) != {**config, "max.batch.size": "1000", "name": name}:
        raise ValueError(f"{name} has {first.get_connector_config(name)}")
    first.restart_connector(name, include_tasks=True)
    second.restart_all_tasks()
    until(f"{name} runs at last", lambda: running(second.status))


def main() -> None:
    """Runs the rounds."""
    url, rounds = sys.argv[1], int(sys.argv[2])
    config = json.load(sys.stdin)
    for number in range(rounds):
        name = f"client-{number}"
        own = {**config, "topic.prefix": name, "database.server.id": str(7800 + number)}
        operate(url, name, own)
        print(name, flush=True)
        if number < rounds - 1:
            KafkaConnect(url).delete_connector(name)


if __name__ == "__main__":
    main()
