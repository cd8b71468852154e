"""Writes two records with confluent-kafka, reads them in a group, and commits."""
import sys

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

settings = {
    "bootstrap.servers": sys.argv[1],
    "security.protocol": "SASL_PLAINTEXT",
    "sasl.mechanism": "SCRAM-SHA-256",
    "sasl.username": "operator",
    "sasl.password": "password",
}
admin = AdminClient(settings)
admin.create_topics([NewTopic("python", 1, 3)], operation_timeout=30)["python"].result()

producer = Producer({**settings, "enable.idempotence": True, "compression.type": "zstd"})
for key, value in ("k", "v"), ("gone", None):
    producer.produce("python", key=key, value=value, headers={"h": "1"}, timestamp=1000)
assert producer.flush(30) == 0

consumer = Consumer({**settings, "group.id": "python", "auto.offset.reset": "earliest", "enable.auto.commit": False})
consumer.subscribe(["python"])
for record in consumer.consume(2, 30):
    assert record.error() is None, record.error()
    (name, header), = record.headers()
    value = record.value().decode() if record.value() is not None else "null"
    print(record.offset(), record.key().decode(), value, f"{name}={header.decode()}", record.timestamp()[1])
consumer.commit(asynchronous=False)
print("committed", consumer.committed([TopicPartition("python", 0)], 30)[0].offset)
consumer.close()
