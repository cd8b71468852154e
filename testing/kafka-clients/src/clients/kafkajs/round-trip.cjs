// Writes two records with KafkaJS, reads them in a group, and commits.
const { CompressionTypes, Kafka, logLevel, Partitioners } = require('kafkajs')

const topic = 'kafkajs'
const kafka = new Kafka({
  brokers: process.argv[2].split(','),
  sasl: { mechanism: 'scram-sha-512', username: 'operator', password: 'password' },
  logLevel: logLevel.NOTHING,
})

async function main() {
  const admin = kafka.admin()
  await admin.connect()
  await admin.createTopics({ topics: [{ topic, numPartitions: 1 }] })

  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner, idempotent: true })
  await producer.connect()
  const messages = [{ key: 'k', value: 'v' }, { key: 'gone', value: null }]
  await producer.send({
    topic,
    compression: CompressionTypes.GZIP,
    messages: messages.map(message => ({ ...message, headers: { h: '1' }, timestamp: '1000' })),
  })

  const consumer = kafka.consumer({ groupId: 'kafkajs', maxWaitTimeInMs: 100 })
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  const committed = new Promise(resolve => consumer.on(consumer.events.COMMIT_OFFSETS, resolve))
  await consumer.run({
    eachMessage: async ({ message }) =>
      console.log(`${message.offset} ${message.key} ${message.value} h=${message.headers.h} ${message.timestamp}`),
  })
  await committed
  const [{ partitions }] = await admin.fetchOffsets({ groupId: 'kafkajs', topics: [topic] })
  console.log(`committed ${partitions[0].offset}`)
  await Promise.all([consumer.disconnect(), producer.disconnect(), admin.disconnect()])
}

main().catch(error => {
  console.error(error)
  process.exit(1)
})
