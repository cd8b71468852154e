import { useState } from 'preact/hooks';
import { usePoll } from './api.js';
import { bytesPerSecond, count, duration, durationArgument, plural, rate, word } from './format.js';
import { navigate, streamPath } from './router.jsx';
import { Behind } from './overview.jsx';
import { Action, Empty, Page, Spark, Stale, State, Table, Use, Waiting } from './ui.jsx';

export const MODES = [
  ['PROVISIONED', 'Provisioned: you set the number of shards'],
  ['ON_DEMAND', 'On demand: it follows the load'],
];
export const modeArgument = (mode) => (mode === 'ON_DEMAND' ? 'on-demand' : 'provisioned');

export const Search = ({ label, onChange }) => (
  <input type="search" aria-label={label} placeholder={label} onInput={(event) => onChange(event.target.value)} />
);

export function More({ shown, matching, onMore }) {
  return shown < matching ? (
    <p class="more">
      {count(shown)} of {count(matching)} <button onClick={onMore}>Show more</button>
    </p>
  ) : null;
}

export function Streams() {
  const [text, setText] = useState('');
  const [sort, setSort] = useState('name');
  const [most, setMost] = useState(100);
  const { data, error } = usePoll('streams', { q: text, sort, most });
  const create = (
    <Action
      may={data?.may.create}
      label="Create a stream"
      kind="primary"
      title="Create a stream"
      run="AdminService/CreateStream"
      fields={[
        { name: 'name', label: 'Name', required: true, hint: 'Letters, digits, _ . and -' },
        { name: 'mode', label: 'Shards', value: 'PROVISIONED', options: MODES },
        { name: 'shards', label: 'Shards to begin with', type: 'number', min: 1, value: 1, hint: 'Each takes 1 MB and 1,000 records a second.' },
        { name: 'hours', label: 'Keep records for hours', type: 'number', min: 1, value: 24 },
      ]}
      request={({ name, mode, shards, hours }) => ({ streamName: name, mode, shardCount: Number(shards), retentionSeconds: hours * 3600 })}
      command={({ name, mode, shards, hours }) =>
        `stream create ${word(name || 'NAME')} --shards ${shards}${mode === 'ON_DEMAND' ? ' --mode on-demand' : ''}${Number(hours) === 24 ? '' : ` --retention ${durationArgument(hours)}`}`
      }
      submit="Create"
      onDone={(_, { name }) => navigate(streamPath(name))}
    />
  );
  return (
    <Page title="Streams" actions={create}>
      <div class="tools">
        <Search label="Find a stream" onChange={setText} />
        <select aria-label="Order" value={sort} onInput={(event) => setSort(event.target.value)}>
          <option value="name">By name</option>
          <option value="rate">Busiest first</option>
        </select>
      </div>
      <Stale error={data && error} />
      {!data ? (
        <Waiting error={error} />
      ) : data.streams.length ? (
        <>
          <Table label="Streams" head={['Name', '-Shards', '-Last hour', '->In', '->Records/s', 'Hottest shard', 'Groups', '-Kept for']}>
            {data.streams.map((stream) => (
              <tr key={stream.name}>
                <td>
                  <a href={streamPath(stream.name)}>{stream.name}</a>{' '}
                  {stream.status !== 'ACTIVE' && <State>{stream.status.toLowerCase()}</State>}
                </td>
                <td class="extra">
                  {count(stream.shards)} {stream.mode === 'ON_DEMAND' && <span class="soft">on demand</span>}
                </td>
                <td class="extra">
                  <Spark values={[...(stream.history ?? []), stream.bytes ?? 0]} />
                </td>
                <td class="number extra">{stream.bytes === undefined ? '–' : bytesPerSecond(stream.bytes)}</td>
                <td class="number extra">{stream.records === undefined ? '–' : rate(stream.records)}</td>
                <td class="text">
                  {stream.use === undefined ? '–' : <Use value={stream.use} />}{' '}
                  {stream.refused > 0 && <State level="bad">{rate(stream.refused)} refused/s</State>}
                </td>
                <td>
                  {stream.behind ? (
                    <>
                      {count(stream.groups)}
                      {stream.behind.lag && (
                        <>
                          {' · '}
                          <Behind millis={stream.behind.lag.millis} />
                        </>
                      )}
                    </>
                  ) : (
                    <span class="soft">none</span>
                  )}
                  {stream.deliveries > 0 && <span class="soft extra"> · {plural(stream.deliveries, 'delivery', 'deliveries')}</span>}
                </td>
                <td class="extra">{duration(stream.retentionSeconds * 1000)}</td>
              </tr>
            ))}
          </Table>
          <More shown={data.streams.length} matching={data.matching} onMore={() => setMost(most + 200)} />
        </>
      ) : (
        <Empty>{data.all ? 'No stream has that in its name.' : 'No streams yet.'}</Empty>
      )}
    </Page>
  );
}
