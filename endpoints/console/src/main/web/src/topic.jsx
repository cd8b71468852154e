// The parts of the console that show a stream as a Kafka topic. TopicPage.java provides their data.
import { bytes, bytesPerSecond, count, duration, FOREVER, plural, word } from './format.js';
import { navigate, streamPath } from './router.jsx';
import { Action, Copy, Folded, Panel, State, Table } from './ui.jsx';
import { known, STORED_RECORDS } from './usage.jsx';

const CONFIGURE = 'TopicService/ConfigureTopic';
const UNLIMITED = '9223372036854775807';

export const isFixed = (stream) => stream.topic?.partitioning === 'PARTITIONING_FIXED';

/** The path of the records of a partition, from an offset if one is given. */
export const partitionPath = (stream, partition, offset) =>
  streamPath(stream, `/records?${offset === undefined ? '' : `start=offset&offset=${offset}&`}partition=${partition}`);

/** Terms and definitions with the value of bootstrap.servers for each listener. */
export const Bootstrap = ({ servers }) =>
  Object.entries(servers).map(([listener, addresses]) => [
    <dt key={listener}>Bootstrap servers{listener !== 'default' && ` (${listener})`}</dt>,
    <dd key={`${listener} addresses`}>
      <span class="mono">{addresses}</span> <Copy text={addresses} />
    </dd>,
  ]);

/** Reads one NAME=VALUE from each line. A value may contain commas and equals signs. */
const configLines = (text) =>
  text
    .split(/\r?\n/)
    .filter((line) => line.trim())
    .map((line) => line.split(/=(.*)/, 2).map((part) => part.trim()));

function configsOf(text) {
  const lines = configLines(text);
  const wrong = lines.find((line) => line.length < 2);
  if (wrong) throw new Error(`The line '${wrong[0]}' has no value. Write each config as NAME=VALUE.`);
  return Object.fromEntries(lines);
}

export const CreateTopic = ({ may }) => (
  <Action
    may={may}
    label="Create a topic"
    title="Create a Kafka topic"
    text="A topic is a stream with fixed partitions and without rate limits."
    run="TopicService/CreateTopic"
    fields={[
      { name: 'name', label: 'Name', required: true, hint: 'Letters, digits, _ . and -' },
      { name: 'partitions', label: 'Partitions', type: 'number', min: 1, value: 1, required: true },
      { name: 'configs', label: 'Configs', type: 'textarea', rows: 3, hint: 'One on each line, such as retention.ms=-1' },
    ]}
    request={({ name, partitions, configs }) => ({ name, partitionCount: Number(partitions), configs: configsOf(configs) })}
    command={({ name, partitions, configs }) =>
      [`topic create ${word(name || 'NAME')} --partitions ${partitions}`, ...configLines(configs).map((line) => word(line.join('=')))].join(' --config ')
    }
    submit="Create"
    onDone={(_, { name }) => navigate(streamPath(name))}
  />
);

export function AddPartitions({ stream, reload }) {
  const { name, may, topic } = stream;
  return (
    <Action
      may={may.grow}
      label="Add partitions"
      title={`Add partitions to ${name}`}
      text={`It has ${plural(topic.partitionCount, 'partition')}, and partitions cannot be removed. If the topic has keys, the total must be a multiple of ${topic.partitionCount}, so that each key keeps its order.`}
      destroys={name}
      run="TopicService/GrowTopic"
      fields={[{ name: 'total', label: 'Total number', type: 'number', min: topic.partitionCount + 1, value: topic.partitionCount * 2, required: true }]}
      request={({ total }) => ({ name, partitionCount: Number(total) })}
      command={({ total }) => `topic add-partitions ${word(name)} --total ${total}`}
      submit="Add the partitions"
      onDone={reload}
    />
  );
}

