import { usePoll } from './api.js';
import { count, time, word } from './format.js';
import { streamPath } from './router.jsx';
import { Action, Command, Empty, Page, Panel, Stale, State, Table, Waiting } from './ui.jsx';

const LEVELS = { active: 'good', stalled: 'bad', failed: 'bad', paused: 'warn' };

function Row({ item, reload }) {
  const { name, may, counts } = item;
  const state = item.stalled.length ? 'stalled' : item.status;
  const verb = state === 'paused' || state === 'failed' ? 'resume' : 'pause';
  const label = verb === 'resume' ? 'Resume' : 'Pause';
  return (
    <tr>
      <td class="text">{name}</td>
      <td class="text reason">
        <State level={LEVELS[state]}>{state}</State> <span class="soft">{item.reason}</span>
      </td>
      <td class="extra">{item.stream ? <a href={streamPath(item.stream)}>{item.stream}</a> : `queue ${item.queue}`}</td>
      <td class="number extra">{count(counts.read)}</td>
      <td class="number extra">{count(counts.filtered)}</td>
      <td class="number">{count(counts.delivered)}</td>
      <td class="number extra">{item.stream ? count(counts.givenUp) : `${count(counts.returned)} returned`}</td>
      <td class="number extra">{item.stream ? count(counts.expired) : '–'}</td>
      <td>
        <Action
          may={may[verb]}
          label={label}
          kind="small"
          keepsTarget
          title={`${label} ${name}`}
          text={verb === 'resume' ? 'It continues where it stopped.' : 'It keeps its position for as long as the source keeps its records.'}
          run={`FunctionService/${label}Function`}
          request={() => ({ name })}
          command={() => `function ${verb} ${word(name)}`}
          submit={label}
          onDone={reload}
        />
      </td>
    </tr>
  );
}

/** How the servers name the records of the call that fails. */
const CULPRITS = /^at (record (\d+)|the batch of \d+ records from (\d+) to \d+)(, .*)$/s;

function Reason({ name, stream, bisects, reason }) {
  const [, records, only, first, rest] = (stream && CULPRITS.exec(reason)) || [];
  if (!records) return reason;
  return (
    <>
      at <a href={streamPath(stream, `/records?${new URLSearchParams({ start: 'sequence', sequence: only ?? first })}`)}>{records}</a>
      {rest}
      {first && !bisects && (
        <p class="same">
          <small>If the handler rejects one of these records, this finds it by splitting the batch</small>
          <Command>{`function update ${word(name)} --bisect`}</Command>
        </p>
      )}
    </>
  );
}

function Stalled({ functions }) {
  const rows = functions.flatMap(({ stalled, ...item }) => stalled.map((source) => ({ ...item, ...source })));
  return (
    rows.length > 0 && (
      <Panel title="Stalled">
        <Table cards label="Stalled shards and queues" head={['Function', 'Shard', 'Since', 'Reason']}>
          {rows.map((row) => (
            <tr key={`${row.name}/${row.shard}/${row.server}`}>
              <td class="text">{row.name}</td>
              <td>{row.shard || '–'}</td>
              <td>{time(row.sinceMillis)}</td>
              <td class="text reason">
                <Reason {...row} />
              </td>
            </tr>
          ))}
        </Table>
      </Panel>
    )
  );
}

export function Functions() {
  const { data, error, reload } = usePoll('functions', {});
  return (
    <Page title="Functions">
      <Stale error={data && error} />
      {!data ? (
        <Waiting error={error} />
      ) : data.functions.length ? (
        <>
          <Table cards label="Functions" head={['Name', 'State', '-Source', '->Read', '->Filtered', '>Delivered', '->Given up', '->Expired', 'Action']}>
            {data.functions.map((item) => (
              <Row key={item.name} item={item} reload={reload} />
            ))}
          </Table>
          <Stalled functions={data.functions} />
        </>
      ) : (
        <Empty>
          There are no functions. Create one with <code>millrace function create</code>.
        </Empty>
      )}
    </Page>
  );
}
