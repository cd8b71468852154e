import { useState } from 'preact/hooks';
import { usePoll } from './api.js';
import { bytes, count, duration, rate, sentence, time, word } from './format.js';
import { navigate, streamPath } from './router.jsx';
import { GroupRows, GroupState, Lag } from './overview.jsx';
import { More, Search } from './streams.jsx';
import { Action, Delete, Empty, Page, Panel, Stale, State, Table, Waiting } from './ui.jsx';
import { partitionPath } from './topic.jsx';
import { LastReset, Reset, useLastReset } from './reset.jsx';
import { InternalSwitch, useInternal } from './internal.jsx';

export function Groups() {
  const [text, setText] = useState('');
  const [most, setMost] = useState(100);
  const [internal, setHidden] = useInternal();
  const { data, error } = usePoll('groups', { q: text, most, internal });
  return (
    <Page title="Consumer groups">
      <div class="tools">
        <Search label="Find a consumer group or stream" onChange={setText} />
        <InternalSwitch internal={internal} onChange={setHidden} hidden={data?.hidden} />
      </div>
      <Stale error={data && error} />
      {!data ? (
        <Waiting error={error} />
      ) : data.groups.length ? (
        <>
          <Table label="Consumer groups" head={['Name', '-Streams', 'State', '->Unread records', '>Lag']}>
            <GroupRows groups={data.groups} withStreams />
          </Table>
          <More shown={data.groups.length} matching={data.matching} onMore={() => setMost(most + 200)} />
        </>
      ) : (
        <Empty>
          {data.hidden
            ? 'The only matching consumer groups are internal.'
            : data.all
              ? 'No consumer group matches.'
              : data.mayListGroups
                ? 'There are no consumer groups yet. One is created when its first worker starts.'
                : 'You are not allowed to list consumer groups.'}
        </Empty>
      )}
    </Page>
  );
}

const START_NAMES = { TRIM_HORIZON: 'the oldest record', LATEST: 'the records written after its first worker started' };

const LEASES = {
  LEASE_HELD: ['good', 'reading'],
  LEASE_REVOKED: ['', 'moving'],
  LEASE_HOLDER_SILENT: ['bad', 'worker silent'],
  LEASE_ASSIGNING: ['', 'moving'],
  LEASE_WAITS_FOR_PARENTS: ['', 'waiting for parents'],
  LEASE_NO_WORKER: ['bad', 'no worker'],
  LEASE_STREAM_MISSING: ['bad', 'no such stream'],
};

/** Whether the group catches up. Who is a few seconds behind keeps up: workers store how far they are now and then. */
function pace({ state, problems, lag: { millis, records, recordsPerSecond, drainMillis } }) {
  if (problems?.length) return 'not fully known';
  if (state === 'GROUP_STOPPED' && !recordsPerSecond) return records ? 'no worker is running' : 'caught up';
  if (millis < 10_000 && (millis || !records)) return 'keeping up';
  return drainMillis >= 0 ? `will catch up in ${duration(drainMillis)}` : 'not catching up, or not measured yet';
}

function Shards({ group }) {
  const several = group.streams.length > 1;
  return (
    <Panel title="Shards" aside={group.allShards > group.shards.length && `the ${count(group.shards.length)} furthest behind of ${count(group.allShards)}`}>
      {group.shards.length ? (
        <Table label="Lag of each shard" head={[...(several ? ['Stream'] : []), 'Shard', 'State', '->Unread records', '>Lag', '-Worker', 'Details']} cards>
          {group.shards.map((shard) => {
            const { failure } = shard;
            const [level, state] = failure ? ['bad', failure.retrying ? 'retrying' : 'stopped'] : (LEASES[shard.state] ?? ['', '']);
            return (
              <tr key={`${shard.stream} ${shard.shard}`}>
                {several && (
                  <td>
                    <a href={streamPath(shard.stream)}>{shard.stream}</a>
                  </td>
                )}
                <td>{shard.shard && Number(shard.shard.replace('shardId-', ''))}</td>
                <td>{state && <State level={level}>{state}</State>}</td>
                <td class="number extra">{shard.records === undefined ? '–' : count(shard.records)}</td>
                <td class="number">{shard.millis === undefined ? '–' : <Lag of={shard} />}</td>
                <td class="mono extra">{shard.worker}</td>
                <td class="why">
                  {shard.why?.replace(/, at sequence number \d+/, '').replace(/(record| from) \d{20,}/, (_, noun) => (noun === 'record' ? 'a record' : ''))}{' '}
                  {failure?.sequenceNumber && <a href={streamPath(shard.stream, `/records?${new URLSearchParams({ start: 'sequence', sequence: failure.sequenceNumber })}`)}>Show the record</a>}
                </td>
              </tr>
            );
          })}
        </Table>
      ) : (
        <Empty>No shards.</Empty>
      )}
    </Panel>
  );
}