/** The sum of a figure over shards, or undefined unless all of them have it. */
function total(shards, figure) {
  const values = shards.map((shard) => shard?.usage?.[figure]);
  return values.includes(undefined) ? undefined : values.reduce((a, b) => a + b, 0);
}

function PartitionState({ partition, leader }) {
  if (partition.idle) return <State>idle</State>;
  if (!leader) return <State level="bad">no leader</State>;
  // Only servers with a Kafka port count as replicas.
  if (!partition.replicas || !partition.inSync) return <State level="good">open</State>;
  return (
    <State level={partition.inSync < partition.replicas ? 'warn' : 'good'}>
      {partition.inSync} of {partition.replicas} in sync
    </State>
  );
}

export function PartitionTable({ stream, shards, onMore }) {
  const { name, may, topic } = stream;
  const byNumber = new Map(shards.map((shard) => [shard.number, shard]));
  return (
    <>
      <Table label="Offsets and size of each partition" head={['Partition', '-State', '>First offset', '>End offset', `->${STORED_RECORDS}`, '>Size', '->Write rate', '-Leader', '-Shards']}>
        {topic.partitions.map((partition) => {
          const chain = partition.shards.map((number) => byNumber.get(number));
          const leader = chain.at(-1)?.leader;
          return (
            <tr key={partition.number}>
              <td>{may.read ? <a href={partitionPath(name, partition.number)}>Partition {partition.number}</a> : partition.number}</td>
              <td class="extra">
                <PartitionState partition={partition} leader={leader} />
              </td>
              <td class="number">{partition.first ?? '–'}</td>
              <td class="number">{partition.end ?? '–'}</td>
              <td class="number extra">{known(total(chain, 'storedRecords'), count)}</td>
              <td class="number">{known(total(chain, 'storedBytes'), bytes)}</td>
              <td class="number extra">{known(total(chain, 'writtenBytes'), bytesPerSecond)}</td>
              <td class="soft extra">{leader}</td>
              <td class="soft extra">{partition.shards.join(', ')}</td>
            </tr>
          );
        })}
      </Table>
      {topic.partitions.length < topic.partitionCount && (
        <p class="more">
          {count(topic.partitions.length)} of {count(topic.partitionCount)} {onMore && <button onClick={onMore}>Show more</button>}
        </p>
      )}
    </>
  );
}

const POLICIES = [
  ['delete', 'Off'],
  ['compact', 'On: keep the latest record of each key forever'],
  ['compact,delete', 'On: keep the latest record of each key until it expires'],
];

const COMPACTION_ARGUMENTS = { delete: 'off', compact: 'on', 'compact,delete': 'on --expire' };

const valueOf = (topic, name) => topic.configs.find((config) => config.name === name).value;

const COMPACTION_WARNING = 'Compaction permanently deletes the older records of each key, including those that consumers have not read yet.';

const CLEANING_STATES = { CLEANING_UNCONFIRMED: 'waiting for confirmation', CLEANING_STALLED: 'stalled' };

/** Says how much of a tiered stream is in each place. */
export function TierNotice({ stream: { topic } }) {
  if (!topic?.tier) return null;
  return (
    <p class="notice">
      This stream has {bytes(topic.tier.localBytes)} on the servers’ disks and {bytes(topic.tier.tieredBytes)} in the tier.
    </p>
  );
}

/** Says why a compacted stream is not being cleaned. */
export function CleaningNotice({ stream: { name, may, topic }, reload }) {
  if (topic?.cleaning === 'CLEANING_STALLED') return <p class="notice bad">Compaction is stalled. {topic.cleaningProblem}</p>;
  if (topic?.cleaning !== 'CLEANING_UNCONFIRMED') return null;
  return (
    <div class="notice warn">
      This stream was set to compact before the upgrade, so it keeps every record until you start cleaning it.{' '}
      <Action
        may={may.configure}
        label="Start cleaning"
        kind="small"
        title={`Start cleaning ${name}`}
        text={COMPACTION_WARNING}
        destroys={name}
        run={CONFIGURE}
        request={() => ({ name, confirmCleaning: true })}
        command={() => `stream start-cleaning ${word(name)}`}
        submit="Start"
        onDone={reload}
      />
    </div>
  );
}

