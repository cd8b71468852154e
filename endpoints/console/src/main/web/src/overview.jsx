import { usePoll } from './api.js';
import { bytes, bytesPerSecond, count, duration, percent, plural, rate, short } from './format.js';
import { groupPath, streamPath } from './router.jsx';
import { Command, Empty, Page, Panel, RateChart, Stale, State, Table, Use, Waiting } from './ui.jsx';

const NODE_STATES = { up: 'good', draining: 'warn', stopped: 'warn', silent: 'bad' };

function Figure({ value, label, note, level }) {
  return (
    <div class={`figure ${level ?? ''}`}>
      <b>{value}</b>
      <span>{label}</span>
      {note && <small>{note}</small>}
    </div>
  );
}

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
  if (!rows.length) return <Empty>No records come in.</Empty>;
  return (
    <Table label="Hottest keys" head={stream ? ['Key', 'Shard', '-Of its traffic', 'Of its capacity'] : ['Key', 'Stream', 'Shard', 'Of its capacity']}>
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

export function GroupRows({ groups, withStreams }) {
  return groups.map((group) => (
    <tr key={group.name}>
      <td>
        <a href={groupPath(group.name)}>{group.name}</a>
      </td>
      {withStreams && <td class="soft extra">{group.streams.join(', ')}</td>}
      <td>
        <GroupState group={group} />
      </td>
      <td class="number extra">{group.lag ? short(group.lag.records) : '–'}</td>
      <td class="number">{group.lag ? <Behind millis={group.lag.millis} /> : '–'}</td>
    </tr>
  ));
}

export function GroupState({ group }) {
  if (group.state === 'GROUP_STOPPED') return <State level="warn">stopped</State>;
  if (group.unheld) return <State level="bad">{plural(group.unheld, 'shard')} unread</State>;
  return group.state === 'GROUP_STABLE' ? (
    <State level="good">{plural(group.workers, 'worker')}</State>
  ) : (
    <State>balancing</State>
  );
}

export function Behind({ millis }) {
  if (!millis) return <span class="soft">caught up</span>;
  return <span class={millis > 300_000 ? 'bad' : millis > 60_000 ? 'warn' : ''}>{duration(millis)}</span>;
}

/** For who has just started a cluster. */
const Begin = () => (
  <Panel title="Begin here" aside={<a href="/streams">Or create a stream in the browser</a>}>
    <ol class="steps">
      <li>
        A stream: <Command>stream create orders --shards 4</Command>
      </li>
      <li>
        A record in it: <Command>{`put orders '{"id": 7}' --key customer-7`}</Command>
      </li>
      <li>
        Whatever comes in: <Command>tail -f orders</Command>
      </li>
    </ol>
  </Panel>
);

export function Overview() {
  const { data, error } = usePoll('overview', {});
  if (!data) return <Page title="Overview"><Waiting error={error} /></Page>;
  const nodes = data.cluster?.nodes;
  const up = nodes?.filter((node) => node.state === 'up').length;
  const worst = data.behind.find((group) => group.lag);
  return (
    <Page title="Overview">
      <Stale error={error} />
      <div class="figures">
        <Figure value={bytesPerSecond(data.bytes)} label="come in" note={`${rate(data.records)} records/s`} />
        <Figure
          value={rate(data.refused)}
          label="refused/s"
          level={data.refused ? 'bad' : ''}
          note={data.refused ? 'more than shards take' : 'every record is taken'}
        />
        <Figure value={count(data.streams)} label={data.streams === 1 ? 'stream' : 'streams'} note={`${plural(data.shards, 'open shard')}`} />
        {nodes && (
          <Figure
            value={`${count(up)} of ${count(nodes.length)}`}
            label="servers up"
            level={up < nodes.length ? 'bad' : ''}
            note={data.cluster.leaderless ? `${plural(data.cluster.leaderless, 'replica group')} without a leader` : 'every group has a leader'}
          />
        )}
        {worst && (
          <Figure value={worst.lag.millis ? duration(worst.lag.millis) : '0'} label="behind at most" note={worst.lag.millis ? worst.name : 'every group has caught up'} level={worst.lag.millis > 300_000 ? 'bad' : ''} />
        )}
      </div>
      <Attention findings={data.attention} count={data.findings} />
      {data.streams === 0 && <Begin />}
      <div class="columns">
        <Panel title="Hottest keys">
          <HottestKeys shards={data.hottest} />
        </Panel>
        <Panel title="Furthest behind" aside={<a href="/groups">All groups</a>}>
          {data.behind.length ? (
            <Table label="Groups that are furthest behind" head={['Group', 'State', '->Records', '>Behind']}>
              <GroupRows groups={data.behind} />
            </Table>
          ) : (
            <Empty>Nobody reads in a group yet.</Empty>
          )}
        </Panel>
      </div>
      <Panel title="Coming in">
        <RateChart points={data.rates} now={data.bytes} records={data.records} />
      </Panel>
      {nodes && (
        <Panel title="Servers">
          <Table label="Servers" head={['Zone', 'Server', 'State', '->Leads', '->Replicas', '->Stored', '>Free', '-Version']}>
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