/** The call succeeds even if the group rejects the commit. */
function checkCommit({ error, results = [] }) {
  const rejection = error?.message ?? results.filter((result) => result !== 'NONE').map((code) => `The offset was rejected with ${code}.`)[0];
  if (rejection) throw new Error(rejection);
}

const SetOffset = ({ group, partition, reload }) => (
  <Action
    may={group.may.commit && group.state === 'GROUP_STOPPED'}
    label="Set"
    kind="small"
    title={`Set the offset in partition ${partition.number} of ${partition.stream}`}
    text="The group continues with the record at this offset. It skips the records before it."
    destroys={group.name}
    run="KafkaGroupService/CommitOffsets"
    fields={[{ name: 'offset', label: 'Next offset', type: 'number', min: 0, max: partition.end, value: partition.offset, required: true }]}
    request={({ offset }) => ({
      groupName: group.name,
      generation: -1,
      offsets: [{ topicName: partition.stream, partition: partition.number, offset, leaderEpoch: -1 }],
    })}
    command={({ offset }) => `group set-offset ${word(group.name)} --topic ${word(partition.stream)} --partition ${partition.number} --offset ${offset || 'N'}`}
    submit="Set the offset"
    onDone={(answer) => {
      checkCommit(answer);
      reload();
    }}
  />
);

function ReadStreams({ group }) {
  const [most, setMost] = useState(20);
  return (
    <Panel title="Streams">
      <dl>
        {group.reads.slice(0, most).map(({ stream, from, millis }) => [
          <dt key={stream}>
            <a href={streamPath(stream)}>{stream}</a>
          </dt>,
          <dd key={`${stream} from`}>{group.kafkaProtocol ? 'from its committed offsets' : `from ${START_NAMES[from] ?? time(millis)}`}</dd>,
        ])}
      </dl>
      <More shown={most} matching={group.reads.length} onMore={() => setMost(most + 100)} />
    </Panel>
  );
}

const SHARE_COUNTS = { locked: '->Locked', rejected: '->Rejected', exhausted: '>Exhausted', expired: '->Expired' };

function Partitions({ group, reload }) {
  const isShare = group.kafkaProtocol === 'share';
  const { partitions, allPartitions } = group;
  const pending = partitions.reduce((sum, { pendingDeadLetters = 0 }) => sum + pendingDeadLetters, 0);
  return (
    <Panel title="Partitions" aside={allPartitions > partitions.length && `the ${count(partitions.length)} furthest behind of ${count(allPartitions)}`}>
      {group.rebalance && <p class="soft">{group.rebalance}</p>}
      {partitions
        .filter(({ orderNote }) => orderNote)
        .slice(0, 10)
        .map(({ stream, number, orderNote }) => (
          <p key={`${stream} ${number}`} class="notice warn">
            Partition {number} of {stream} {orderNote}.
          </p>
        ))}
      {pending > 0 && <p class="notice warn">Dead letters that are not written yet: {count(pending)}.</p>}
      {partitions.length ? (
        <Table label="Offset and lag of each partition" head={['Topic', '>Partition', isShare ? '>Start offset' : '>Committed offset', '->End offset', '>Unread records', '>Lag', ...(isShare ? Object.values(SHARE_COUNTS) : ['-Worker'])]} cards>
          {partitions.map((partition) => (
            <tr key={`${partition.stream} ${partition.number}`}>
              <td>
                <a href={streamPath(partition.stream)}>{partition.stream}</a>
              </td>
              <td class="number">{partition.number}</td>
              <td class="number">
                {partition.offset ?? <State level={partition.records > 0 ? 'warn' : ''}>none</State>} <SetOffset group={group} partition={partition} reload={reload} />
              </td>
              <td class="number extra">{partition.end ?? '–'}</td>
              <td class="number">
                {partition.records > 0 ? <a href={partitionPath(partition.stream, partition.number, partition.offset ?? 0)}>{count(partition.records)}</a> : (partition.records ?? '–')}
              </td>
              <td class="number">{partition.millis === undefined ? '–' : <Lag of={partition} />}</td>
              {isShare ? (
                Object.entries(SHARE_COUNTS).map(([field, head]) => (
                  <td key={field} class={head.startsWith('-') ? 'number extra' : 'number'}>
                    {partition[field] === undefined ? '–' : count(partition[field])}
                  </td>
                ))
              ) : (
                <td class="mono extra">{partition.worker}</td>
              )}
            </tr>
          ))}
        </Table>
      ) : (
        <Empty>The group has no subscriptions and no offsets.</Empty>
      )}
      {partitions.some(({ offset }) => offset === undefined) && <p class="soft">In a partition without a committed offset, all records count as unread.</p>}
    </Panel>
  );
}

