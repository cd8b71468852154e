import { useContext, useLayoutEffect, useState } from 'preact/hooks';
import { call } from './api.js';
import { count, plural, time, word, zone } from './format.js';
import { Action, Me, Panel, Table, Waiting } from './ui.jsx';

const RESET = 'GroupService/ResetGroupOffsets';

const STARTS = [
  ['TRIM_HORIZON', 'The oldest record'],
  ['LATEST', 'The next new record'],
  ['AT_TIMESTAMP', 'A time'],
];

const CLOCKS = [
  ['arrival', 'When records reached the cluster'],
  ['timestamp', 'The timestamps of records, as in Kafka'],
];

const isTime = ({ start }) => start === 'AT_TIMESTAMP';
const byTimestamp = (values) => isTime(values) && values.by === 'timestamp';

function startArguments(values) {
  if (!isTime(values)) return values.start === 'LATEST' ? 'latest' : 'earliest';
  const when = new Date(values.when);
  return `${Number.isNaN(when.getTime()) ? 'TIME' : when.toISOString()}${byTimestamp(values) ? ' --by timestamp' : ''}`;
}

/** The table that `millrace group reset` prints. Offsets stay strings, because JavaScript rounds large numbers. */
function Changes({ reset: { changes = [], warnings = [], kafkaProtocol } }) {
  const total = (field) => changes.reduce((sum, change) => sum + Number(change[field] ?? 0), 0);
  const head = [...(kafkaProtocol ? ['Topic', '>Partition'] : ['Stream', '>Shard']), '>Old offset', '>New offset', '->End offset', '>Skipped', '>Repeated'];
  return (
    <div class="changes">
      {warnings.map((warning) => (
        <p key={warning} class="notice warn">
          {warning}
        </p>
      ))}
      <Table label="Old and new offsets" head={head} cards>
        {changes.map(({ streamName, number = 0, oldOffset, newOffset, endOffset, skippedRecords = 0, repeatedRecords = 0 }) => {
          const shown = (value) => (endOffset === undefined ? '?' : (value ?? 'none'));
          return (
            <tr key={`${streamName} ${number}`}>
              <td>{streamName}</td>
              <td class="number">{number}</td>
              <td class="number">{shown(oldOffset)}</td>
              <td class="number">{shown(newOffset)}</td>
              <td class="number extra">{shown(endOffset)}</td>
              <td class="number">{shown(count(Number(skippedRecords)))}</td>
              <td class="number">{shown(count(Number(repeatedRecords)))}</td>
            </tr>
          );
        })}
      </Table>
      <p>
        In total, this skips <b>{plural(total('skippedRecords'), 'record')}</b> and repeats <b>{count(total('repeatedRecords'))}</b>.
      </p>
      {kafkaProtocol && changes.some(({ oldOffset, newOffset }) => oldOffset === undefined || newOffset === undefined) && (
        <p class="soft">In a partition without a committed offset, all records count as unread.</p>
      )}
    </div>
  );
}

