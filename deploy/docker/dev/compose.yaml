# One server without authentication, for development and tests: docker compose up --wait
# Programs on this machine use the ports below. Other services use the host name millrace, and Kafka at millrace:19092.
name: millrace-dev

services:
  millrace:
    image: ${MILLRACE_IMAGE:-millrace:latest}
    command:
      - dev
      - --init=/init
      - --set=kafka.external-port=19092
      - --set=kafka.external-address=millrace:19092
    volumes:
      - ./init:/init:ro
    ports:
      - 127.0.0.1:9092:9092 # Kafka
      - 127.0.0.1:8081:8081 # the schema registry
      - 127.0.0.1:4567:4567 # Kinesis, Firehose and SQS
      - 127.0.0.1:7400:7400 # the SDK and the command line
      - 127.0.0.1:7405:7405 # the console
    healthcheck:
      interval: 3s
