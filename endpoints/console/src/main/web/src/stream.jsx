import { useEffect, useMemo, useState } from 'preact/hooks';
import { call, usePoll } from './api.js';
import { bytes, bytesPerSecond, count, durationArgument, FOREVER, percent, plural, rate, retention, shardId, time, word } from './format.js';
import { navigate, streamPath } from './router.jsx';
import { GroupRows, HottestKeys } from './overview.jsx';
import { asShard, ShardMap } from './shardmap.jsx';
import { MODES, modeArgument, More } from './streams.jsx';
import { Action, Delete, Empty, Folded, Page, Panel, Stale, State, Table, Use, Waiting } from './ui.jsx';
import { DeliveryTable } from './deliveries.jsx';
import { AddPartitions, CleaningNotice, Compaction, isFixed, KafkaPanel, PartitionTable, TierNotice } from './topic.jsx';
import { deletionText, Erasures, GraceNotice, HoldNotices } from './removals.jsx';
import { useInternal } from './internal.jsx';
import { Figure, Incomplete, known, STORED_RECORDS, TrafficCharts, UsageFigures } from './usage.jsx';

/** Splits in the middle, for which the shard's exact range is needed. */
async function splitRequest(stream, number) {
  const { shards } = await call('AdminService/DescribeStream', {
    streamName: stream,
    limit: 1,
    ...(number ? { exclusiveStartShardId: shardId(number - 1) } : {}),
  });
  const shard = shards.find(({ shardId: id }) => id === shardId(number));
  const middle = (BigInt(shard.startingHashKey) + BigInt(shard.endingHashKey)) / 2n + 1n;
  return { streamName: stream, shardId: shard.shardId, newStartingHashKey: String(middle) };
}

/** Until one is chosen, the selection follows the hottest shard, so opening a dialog chooses it. */
function SelectedShard({ stream, shard, shards, onChoose, reload }) {
  const { may } = stream;
  const next = shards.find((other) => other.isOpen && other.start === shard.end);
  const mayReshard = shard.isOpen && stream.mode !== 'ON_DEMAND' && !isFixed(stream);
  return (
    <div class="shard">
      <b>Shard {shard.number}</b>
      <span>{percent(shard.end - shard.start)} of the keys</span>
      {shard.isOpen ? (
        <>
          <Use value={shard.use} />
          <span>
            {bytesPerSecond(shard.bytes)}, {rate(shard.records)} records/s
          </span>
        </>
      ) : (
        <State>closed</State>
      )}
      {shard.leader && <span class="soft">led by {shard.leader}</span>}
      {shard.parents.length > 0 && <span class="soft">from {shard.parents.join(' and ')}</span>}
      <span class="actions">
        {may.read && <a href={streamPath(stream.name, `/records?shard=${shard.number}`)}>Records</a>}
        <Action
          may={mayReshard && may.split}
          onOpen={onChoose}
          label="Split"
          kind="small"
          title={`Split shard ${shard.number}`}
          text="Two shards replace it, each with half of its hash key range. Readers continue automatically. Kafka clients may see a new partition, which cannot be removed."
          destroys={stream.name}
          run="AdminService/SplitShard"
          request={() => splitRequest(stream.name, shard.number)}
          command={() => `stream split ${word(stream.name)} ${shard.number}`}
          submit="Split"
          onDone={reload}
        />
        <Action
          may={mayReshard && may.merge && next}
          keepsTarget
          onOpen={onChoose}
          label={`Merge with ${next?.number}`}
          kind="small"
          title={`Merge shards ${shard.number} and ${next?.number}`}
          text="One shard replaces both. This leaves a Kafka partition idle, and Kafka clients cannot write to a stream that has one."
          destroys={stream.name}
          run="AdminService/MergeShards"
          request={() => ({ streamName: stream.name, shardId: shardId(shard.number), adjacentShardId: shardId(next.number) })}
          command={() => `stream merge ${word(stream.name)} ${shard.number} ${next.number}`}
          submit="Merge"
          onDone={reload}
        />
      </span>
    </div>
  );
}

