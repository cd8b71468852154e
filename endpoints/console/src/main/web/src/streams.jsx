import { useState } from 'preact/hooks';
import { usePoll } from './api.js';
import { bytes, bytesPerSecond, count, durationArgument, rate, retention, word } from './format.js';
import { navigate, streamPath } from './router.jsx';
import { Lag } from './overview.jsx';
import { Action, Empty, Page, Spark, Stale, State, Table, Use, Waiting } from './ui.jsx';
import { InternalSwitch, InternalTag, useInternal } from './internal.jsx';
import { CreateTopic } from './topic.jsx';
import { Incomplete, known, STORED_RECORDS } from './usage.jsx';

export const MODES = [
  ['PROVISIONED', 'Provisioned: you set the number of shards'],
  ['ON_DEMAND', 'On demand: the number follows the load'],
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
  const [internal, setHidden] = useInternal();
  const { data, error } = usePoll('streams', { q: text, sort, most, internal });
  const create = (
    <Action
      may={data?.may.create}
      label="Create a stream"
      kind="primary"
      title="Create a stream"
      run="AdminService/CreateStream"
      fields={[
        { name: 'name', label: 'Name', required: true, hint: 'Letters, digits, _ . and -' },
        { name: 'mode', label: 'Mode', value: 'PROVISIONED', options: MODES },
        { name: 'shards', label: 'Initial shards', type: 'number', min: 1, value: 1, hint: 'By default, each accepts 1 MB or 1,000 records per second.' },
        { name: 'hours', label: 'Retention in hours', type: 'number', min: 1, value: 24 },
      ]}
      request={({ name, mode, shards, hours }) => ({ streamName: name, mode, shardCount: Number(shards), retentionSeconds: hours * 3600 })}
      command={({ name, mode, shards, hours }) =>
        `stream create ${word(name || 'NAME')} --shards ${shards}${mode === 'ON_DEMAND' ? ' --mode on-demand' : ''}${Number(hours) === 24 ? '' : ` --retention ${durationArgument(hours)}`}`
      }
      submit="Create"
      onDone={(_, { name }) => navigate(streamPath(name))}
    />
  );
  const deleted = data?.may.listDeleted && (
    <a key="deleted" class="button" href="/deleted-streams">
      Deleted streams
    </a>
  );
  return (
    <Page title="Streams" actions={[deleted, <CreateTopic key="topic" may={data?.may.createTopic} />, create]}>
      <div class="tools">
        <Search label="Find a stream" onChange={setText} />
        <select aria-label="Order" value={sort} onInput={(event) => setSort(event.target.value)}>
          <option value="name">By name</option>
          <option value="rate">Busiest first</option>
          <option value="size">Largest first</option>
        </select>
        <InternalSwitch internal={internal} onChange={setHidden} hidden={data?.hidden} />
      </div>
      <Stale error={data && error} />
      <Incomplete servers={data?.silentServers} />
      {!data ? (
        <Waiting error={error} />
      ) : data.streams.length ? (
        <>
          <Table label="Streams" head={['Name', '->Shards', `->${STORED_RECORDS}`, '>Size', '-Recent writes', '->Write rate', '->Read rate', 'Hottest shard', '-Consumer groups', '-Retention']}>
            {data.streams.map((stream) => (
              <tr key={stream.name}>
                <td>
                  <a href={streamPath(stream.name)}>{stream.name}</a> <InternalTag of={stream} />{' '}
                  {stream.fixed && <span class="badge">topic</span>} {stream.compacted && <span class="badge">compacted</span>}{' '}
                  {stream.status !== 'ACTIVE' && <State>{stream.status.toLowerCase()}</State>}
                </td>
                <td class="number extra">
                  {stream.mode === 'ON_DEMAND' && <span class="soft">on demand,</span>} {count(stream.shards)}
                </td>
                <td class="number extra">{known(stream.usage?.storedRecords, count)}</td>
                <td class="number">{known(stream.usage?.storedBytes, bytes)}</td>
                <td class="extra">
                  <Spark values={stream.history ?? []} />
                </td>
                <td class="number extra">{known(stream.usage?.writtenBytes, bytesPerSecond)}</td>
                <td class="number extra">{known(stream.usage?.readBytes, bytesPerSecond)}</td>
                <td class="text">
                  {stream.use === undefined ? '–' : <Use value={stream.use} />}{' '}
                  {stream.refused > 0 && <State level="bad">{rate(stream.refused)} rejected/s</State>}
                </td>
                <td class="extra">
                  {stream.behind ? (
                    <>
                      {count(stream.groups)}
                      {stream.behind.lag && (
                        <>
                          {' · '}
                          <Lag of={stream.behind.lag} />
                        </>
                      )}
                    </>
                  ) : (
                    <span class="soft">none</span>
                  )}
                </td>
                <td class="extra">{retention(stream.retentionSeconds)}</td>
              </tr>
            ))}
          </Table>
          <More shown={data.streams.length} matching={data.matching} onMore={() => setMost(most + 200)} />
        </>
      ) : (
        <Empty>{data.hidden ? 'The only matching streams are internal.' : data.all ? 'No stream matches.' : data.may.list ? 'There are no streams yet.' : 'You are not allowed to list streams.'}</Empty>
      )}
    </Page>
  );
}