export function Group({ name }) {
  const { data: group, error, reload } = usePoll('group', { name });
  const [last, setLast] = useLastReset(group);
  const trail = [['Consumer groups', '/groups']];
  if (!group)
    return (
      <Page title={name} trail={trail}>
        <Waiting error={error} />
      </Page>
    );
  const { lag, may } = group;
  const showReset = (reset) => {
    setLast(reset);
    reload();
  };
  const isStopped = group.state === 'GROUP_STOPPED';
  const actions = isStopped ? (
    <>
      <Reset group={group} onDone={showReset} />
      <Delete
        what="consumer group"
        name={name}
        may={may.remove}
        text="This discards its checkpoints."
        run="GroupService/DeleteGroup"
        request={() => ({ groupName: name })}
        command={() => `group delete ${word(name)}`}
        onDone={() => navigate('/groups')}
      />
    </>
  ) : (
    (may.reset || may.remove) && <small class="soft">Stop its workers to reset it.</small>
  );
  return (
    <Page title={name} trail={trail} actions={actions}>
      <Stale error={error} />
      <div class="figures">
        <div class="figure">
          <b>
            <GroupState group={group} />
          </b>
          {group.kafkaProtocol && <span>{group.kafkaProtocol === 'share' ? 'Kafka share group' : `Kafka consumer group, ${group.kafkaProtocol} protocol`}</span>}
          <small>created {time(group.createdMillis)}</small>
        </div>
        {lag && (
          <>
            <div class="figure">
              <b>{lag.drainMillis === 0 && !lag.records ? '0' : <Lag of={lag} />}</b>
              <span>lag</span>
              <small>{pace(group)}</small>
            </div>
            <div class="figure">
              <b>{count(lag.records)}</b>
              <span>{lag.records === 1 ? 'record' : 'records'} to read</span>
              <small>about {bytes(lag.bytes)}</small>
            </div>
            <div class="figure">
              <b>{isStopped && !lag.recordsPerSecond ? '–' : rate(lag.recordsPerSecond)}</b>
              <span>records/s read</span>
              <small>{rate(lag.incomingPerSecond)} records/s written</small>
            </div>
          </>
        )}
      </div>
      {group.problems?.map((problem) => (
        <p class="notice warn" key={problem}>
          {sentence(problem[0].toUpperCase() + problem.slice(1))}
        </p>
      ))}
      {last && <LastReset group={group} reset={last} onDone={showReset} />}
      {group.kafkaProtocol ? <Partitions group={group} reload={reload} /> : <Shards group={group} />}
      <Panel title="Workers">
        {group.workersList.length ? (
          <Table label="Workers" head={['Worker', '-Host', '>Shards', 'Last heartbeat']} cards>
            {group.workersList.map((worker) => (
              <tr key={worker.id}>
                <td class="mono">{worker.id}</td>
                <td class="extra">{worker.host}</td>
                <td class="number">{count(worker.leases)}</td>
                <td>
                  {worker.connected ? `${duration(worker.heardMillis)} ago` : <State level="bad">silent for {duration(worker.heardMillis)}</State>}
                </td>
              </tr>
            ))}
          </Table>
        ) : (
          <Empty>No workers are running.</Empty>
        )}
      </Panel>
      <ReadStreams group={group} />
    </Page>
  );
}
