// Reads a stream with lifion-kinesis, and prints its records. The arguments are the endpoint and the stream.
const Kinesis = require('lifion-kinesis');

const [endpoint, streamName] = process.argv.slice(2);
const reader = new Kinesis({
  streamName,
  endpoint,
  dynamoDb: { endpoint },
  consumerGroup: streamName,
  initialPositionInStream: 'TRIM_HORIZON',
  shouldParseJson: false,
  logger: { debug() {}, warn: console.warn, error: console.error },
});
reader.on('data', ({ records }) => records.forEach(({ data }) => console.log(`RECORD ${data}`)));
reader.startConsumer().catch((error) => {
  console.error(error);
  process.exit(1);
});
