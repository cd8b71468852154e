// Writes two records with @platformatic/kafka, reads them in a group, and commits.
import { Admin, Consumer, Producer, stringDeserializers, stringSerializers } from '@platformatic/kafka'

const topic = 'platformatic'
const options = {
  clientId: 'test',
  bootstrapBrokers: process.argv[2].split(','),
  sasl: { mechanism: 'SCRAM-SHA-512', username: 'operator', password: 'password' },
}

const admin = new Admin(options)
await admin.createTopics({ topics: [topic], partitions: 1, replicas: 1 })

const producer = new Producer({ ...options, serializers: stringSerializers, idempotent: true })
const messages = [{ key: 'k', value: 'v' }, { key: 'gone' }]
await producer.send({ messages: messages.map(message => ({ ...message, topic, headers: { h: '1' }, timestamp: 1000n })) })

const consumer = new Consumer({ ...options, groupId: topic, deserializers: stringDeserializers })
const stream = await consumer.consume({ topics: [topic], mode: 'earliest', autocommit: false, maxWaitTime: 100 })
for await (const message of stream) {
  console.log(`${message.offset} ${message.key} ${message.value || null} h=${message.headers.get('h')} ${message.timestamp}`)
  if (message.offset === 1n) {
    await message.commit()
    break
  }
}
const committed = await consumer.listCommittedOffsets({ topics: [{ topic, partitions: [0] }] })
console.log(`committed ${committed.get(topic)[0]}`)
await Promise.all([consumer.close(true), producer.close(), admin.close()])