function StreamActions({ stream, reload }) {
  const { name, may } = stream;
  return (
    <>
      {may.read && (
        <a class="button primary" href={streamPath(name, '/records')}>
          Records
        </a>
      )}
      {isFixed(stream) && <AddPartitions stream={stream} reload={reload} />}
      {stream.mode !== 'ON_DEMAND' && !isFixed(stream) && (
        <Action
          may={may.scale}
          label="Scale"
          title={`Scale ${name}`}
          text={`It has ${plural(stream.shards, 'open shard')}. Shards are split and merged until their ranges are even. This can add Kafka partitions, which cannot be removed.`}
          destroys={name}
          run="AdminService/UpdateShardCount"
          fields={[{ name: 'target', label: 'Open shards', type: 'number', min: 1, value: stream.shards }]}
          request={({ target }) => ({ streamName: name, targetShardCount: Number(target) })}
          command={({ target }) => `stream scale ${word(name)} ${target}`}
          submit="Scale"
          onDone={reload}
        />
      )}
      <Delete
        what="stream"
        name={name}
        may={may.remove}
        keepsTarget
        text={deletionText(stream)}
        run="AdminService/DeleteStream"
        request={() => ({ streamName: name, streamUid: stream.uid, enforceConsumerDeletion: true })}
        command={() => `stream delete ${word(name)}${stream.consumers?.length ? ' --with-consumers' : ''} --yes`}
        onDone={() => navigate('/streams')}
      />
    </>
  );
}

function MirrorNotice({ mirror }) {
  if (!mirror) return null;
  return (
    <p class={mirror.problem ? 'notice bad' : 'notice'}>
      {mirror.problem ? `Mirror ${mirror.name} is stalled. ${mirror.problem}` : `This is a read-only copy that belongs to mirror ${mirror.name}.`}{' '}
      {mirror.lagSeconds < 0 ? 'Its lag is not known.' : `It is ${plural(mirror.lagSeconds, 'second')} behind its source.`}
    </p>
  );
}

const DEFAULT_KEY = 'alias/aws/kinesis';

/** "Forever", and the periods of topics, are topic configs, to which the limits of the Kinesis API do not apply. */
function Retention({ stream, reload }) {
  const { name, may, topic } = stream;
  const isForever = stream.retentionSeconds >= FOREVER;
  if (topic && !topic.expires) return 'forever, because the cleanup policy does not include delete';
  const asConfig = ({ keep }) => keep === 'forever' || (isFixed(stream) && may.configure);
  const millis = ({ keep, hours }) => (keep === 'forever' ? -1 : hours * 3_600_000);
  return (
    <>
      {retention(stream.retentionSeconds)}{' '}
      <Action
        may={may.retention}
        label="Change"
        kind="small"
        title="Change the retention period"
        text="A shorter period deletes older records after a grace period, by default five minutes."
        destroys={(values) => (values.keep === 'period' && values.hours * 3600 < stream.retentionSeconds ? name : undefined)}
        run={(values) => (asConfig(values) ? 'TopicService/ConfigureTopic' : 'AdminService/UpdateRetention')}
        fields={[
          { name: 'keep', label: 'Keep records', value: isForever ? 'forever' : 'period', options: [['period', 'For a period'], ['forever', 'Forever']], when: () => topic },
          { name: 'hours', label: 'Hours', type: 'number', min: 1, required: true, value: isForever ? 168 : Math.ceil(stream.retentionSeconds / 3600), when: ({ keep }) => keep === 'period' },
        ]}
        request={(values) => (asConfig(values) ? { name, set: { 'retention.ms': String(millis(values)) } } : { streamName: name, retentionSeconds: values.hours * 3600 })}
        command={(values) =>
          asConfig(values) ? `topic configure ${word(name)} --config retention.ms=${millis(values)}` : `stream retention ${word(name)} ${durationArgument(values.hours)}`
        }
        submit="Change"
        onDone={reload}
      />
    </>
  );
}

