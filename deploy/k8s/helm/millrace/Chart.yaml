apiVersion: v2
name: millrace
description: A self-hosted stream store that serves Kafka and Kinesis clients from the same streams, with SQS queues and a schema registry
type: application
version: 0.3.0
appVersion: 0.3.0
kubeVersion: ">=1.30.0-0"
