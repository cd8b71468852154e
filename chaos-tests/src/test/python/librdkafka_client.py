"""Runs one librdkafka producer at a time for LibrdkafkaProcess. Each line of the input is a command.

The output for a command is a line "ID true" or "ID false" for each delivery report, and then "done true" or "done false".
"""
import json
import sys

import confluent_kafka

TIMEOUT_SECONDS = 15
producer = None


def start(settings):
    global producer
    producer = confluent_kafka.Producer(json.loads(settings))


def send(topic, partition, key, record_id):
    producer.produce(topic, record_id, key, int(partition), on_delivery=lambda error, _: report(record_id, error is None))


def close():
    global producer
    closing, producer = producer, None
    closing.purge(blocking=False)


def report(subject, succeeded):
    print(subject, str(succeeded).lower(), flush=True)


COMMANDS = {
    "start": start,
    "send": send,
    "flush": lambda: producer.flush(TIMEOUT_SECONDS),
    "init": lambda: producer.init_transactions(TIMEOUT_SECONDS),
    "begin": lambda: producer.begin_transaction(),
    "commit": lambda: producer.commit_transaction(TIMEOUT_SECONDS),
    "abort": lambda: producer.abort_transaction(TIMEOUT_SECONDS),
    "close": close,
}

for line in sys.stdin:
    name, *arguments = line.split()
    try:
        COMMANDS[name](*arguments)
        report("done", True)
    # A fatal error that is raised in a callback arrives as a SystemError.
    except (confluent_kafka.KafkaException, SystemError) as error:
        print(name, "failed:", error.__cause__ or error, file=sys.stderr, flush=True)
        report("done", False)
