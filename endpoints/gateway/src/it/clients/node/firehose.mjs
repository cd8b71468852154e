// Drives a Millrace server with the AWS SDK for JavaScript: a delivery stream is made, filled and deleted.
// Usage: [DELIVERED=DIRECTORY] node firehose.mjs ENDPOINT [STREAM]
import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import {
  CreateDeliveryStreamCommand,
  DeleteDeliveryStreamCommand,
  DescribeDeliveryStreamCommand,
  FirehoseClient,
  InvalidArgumentException,
  ListDeliveryStreamsCommand,
  PutRecordBatchCommand,
  PutRecordCommand,
  ResourceNotFoundException,
} from "@aws-sdk/client-firehose";

const [endpoint, DeliveryStreamName = "node-check"] = process.argv.slice(2);
assert(endpoint, "usage: node firehose.mjs ENDPOINT [STREAM]");

const firehose = new FirehoseClient({
  endpoint,
  region: "us-east-1",
  credentials: {
    accessKeyId: process.env.AWS_ACCESS_KEY_ID ?? "any",
    secretAccessKey: process.env.AWS_SECRET_ACCESS_KEY ?? "any",
  },
});
const send = (command) => firehose.send(command);
const done = (what) => console.log(`ok: ${what}`);
const bucket = `${DeliveryStreamName}-bucket`;
const RoleARN = "arn:aws:iam::000000000000:role/any";

/** Asks until the answer is there, for a minute. */
async function until(what, answer) {
  for (const end = Date.now() + 60_000; Date.now() < end; await pause(100)) {
    const found = await answer();
    if (found) {
      return found;
    }
  }
  assert.fail(`${what} does not come true`);
}

async function description() {
  return (await send(new DescribeDeliveryStreamCommand({ DeliveryStreamName }))).DeliveryStreamDescription;
}

await assert.rejects(
  send(
    new CreateDeliveryStreamCommand({
      DeliveryStreamName,
      ExtendedS3DestinationConfiguration: { RoleARN, BucketARN: `arn:aws:s3:::${bucket}`, Prefix: "!{timestamp:yyyy}" },
    }),
  ),
  InvalidArgumentException,
);
await send(
  new CreateDeliveryStreamCommand({
    DeliveryStreamName,
    ExtendedS3DestinationConfiguration: {
      RoleARN,
      BucketARN: `arn:aws:s3:::${bucket}`,
      Prefix: "year=!{timestamp:yyyy}/",
      ErrorOutputPrefix: "errors/!{firehose:error-output-type}/",
      BufferingHints: { SizeInMBs: 1, IntervalInSeconds: 0 },
      ProcessingConfiguration: { Enabled: true, Processors: [{ Type: "AppendDelimiterToRecord" }] },
    },
  }),
);
await until("ACTIVE", async () => (await description()).DeliveryStreamStatus === "ACTIVE");
assert((await send(new ListDeliveryStreamsCommand({}))).DeliveryStreamNames.includes(DeliveryStreamName));
done("CreateDeliveryStream");

const lines = Array.from({ length: 401 }, (_, i) => `{"id":${i},"city":"Köln"}`);
const [first, ...rest] = lines.map((line) => ({ Data: new TextEncoder().encode(line) }));
assert((await send(new PutRecordCommand({ DeliveryStreamName, Record: first }))).RecordId);
const batch = await send(new PutRecordBatchCommand({ DeliveryStreamName, Records: rest }));
assert.equal(batch.FailedPutCount, 0);
assert.equal(batch.RequestResponses.length, rest.length);
done("PutRecord, PutRecordBatch");

if (process.env.DELIVERED) {
  const root = join(process.env.DELIVERED, bucket);
  const delivered = () =>
    (existsSync(root) ? readdirSync(root, { recursive: true, withFileTypes: true }) : [])
      .filter((entry) => entry.isFile() && !entry.name.endsWith(".part"))
      .flatMap((entry) => readFileSync(join(entry.parentPath ?? entry.path, entry.name), "utf8").split("\n"))
      .filter((line) => line);
  await until("delivered", () => delivered().length >= lines.length);
  assert.deepEqual(delivered().sort(), [...lines].sort());
  done("all records are delivered, each once");
}

await send(new DeleteDeliveryStreamCommand({ DeliveryStreamName }));
await until("gone", () =>
  description().then(
    () => false,
    (refused) => refused instanceof ResourceNotFoundException,
  ),
);
done("DeleteDeliveryStream");
console.log("AWS SDK for JavaScript, Firehose: all well");