function Settings({ stream, reload }) {
  const { name, may } = stream;
  return (
    <Panel title="Settings">
      <dl>
        <dt>Retention period</dt>
        <dd>
          <Retention stream={stream} reload={reload} />
        </dd>
        {stream.topic && (
          <>
            <dt>Compaction</dt>
            <dd>
              <Compaction stream={stream} reload={reload} />
            </dd>
          </>
        )}
        <dt>Encryption at rest</dt>
        <dd>
          {stream.encryptionKey ? `with the key ${stream.encryptionKey}` : 'off'}{' '}
          {stream.encryptionKey ? (
            <Action
              may={may.stopEncrypting}
              label="Stop encrypting"
              kind="small"
              title="Stop encrypting"
              text="New records will be stored in plain text. Earlier records stay encrypted and readable."
              run="AdminService/UpdateStreamSettings"
              request={() => ({ streamName: name, encryptionKeyId: '' })}
              command={() => `stream encrypt ${word(name)} --stop`}
              submit="Stop"
              onDone={reload}
            />
          ) : (
            <Action
              may={may.encrypt}
              label="Encrypt"
              kind="small"
              title="Encrypt new records"
              text="Records that are already stored stay as they are. If you lose the master key, the records are lost."
              run="AdminService/UpdateStreamSettings"
              fields={[{ name: 'key', label: 'Master key', value: DEFAULT_KEY }]}
              request={({ key }) => ({ streamName: name, encryptionKeyId: key || DEFAULT_KEY })}
              command={({ key }) => `stream encrypt ${word(name)}${key && key !== DEFAULT_KEY ? ` --key ${word(key)}` : ''}`}
              submit="Encrypt"
              onDone={reload}
            />
          )}
        </dd>
        <dt>Mode</dt>
        <dd>
          {stream.mode === 'ON_DEMAND' ? 'on demand' : 'provisioned'}{' '}
          <Action
            may={may.mode && !isFixed(stream)}
            label="Change"
            kind="small"
            title="Change the mode"
            run="AdminService/UpdateStreamMode"
            fields={[{ name: 'mode', label: 'Mode', value: stream.mode, options: MODES }]}
            request={({ mode }) => ({ streamName: name, mode })}
            command={({ mode }) => `stream mode ${word(name)} ${modeArgument(mode)}`}
            submit="Change"
            onDone={reload}
          />
        </dd>
        <dt>Maximum record size</dt>
        <dd>{count(stream.maxRecordKib)} KiB</dd>
        <dt>Created</dt>
        <dd>{time(stream.createdMillis)}</dd>
        {stream.tags && (
          <>
            <dt>Tags</dt>
            <dd>
              {stream.tags.map((tag) => (
                <span class="tag" key={tag.key}>
                  {tag.key}={tag.value}
                  <Action
                    may={may.untag}
                    label="×"
                    kind="small bare"
                    title={`Remove the tag ${tag.key}`}
                    run="AdminService/UntagStream"
                    request={() => ({ streamName: name, keys: [tag.key] })}
                    command={() => `stream tag remove ${word(name)} ${word(tag.key)}`}
                    submit="Remove"
                    onDone={reload}
                  />
                </span>
              ))}
              <Action
                may={may.tag}
                label="Add"
                kind="small"
                title="Add a tag"
                run="AdminService/TagStream"
                fields={[
                  { name: 'key', label: 'Key', required: true },
                  { name: 'value', label: 'Value' },
                ]}
                request={({ key, value }) => ({ streamName: name, tags: { [key]: value } })}
                command={({ key, value }) => `stream tag add ${word(name)} ${word(`${key || 'KEY'}=${value}`)}`}
                submit="Add"
                onDone={reload}
              />
            </dd>
          </>
        )}
        {stream.consumers?.length > 0 && (
          <>
            <dt>Registered consumers</dt>
            <dd>{stream.consumers.join(', ')}</dd>
          </>
        )}
        {stream.policy && (
          <>
            <dt>Policy</dt>
            <dd>
              <pre>{stream.policy}</pre>
            </dd>
          </>
        )}
      </dl>
      <Erasures stream={stream} />
    </Panel>
  );
}

const SHARD_ROWS = 8;
const PARTITION_ROWS = 12;

function ShardTable({ shards }) {
  const [limit, setLimit] = useState(SHARD_ROWS);
  const ordered = [...shards].sort((a, b) => b.isOpen - a.isOpen || a.number - b.number);
  return (
    <>
      <Table label="Size and traffic of each shard" head={['Shard', '-State', `>${STORED_RECORDS}`, '>Size', '->Write rate', '>Read rate', '-Leader']}>
        {ordered.slice(0, limit).map(({ number, isOpen, usage, leader }) => (
          <tr key={number}>
            <td>{number}</td>
            <td class="extra">{isOpen ? <State level="good">open</State> : <State>closed</State>}</td>
            <td class="number">{known(usage?.storedRecords, count)}</td>
            <td class="number">{known(usage?.storedBytes, bytes)}</td>
            <td class="number extra">{known(usage?.writtenBytes, bytesPerSecond)}</td>
            <td class="number">{known(usage?.readBytes, bytesPerSecond)}</td>
            <td class="soft extra">{leader}</td>
          </tr>
        ))}
      </Table>
      <More shown={limit} matching={shards.length} onMore={() => setLimit(limit + 200)} />
    </>
  );
}