/** A dry run of the request that the dialog would send. */
function Preview({ values, request, onReady }) {
  const wanted = request(values);
  const key = JSON.stringify(wanted);
  const [state, setState] = useState({});
  useLayoutEffect(() => {
    onReady(false);
    if (!wanted) return undefined;
    let isCurrent = true;
    const show = (outcome) => {
      if (!isCurrent) return;
      setState({ key, ...outcome });
      onReady(!outcome.error);
    };
    // A date passes through many values while it is typed.
    const timer = setTimeout(() => call(RESET, { ...wanted, dryRun: true }).then((reset) => show({ reset }), (error) => show({ error })), 200);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [key]);
  if (!wanted) return <p class="soft">Enter a time to see the new offsets.</p>;
  const { reset, error } = state.key === key ? state : {};
  return <div aria-live="polite">{reset ? <Changes reset={reset} /> : <Waiting error={error} />}</div>;
}

export function Reset({ group, onDone }) {
  const { name, streams } = group;
  const request = (values) => {
    const start = isTime(values) ? { type: values.start, timestampMillis: new Date(values.when).getTime() } : { type: values.start };
    if (Number.isNaN(start.timestampMillis)) return undefined;
    return { groupName: name, byTimestamp: byTimestamp(values), streams: (values.stream ? [values.stream] : streams).map((streamName) => ({ streamName, start })) };
  };
  return (
    <Action
      may={group.may.reset}
      label="Reset"
      title={`Reset ${name}`}
      text="The group will continue at the new offsets."
      destroys={name}
      run={RESET}
      fields={[
        { name: 'stream', label: 'Stream', value: '', options: [['', 'All its streams'], ...streams.map((one) => [one, one])], when: () => streams.length > 1 },
        { name: 'start', label: 'Start at', value: 'TRIM_HORIZON', options: STARTS },
        { name: 'when', label: `Time (${zone})`, type: 'datetime-local', required: true, when: isTime, hint: !group.kafkaProtocol && 'It refers to the arrival of records.' },
        { name: 'by', label: 'Compare it with', value: 'arrival', options: CLOCKS, when: (values) => isTime(values) && group.kafkaProtocol },
      ]}
      Preview={Preview}
      request={request}
      command={(values) => `group reset ${word(name)} --to ${startArguments(values)}${values.stream ? ` --stream ${word(values.stream)}` : ''}`}
      submit="Reset the consumer group"
      onDone={onDone}
    />
  );
}

/** The resets of this tab. Browsers can deny access to their storage, and these then last until the page is reloaded. */
const resets = new Map();

const PREFIX = 'millrace-reset ';

/** The start of the keys of a user's resets. */
const keyOf = (principal) => `${PREFIX}${JSON.stringify(principal ?? null)} `;

/** Leaves nothing for the next user of the tab: it forgets the resets of everybody but `principal`. */
export function keepResetsOf(principal) {
  const others = (keys) => [...keys].filter((key) => key.startsWith(PREFIX) && !key.startsWith(keyOf(principal)));
  others(resets.keys()).forEach((key) => resets.delete(key));
  try {
    others(Object.keys(sessionStorage)).forEach((key) => sessionStorage.removeItem(key));
  } catch {}
}

function stored(key) {
  try {
    return resets.get(key) ?? JSON.parse(sessionStorage.getItem(key));
  } catch {
    return undefined;
  }
}

/** The last reset of a group by this user in this tab, and its setter. A new group of the same name has none. */
export function useLastReset(group) {
  const { principal, cluster } = useContext(Me);
  const [, setVersion] = useState(0);
  const key = keyOf(principal) + JSON.stringify([cluster, group?.name, group?.createdMillis]);
  const set = (reset) => {
    resets.set(key, { ...reset, millis: Date.now() });
    setVersion((version) => version + 1);
    try {
      // If the storage is full, an earlier reset must not stay there.
      sessionStorage.removeItem(key);
      sessionStorage.setItem(key, JSON.stringify(resets.get(key)));
    } catch {}
  };
  return [stored(key), set];
}

/** What the last reset has changed, and the way back. */
export function LastReset({ group, reset, onDone }) {
  const [stream, place] = reset.kafkaProtocol ? ['topic', 'partition'] : ['stream', 'shard'];
  const known = (reset.changes ?? []).filter(({ endOffset }) => endOffset !== undefined);
  const save = () => {
    const offsets = known.map(({ streamName, number = 0, oldOffset = 'none', streamId, oldMetadata }) => ({ [stream]: streamName, [place]: number, oldOffset, streamId, oldMetadata }));
    const link = document.createElement('a');
    link.href = URL.createObjectURL(new Blob([JSON.stringify({ name: group.name, offsets }, null, 2)], { type: 'application/json' }));
    link.download = 'reset.json';
    link.click();
    setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
  };
  const actions = known.length > 0 && (
    <>
      <button type="button" class="small" onClick={save}>
        Save the old offsets
      </button>{' '}
      <Action
        may={group.may.reset && group.state === 'GROUP_STOPPED'}
        label="Undo"
        kind="small"
        title={`Undo the reset of ${group.name}`}
        text="The group will continue at the offsets that it had before."
        run={RESET}
        Preview={Preview}
        request={() => ({ groupName: group.name, offsets: known.map(({ streamName, number = 0, oldOffset, streamId, oldMetadata }) => ({ streamName, [place]: number, offset: oldOffset, streamId, metadata: oldMetadata })) })}
        command={() => `group reset ${word(group.name)} --to-file reset.json`}
        submit="Undo the reset"
        onDone={onDone}
      />
    </>
  );
  return (
    <Panel title="Last reset" aside={actions}>
      <p class="soft">You made it on {time(reset.millis)}.</p>
      <Changes reset={reset} />
    </Panel>
  );
}