/** The setting for compaction, for every kind of stream. */
export function Compaction({ stream, reload }) {
  const { name, may, topic } = stream;
  const policy = !topic.compacted ? 'delete' : topic.expires ? 'compact,delete' : 'compact';
  const limit = meaning('retention.ms', valueOf(topic, 'retention.ms'));
  const expiry = topic.expires || limit === 'forever' ? '' : ` With any choice but "forever", all records older than ${limit} expire after a grace period.`;
  return (
    <>
      {CLEANING_STATES[topic.cleaning] ?? (topic.compacted ? `on, keeps the latest record of each key${topic.expires ? ' until it expires' : ''}` : 'off')}{' '}
      <Action
        may={may.configure}
        label={topic.compacted ? 'Change compaction' : 'Compact'}
        kind="small"
        title={`Change the compaction of ${name}`}
        text={COMPACTION_WARNING + expiry}
        destroys={name}
        run={CONFIGURE}
        fields={[{ name: 'policy', label: 'Compaction', value: topic.compacted ? policy : 'compact', options: POLICIES }]}
        request={(values) => ({ name, set: { 'cleanup.policy': values.policy } })}
        command={(values) => `stream compaction ${word(name)} ${COMPACTION_ARGUMENTS[values.policy]}`}
        submit="Change"
        onDone={reload}
      />
    </>
  );
}

/** Says what a number of milliseconds or bytes means, or returns undefined. */
function meaning(name, value) {
  if (value === UNLIMITED || (name === 'retention.bytes' && Number(value) < 0)) return name === 'retention.ms' ? 'forever' : 'no limit';
  if (name === 'retention.ms' && (Number(value) < 0 || Number(value) >= FOREVER * 1000)) return 'forever';
  if (!(Number(value) > 0)) return undefined;
  if (name.endsWith('.ms')) return duration(Number(value));
  return name.endsWith('.bytes') ? bytes(Number(value)) : undefined;
}

function Meaning({ of: { name, value } }) {
  const text = meaning(name, value);
  return text ? <span class="soft">({text})</span> : null;
}

/** The configs that decide which records are kept. */
const DELETING = ['cleanup.policy', 'retention.ms', 'retention.bytes'];
const CLEANING = ['min.compaction.lag.ms', 'delete.retention.ms'];
const ALWAYS_SHOWN = [...DELETING, 'max.message.bytes'];

function ChangeConfig({ stream, config, reload }) {
  const { name, may } = stream;
  const deletes = DELETING.includes(config.name) || (stream.topic.compacted && CLEANING.includes(config.name));
  const defaultValue = meaning(config.name, config.defaultValue) ?? (config.defaultValue || 'empty');
  return (
    <Action
      may={may.configure}
      label="Edit"
      kind="small"
      title={`Change ${config.name}`}
      text={`${config.description}${deletes ? ' A change can permanently delete existing records.' : ''}`}
      destroys={deletes || config.name === 'key.placement' ? name : undefined}
      run={CONFIGURE}
      fields={[
        { name: 'source', label: 'Source', value: 'topic', options: [['topic', 'Set for this topic'], ['default', `Default (${defaultValue})`]], when: () => config.isSet },
        { name: 'value', label: 'New value', value: config.value, when: ({ source }) => source === 'topic' },
      ]}
      request={({ source, value }) => (source === 'topic' ? { name, set: { [config.name]: value } } : { name, reset: [config.name] })}
      command={({ source, value }) => `topic configure ${word(name)} ${source === 'topic' ? `--config ${word(`${config.name}=${value}`)}` : `--reset ${config.name}`}`}
      submit="Save"
      onDone={reload}
    />
  );
}

