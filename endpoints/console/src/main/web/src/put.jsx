import { post } from './api.js';
import { options, word } from './format.js';
import { Action } from './ui.jsx';

export const KEY_FORMATS = [
  ['', 'Automatic'],
  ['text', 'Text'],
  ['int', 'Integer (4 bytes)'],
  ['long', 'Long (8 bytes)'],
  ['hex', 'Hexadecimal'],
  ['base64', 'Base64'],
  ['schema', 'JSON with a schema'],
];

const PARTITIONERS = [
  ['', 'Choose one'],
  ['java', 'java (Kafka’s Java producer)'],
  ['crc32', 'crc32 (librdkafka and kcat)'],
  ['fnv1a', 'fnv1a (Sarama)'],
  ['md5', 'md5 (Kinesis clients)'],
];

/** `subjects` says whether the stream has subjects for its `key` and its `value`; `form` is that of the search. */
export function PutRecord({ may, stream, isTopic, asksPartitioner, subjects, form, onDone }) {
  const keyFormatOf = ({ keyFormat }) => keyFormat || (subjects.key ? 'schema' : '');
  const wanted = (values) => ({
    ...values,
    stream,
    keyVersion: keyFormatOf(values) === 'schema' ? values.keyVersion : '',
    partitioner: values.partition ? '' : values.partitioner,
  });
  const command = (values) => {
    const { key, keyVersion, data, dataFormat, headers, partition, partitioner } = wanted(values);
    const isNull = dataFormat === 'null';
    const record = isNull ? 'NULL' : (data || 'DATA').replace(/^@/, '@@');
    const rest = options({
      null: isNull && 'NULL',
      key: key || 'KEY',
      'key-format': keyFormatOf(values),
      'key-version': keyVersion,
      schema: (dataFormat === 'schema' || (!dataFormat && subjects.value)) && `${stream}-value`,
      header: headers.split('\n').filter((line) => line.trim()),
      partition,
      partitioner,
    });
    return record.startsWith('-') ? `put ${word(stream)}${rest} -- ${word(record)}` : `put ${word(stream)} ${word(record)}${rest}`;
  };
  return (
    <Action
      may={may}
      label="Put a record"
      title={`Put a record into ${stream}`}
      fields={[
        { name: 'key', label: 'Key', required: true, value: form.key, hint: 'Records with the same key stay in order.' },
        {
          name: 'keyFormat',
          label: 'Key format',
          value: form.keyFormat,
          options: [['', subjects.key ? `Automatic: JSON for ${stream}-key` : 'Automatic: text'], ...KEY_FORMATS.slice(1)],
        },
        {
          name: 'keyVersion',
          label: 'Version of the key’s schema',
          when: (values) => keyFormatOf(values) === 'schema',
          hint: 'Needed only if the subject has several versions.',
        },
        {
          name: 'dataFormat',
          label: 'Value format',
          options: [
            ['', subjects.value ? `Automatic: JSON for ${stream}-value` : 'Automatic: text'],
            ['text', 'Text'],
            ['null', 'Null (a tombstone)'],
          ],
        },
        { name: 'data', label: 'Data', type: 'textarea', rows: 4, when: ({ dataFormat }) => dataFormat !== 'null' },
        { name: 'headers', label: 'Headers', type: 'textarea', rows: 2, hint: 'One name=value on each line.' },
        { name: 'partition', label: 'Partition', when: () => isTopic, hint: 'Leave this empty to place the record by its key.' },
        { name: 'partitioner', label: 'Partitioner', options: PARTITIONERS, when: ({ partition }) => isTopic && asksPartitioner && !partition },
      ]}
      request={wanted}
      via={(request) => post('put', request)}
      command={command}
      uncertain="The record may have been stored. Search for its key before you put it again."
      submit="Put"
      onDone={onDone}
    />
  );
}
