import { usePoll } from './api.js';
import { bytes, count, duration, percent, plural, short, time } from './format.js';
import { groupPath, streamPath } from './router.jsx';
import { Command, Empty, Page, Panel, Stale, State, Table, Use, Waiting } from './ui.jsx';
import { InternalTag, useInternal } from './internal.jsx';
import { listed, NotAllowed } from './partial.jsx';
import { Bootstrap } from './topic.jsx';
import { Figure, Incomplete, TrafficCharts, UsageFigures } from './usage.jsx';

const NODE_STATES = { up: 'good', draining: 'warn', stopped: 'warn', silent: 'bad' };

/** Servers write numbers without the marks that people read them by. */
const inWords = (text) => text.replace(/\d{4,}(?= records)/, (number) => count(Number(number)));

function Attention({ findings, count: all }) {
  if (!all) return null;
  return (
    <Panel title="Needs attention" aside={all > findings.length && `${count(findings.length)} of ${count(all)}`}>
      <ul class="findings">
        {findings.map(({ text, page, command }) => (
          <li key={text}>
            <span>{page ? <a href={page}>{inWords(text)}</a> : text}</span>
            {command && <Command>{command}</Command>}
          </li>
        ))}
      </ul>
    </Panel>
  );
}

/** The keys that use most of what their shards take. */
export function HottestKeys({ shards, stream }) {
  const rows = shards.flatMap((shard) =>
    shard.keys.length
      ? shard.keys.slice(0, 3).map((key) => ({ ...shard, ...key, of: shard.stream ?? stream, use: shard.use * key.share }))
      : [{ ...shard, of: shard.stream ?? stream }],
  );
  rows.sort((a, b) => b.use - a.use);
  if (!rows.length) return <Empty>No records are being written.</Empty>;
  return (
    <Table label="Hottest keys" head={stream ? ['Key', 'Shard', '-Share of shard traffic', 'Shard capacity used'] : ['Key', 'Stream', 'Shard', 'Shard capacity used']}>
      {rows.slice(0, 8).map((row) => (
        <tr key={`${row.of} ${row.shard} ${row.key}`}>
          <td class="key">
            {row.key === undefined ? (
              <span class="soft">many keys</span>
            ) : (
              <a href={streamPath(row.of, `/records?key=${encodeURIComponent(row.key)}`)}>{row.key}</a>
            )}
          </td>
          {!stream && (
            <td>
              <a href={streamPath(row.of)}>{row.of}</a>
            </td>
          )}
          <td>{row.shard}</td>
          {stream && <td class="extra">{row.share !== undefined && percent(row.share)}</td>}
          <td>
            <Use value={row.use} />
          </td>
        </tr>
      ))}
    </Table>
  );
}

const MAX_NAMES = 5;

const someOf = (names) => names.slice(0, MAX_NAMES).join(', ') + (names.length > MAX_NAMES ? ` and ${count(names.length - MAX_NAMES)} more` : '');

export function GroupRows({ groups, withStreams }) {
  return groups.map((group) => (
    <tr key={group.name}>
      <td>
        <a href={groupPath(group.name)}>{group.name}</a> <InternalTag of={group} />
      </td>
      {withStreams && <td class="soft extra">{someOf(group.streams)}</td>}
      <td>
        <GroupState group={group} />
      </td>
      <td class="number extra">{group.lag ? short(group.lag.records) : '–'}</td>
      <td class="number">{group.lag ? <Lag of={group.lag} /> : '–'}</td>
    </tr>
  ));
}

export function GroupState({ group }) {
  if (group.state === 'GROUP_STOPPED') return <State level="warn">stopped</State>;
  if (group.failing) return <State level="bad">{plural(group.failing, 'shard')} failing</State>;
  if (group.unheld) return <State level="bad">{plural(group.unheld, 'shard')} unread</State>;
  return group.state === 'GROUP_STABLE' ? (
    <State level="good">{plural(group.workers, 'worker')}</State>
  ) : (
    <State>rebalancing</State>
  );
}

/** The lag of a group, a shard or a partition. A group without records or a time to drain lacks a stream, or a shard did not respond. */
export const Lag = ({ of: { millis, records, drainMillis } }) =>
  !millis && (records > 0 || drainMillis < 0) ? <span class="soft">unknown</span> : <Behind millis={millis} />;

export function Behind({ millis }) {
  if (!millis) return <span class="soft">caught up</span>;
  return <span class={millis > 300_000 ? 'bad' : millis > 60_000 ? 'warn' : ''}>{duration(millis)}</span>;
}

/** For who has just started a cluster. */
const Begin = () => (
  <Panel title="Get started" aside={<a href="/streams">Or create a stream in the browser</a>}>
    <ol class="steps">
      <li>
        Create a stream: <Command>stream create orders --shards 4</Command>
      </li>
      <li>
        Write a record: <Command>{`put orders '{"id": 7}' --key customer-7`}</Command>
      </li>
      <li>
        Follow new records: <Command>tail -f orders</Command>
      </li>
    </ol>
  </Panel>
);