const ConfigTable = ({ label, stream, configs, reload }) => (
  <Table label={label} head={['Config', 'Value', '-Source', '-Effect']}>
    {configs.map((config) => (
      <tr key={config.name}>
        <td class="mono">{config.name}</td>
        <td class="config">
          <span class="mono">{config.value || <i class="soft">empty</i>}</span> <Meaning of={config} />{' '}
          <ChangeConfig stream={stream} config={config} reload={reload} />
        </td>
        <td class="extra">{config.isSet ? 'topic' : <span class="soft">default</span>}</td>
        <td class="why extra">{config.description}</td>
      </tr>
    ))}
  </Table>
);

const PARTITIONINGS = {
  PARTITIONING_FIXED: 'fixed: Kafka clients read and write',
  PARTITIONING_ELASTIC: 'elastic: Kafka clients only read',
  PARTITIONING_UNSPECIFIED: 'undecided: the first write of a Kafka client makes it fixed',
};

const PLACEMENTS = {
  md5: 'md5: as in Kinesis',
  java: 'java: as Kafka’s Java producer places them',
  crc32: 'crc32: as librdkafka places them',
  fnv1a: 'fnv1a: as Sarama places them',
};

const PARTITIONING_CHOICES = [
  ['PARTITIONING_FIXED', 'Fixed: Kafka clients write, and shards cannot be split or merged'],
  ['PARTITIONING_ELASTIC', 'Elastic: shards can be split and merged, and Kafka producers fail'],
];

/** The address, partitioning and configs of a topic. Other streams have their partitions here too, as `children`. */
export function KafkaPanel({ stream, reload, children }) {
  const { name, may, topic } = stream;
  const isShown = (config) => isFixed(stream) && (config.isSet || ALWAYS_SHOWN.includes(config.name));
  const shown = topic.configs.filter(isShown);
  return (
    <Panel title="Kafka">
      <dl>
        <Bootstrap servers={topic.bootstrap} />
        {!Object.keys(topic.bootstrap).length && [
          <dt key="term">Bootstrap servers</dt>,
          <dd key="none">
            none, because no running server has <span class="mono">kafka.port</span> set
          </dd>,
        ]}
        <dt>Partitioning</dt>
        <dd>
          {PARTITIONINGS[topic.partitioning]}{' '}
          <Action
            may={may.partitioning}
            label="Change"
            kind="small"
            title="Change the partitioning"
            text="A stream never becomes undecided again, and it cannot become fixed while a merge has left a partition idle."
            destroys={name}
            run="TopicService/SetPartitioning"
            fields={[{ name: 'partitioning', label: 'Shards', value: topic.partitioning.replace('UNSPECIFIED', 'FIXED'), options: PARTITIONING_CHOICES }]}
            request={({ partitioning }) => ({ name, partitioning })}
            command={({ partitioning }) => `topic configure ${word(name)} ${partitioning === 'PARTITIONING_FIXED' ? '--fixed' : '--elastic'}`}
            submit="Change"
            onDone={reload}
          />
        </dd>
        <dt>Placement of keys</dt>
        <dd>
          {topic.ownPartitioners ? 'Kafka producers choose their own partitions' : (PLACEMENTS[topic.placement] ?? 'not stored until the upgrade is finalized')}
          {topic.strayKeys && !topic.ownPartitioners && <span class="soft">. Older records of a key may be in other partitions.</span>}
        </dd>
      </dl>
      {shown.length > 0 && <ConfigTable label="Topic configs" stream={stream} configs={shown} reload={reload} />}
      {children}
      <Folded title={shown.length ? 'Configs that have their defaults' : 'Topic configs'}>
        <ConfigTable label="Further topic configs" stream={stream} configs={topic.configs.filter((config) => !isShown(config))} reload={reload} />
      </Folded>
    </Panel>
  );
}
