// A record processor for the KCL's daemon. Its standard output belongs to the daemon, so it appends the records to the file in its argument.
const { appendFileSync } = require('node:fs');
const kcl = require('aws-kcl');

kcl({
  initialize: (input, done) => done(),
  processRecords({ records, checkpointer }, done) {
    records.forEach(({ data }) => appendFileSync(process.argv[2], `RECORD ${Buffer.from(data, 'base64')}\n`));
    checkpointer.checkpoint(() => done());
  },
  leaseLost: (input, done) => done(),
  shardEnded: ({ checkpointer }, done) => checkpointer.checkpoint(() => done()),
  shutdownRequested: (input, done) => done(),
}).run();