export function Stream({ name }) {
  const [isChanging, setChanging] = useState(false);
  const [internal] = useInternal();
  const [most, setMost] = useState(PARTITION_ROWS);
  const { data: stream, error, reload } = usePoll('stream', { name, internal, most }, isChanging ? 1 : 5);
  useEffect(() => setChanging(stream !== undefined && stream.status !== 'ACTIVE'), [stream]);
  const [chosen, setChosen] = useState();
  const shards = useMemo(() => (stream?.map ?? []).map(asShard), [stream]);
  const trail = [['Streams', '/streams']];
  if (!stream)
    return (
      <Page title={name} trail={trail}>
        <Waiting error={error} />
        {error?.code === 'RESOURCE_NOT_FOUND' && (
          <p class="notice">
            It may be among the <a href="/deleted-streams">deleted streams</a>.
          </p>
        )}
      </Page>
    );
  const open = shards.filter((shard) => shard.isOpen);
  const hottest = open.reduce((a, b) => (b.use > a.use ? b : a), open[0]);
  const selected = shards.find((shard) => shard.number === chosen) ?? hottest;
  const shardDetails = (
    <>
      <ShardMap shards={shards} selected={selected?.number} onSelect={setChosen} />
      {selected && <SelectedShard key={selected.number} stream={stream} shard={selected} shards={shards} onChoose={() => setChosen(selected.number)} reload={reload} />}
      <ShardTable shards={shards} />
      {stream.allShards > shards.length && <p class="soft">This page shows the latest {count(shards.length)} of {count(stream.allShards)} shards.</p>}
    </>
  );
  // The server has a limit of its own.
  const mayListMore = stream.topic?.partitions.length >= most;
  const partitions = stream.topic && <PartitionTable stream={stream} shards={shards} onMore={mayListMore ? () => setMost(most + 200) : undefined} />;
  return (
    <Page title={name} trail={trail} actions={<StreamActions stream={stream} reload={reload} />}>
      <Stale error={error} />
      {stream.status !== 'ACTIVE' && <p class="notice">The stream is {stream.status.toLowerCase()}.</p>}
      <GraceNotice stream={stream} reload={reload} />
      <HoldNotices stream={stream} reload={reload} />
      <CleaningNotice stream={stream} reload={reload} />
      <TierNotice stream={stream} />
      <MirrorNotice mirror={stream.mirror} />
      <Incomplete servers={stream.silentServers} />
      {stream.usage && (
        <>
          <div class="figures">
            <UsageFigures usage={stream.usage} refused={stream.refused} />
            <Figure value={retention(stream.retentionSeconds)} label="retention" note={stream.encryptionKey ? 'encrypted at rest' : 'not encrypted'} />
          </div>
          <TrafficCharts points={stream.rates} />
        </>
      )}
      {isFixed(stream) ? (
        <Panel title={plural(stream.topic.partitionCount, 'partition')}>
          {partitions}
          <Folded title="Shards">{shardDetails}</Folded>
        </Panel>
      ) : (
        <Panel
          title={plural(stream.shards, 'open shard')}
          aside={
            <>
              <span aria-hidden="true">Shard</span>{' '}
              <select aria-label="Shard" value={selected?.number} onInput={(event) => setChosen(Number(event.target.value))}>
                {shards.map((shard) => (
                  <option key={shard.number} value={shard.number}>
                    {shard.number}
                    {shard.isOpen ? '' : ' (closed)'}
                  </option>
                ))}
              </select>
            </>
          }
        >
          {shardDetails}
        </Panel>
      )}
      <div class="columns">
        {stream.hottest && (
          <Panel title="Hottest keys">
            <HottestKeys shards={stream.hottest} stream={name} />
          </Panel>
        )}
        <Panel title="Consumer groups">
          {stream.groups.length ? (
            <Table label="Consumer groups that read this stream" head={['Name', 'State', '->Unread records', '>Lag']}>
              <GroupRows groups={stream.groups} />
            </Table>
          ) : !stream.mayListGroups ? (
            <Empty>You are not allowed to list consumer groups.</Empty>
          ) : (
            <Empty>No consumer group{internal && stream.deliveries.length ? ' other than internal ones' : ''} reads this stream.</Empty>
          )}
        </Panel>
      </div>
      <Settings stream={stream} reload={reload} />
      {stream.topic && (
        <KafkaPanel stream={stream} reload={reload}>
          {!isFixed(stream) && <Folded title="Partitions and offsets">{partitions}</Folded>}
        </KafkaPanel>
      )}
      {stream.deliveries.length > 0 && (
        <Panel title="Deliveries">
          <DeliveryTable deliveries={stream.deliveries} reload={reload} />
        </Panel>
      )}
    </Page>
  );
}
