apiVersion: v2
name: millrace
description: A replicated stream store with the Kinesis and Firehose APIs
type: application
version: 0.1.0
kubeVersion: ">=1.30.0-0"