function LastBackup({ cluster: { lastBackup: last } }) {
  return last ? `${time(last.startedMillis)}, ${bytes(last.bytes)}, ${last.place}` : 'never';
}

const PARTS = { servers: 'the state of the servers', streams: 'streams', groups: 'consumer groups', deliveries: 'deliveries', functions: 'functions' };

/** A page without findings must not look like a healthy cluster to a viewer who cannot see them. */
function Unseen({ data: { may, unmeasured, uncounted, isOld } }) {
  const parts = [...Object.keys(PARTS).filter((part) => !may[part]).map((part) => PARTS[part]), ...(unmeasured ? [`the traffic of ${plural(unmeasured, 'stream')}`] : [])];
  return (
    <>
      {parts.length > 0 && <NotAllowed to={`see ${listed(parts)}`}>This page leaves out their figures and problems.</NotAllowed>}
      {uncounted > 0 && (
        <p class="notice soft">
          The number of failed records is {isOld ? 'not yet known' : 'unknown'} for <a href="/deliveries">{plural(uncounted, 'delivery', 'deliveries')}</a>.
        </p>
      )}
    </>
  );
}

export function Overview() {
  const [internal] = useInternal();
  const { data, error } = usePoll('overview', { internal });
  if (!data) return <Page title="Overview"><Waiting error={error} /></Page>;
  const nodes = data.cluster?.nodes;
  const { may } = data;
  const hasTraffic = may.streams && (data.measured > 0 || !data.unmeasured);
  const up = nodes?.filter((node) => node.state === 'up').length;
  return (
    <Page title="Overview">
      <Stale error={error} />
      <Incomplete servers={data.silentServers} />
      <Unseen data={data} />
      <div class="figures" style={may.streams || nodes ? undefined : { display: 'none' }}>
        {hasTraffic && <UsageFigures usage={data.usage} refused={data.refused} />}
        {may.streams && <Figure value={count(data.streams)} label={data.streams === 1 ? 'stream' : 'streams'} note={`${plural(data.shards, 'open shard')}`} />}
        {nodes && (
          <Figure
            value={`${count(up)} of ${count(nodes.length)}`}
            label="servers up"
            level={up < nodes.length ? 'bad' : ''}
            note={data.cluster.leaderless ? `${plural(data.cluster.leaderless, 'replica group')} without a leader` : 'every replica group has a leader'}
          />
        )}
      </div>
      <Attention findings={data.attention} count={data.findings} />
      {may.streams && data.streams === 0 && <Begin />}
      {hasTraffic && <TrafficCharts points={data.rates} />}
      <div class="columns">
        <Panel title="Hottest keys">
          {hasTraffic ? <HottestKeys shards={data.hottest} /> : <Empty>You are not allowed to see the traffic.</Empty>}
        </Panel>
        <Panel title="Consumer lag" aside={<a href="/groups">All consumer groups</a>}>
          {data.behind.length ? (
            <Table label="Consumer groups with the most lag" head={['Consumer group', 'State', '->Unread records', '>Lag']}>
              <GroupRows groups={data.behind} />
            </Table>
          ) : (
            <Empty>{may.groups ? 'There are no consumer groups yet.' : 'You are not allowed to see consumer groups.'}</Empty>
          )}
        </Panel>
      </div>
      {Object.keys(data.bootstrap).length > 0 && (
        <Panel title="Kafka">
          <dl>
            <Bootstrap servers={data.bootstrap} />
          </dl>
        </Panel>
      )}
      {data.cluster && (
        <Panel title="Backups">
          <dl>
            <dt>Last successful backup</dt>
            <dd>
              <LastBackup cluster={data.cluster} />
            </dd>
          </dl>
        </Panel>
      )}
      {nodes && (
        <Panel title="Servers" aside={<a href="/balance">Balance</a>}>
          <Table label="Servers" head={['Zone', 'Server', 'State', '->Replica groups led', '->Replicas', '->Disk used', '>Disk free', '-Version']}>
            {nodes.map((node) => (
              <tr key={node.id}>
                <td>{node.zone}</td>
                <td>
                  {node.id} <span class="soft extra">{node.endpoint}</span>
                </td>
                <td>
                  <State level={NODE_STATES[node.state]}>
                    {node.state === 'silent' ? `silent for ${duration(node.heardMillis)}` : node.state}
                  </State>
                </td>
                <td class="number extra">{count(node.leaders)}</td>
                <td class="number extra">{count(node.replicas)}</td>
                <td class="number extra">{bytes(node.used)}</td>
                <td class="number">{bytes(node.free)}</td>
                <td class="soft extra">{node.version}</td>
              </tr>
            ))}
          </Table>
        </Panel>
      )}
    </Page>
  );
}
