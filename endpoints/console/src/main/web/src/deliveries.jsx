import { useEffect, useRef, useState } from 'preact/hooks';
import { call, usePoll } from './api.js';
import { count, duration, plural, rate, short, time, timeOfRecord, word } from './format.js';
import { deliveryPath, groupPath, schemaPath, streamPath } from './router.jsx';
import { Behind } from './overview.jsx';
import { Action, Command, Empty, Page, Panel, Stale, State, Table, Waiting } from './ui.jsx';
import { Figure } from './usage.jsx';

const LEVELS = { active: 'good', stalled: 'bad', failed: 'bad', paused: 'warn' };

const STEPS = {
  APPEND_DELIMITER: 'append a delimiter',
  SPLIT_JSON: 'split JSON values',
  SPLIT_DELIMITED: 'split at a delimiter',
  DECOMPRESS_GZIP: 'decompress gzip',
  CALL_FUNCTION: 'call a function',
  EXTRACT_KEYS: 'extract partition keys',
  EXTRACT_LOG_MESSAGES: 'extract log messages',
};

const FORMATS = { JSON: 'JSON', TEXT: 'Text', BYTES: 'Bytes', PARQUET: 'Parquet', ORC: 'ORC' };

const stateOf = (delivery) => (delivery.stalledSinceMillis ? 'stalled' : delivery.status.replace('DELIVERY_', '').toLowerCase());

const DeliveryState = ({ delivery }) => <State level={LEVELS[stateOf(delivery)]}>{stateOf(delivery)}</State>;

function PauseOrResume({ delivery, kind, reload }) {
  const { name, may } = delivery;
  const verb = ['paused', 'failed'].includes(stateOf(delivery)) ? 'resume' : 'pause';
  const label = verb === 'resume' ? 'Resume' : 'Pause';
  return (
    <Action
      may={may[verb]}
      label={label}
      kind={kind}
      title={`${label} ${name}`}
      text={verb === 'resume' ? 'It checks its destination and continues where it stopped.' : 'It keeps its position for as long as the stream retains the records.'}
      run={`DeliveryService/${label}Delivery`}
      request={() => ({ name })}
      command={() => `delivery ${verb} ${word(name)}`}
      submit={label}
      onDone={reload}
    />
  );
}

export const DeliveryTable = ({ deliveries, withStream, reload }) => (
  <Table label="Deliveries" head={['Name', 'Status', ...(withStream ? ['-Stream'] : []), '-Destination', '->Pending records', '>Lag', 'Action']}>
    {deliveries.map((delivery) => (
      <tr key={delivery.name}>
        <td>
          <a href={deliveryPath(delivery.name)}>{delivery.name}</a>
        </td>
        <td class="text reason">
          <DeliveryState delivery={delivery} /> <span class="soft extra">{delivery.reason}</span>
        </td>
        {withStream && (
          <td class="extra">
            <a href={streamPath(delivery.stream)}>{delivery.stream}</a>
          </td>
        )}
        <td class="extra">
          <span class="soft">{delivery.kind}</span> {delivery.to}
        </td>
        <td class="number extra">{delivery.lag ? short(delivery.lag.records) : '–'}</td>
        <td class="number">{delivery.lag ? <Behind millis={delivery.lag.millis} /> : '–'}</td>
        <td>
          <PauseOrResume delivery={delivery} kind="small" reload={reload} />
        </td>
      </tr>
    ))}
  </Table>
);

export function Deliveries() {
  const { data, error, reload } = usePoll('deliveries', {});
  return (
    <Page title="Deliveries">
      <Stale error={data && error} />
      {!data ? (
        <Waiting error={error} />
      ) : data.deliveries.length ? (
        <DeliveryTable deliveries={data.deliveries} withStream reload={reload} />
      ) : (
        <Empty>
          There are no deliveries. Create one with <code>millrace delivery create</code>.
        </Empty>
      )}
    </Page>
  );
}

/** Retries one object of the error output after the other, until none is left or the user stops or leaves. */
function useRetry(name, onEnd) {
  const [progress, setProgress] = useState();
  const isWanted = useRef(false);
  const stop = () => {
    isWanted.current = false;
  };
  useEffect(() => stop, []);
  const start = async () => {
    isWanted.current = true;
    let now = { isRunning: true, delivered: 0, left: 0 };
    try {
      for (let after = ''; isWanted.current; ) {
        setProgress(now);
        const { object, delivered = 0, left = 0, reason } = await call('DeliveryErrorService/RetryErrors', { name, after });
        if (!object && reason) throw new Error(reason);
        if (!object) break;
        now = { ...now, delivered: now.delivered + Number(delivered), left: now.left + Number(left), reason: now.reason || reason };
        after = object;
      }
    } catch (error) {
      now.problem = error.code === 'TIMEOUT' ? 'An object takes longer than the console waits. Use the command below.' : error.message;
    }
    setProgress({ ...now, isRunning: false });
    onEnd();
  };
  return { progress, start, stop };
}

const ErrorTable = ({ errors, stream }) => (
  <Table label="Records that were not delivered" head={['Record', '-Code', 'Message', '-Object']}>
    {errors.map(({ arrivalMillis, sequenceNumber, code, message, object }, index) => {
      const arrival = arrivalMillis > 0 && arrivalMillis < 8.64e15 ? timeOfRecord(Number(arrivalMillis)) : 'unknown';
      return (
        <tr key={index}>
          <td class="time">
            {sequenceNumber ? <a href={streamPath(stream, `/records?${new URLSearchParams({ start: 'sequence', sequence: sequenceNumber })}`)}>{arrival}</a> : arrival}
          </td>
          <td class="extra">{code}</td>
          <td class="text reason">{message}</td>
          <td class="key soft extra" title={object}>
            {object.split('/').pop()}
          </td>
        </tr>
      );
    })}
  </Table>
);

/** The list is not polled, because it is read from the bucket. */
function Errors({ delivery }) {
  const { name, may } = delivery;
  const [{ listed, error }, setState] = useState({});
  const load = async () => {
    if (!may.listErrors) return;
    setState(await call('DeliveryErrorService/ListErrors', { name }).then((answer) => ({ listed: answer }), (refusal) => ({ error: refusal })));
  };
  useEffect(() => void load(), []);
  const { progress, start, stop } = useRetry(name, load);
  const buttons = (
    <span class="actions">
      {may.listErrors && (
        <button type="button" class="small" onClick={load}>
          Refresh
        </button>
      )}
      {may.retry && (
        <button type="button" class="small" onClick={progress?.isRunning ? stop : start}>
          {progress?.isRunning ? 'Stop' : 'Retry all'}
        </button>
      )}
    </span>
  );
  return (
    <Panel title="Recent errors" aside={buttons}>
      <div role="status">
        {progress && (
          <p class={`notice ${progress.problem ? 'bad' : ''}`}>
            {progress.isRunning ? 'Retrying' : 'The retry has ended'}: {count(progress.delivered)} delivered, {count(progress.left)} failed again
            {progress.reason && ` (${progress.reason})`}. {progress.problem}
          </p>
        )}
      </div>
      {!may.listErrors ? (
        <Empty>Viewing errors requires millrace:ListDeliveryErrors and the permission to read the stream.</Empty>
      ) : !listed ? (
        <Waiting error={error} />
      ) : (
        <>
          {listed.errors ? <ErrorTable errors={listed.errors} stream={delivery.stream} /> : <Empty>No failed records were found.</Empty>}
          {listed.objectCount > 0 && <p class="more">The error output has {plural(listed.objectCount, 'object')}.</p>}
          {listed.incomplete && <p class="notice warn">The bucket has too many objects to list, so there may be later errors.</p>}
        </>
      )}
      {may.retry && (
        <p class="same">
          <small>Retry from the command line</small>
          <Command>{`delivery retry-errors ${word(name)}`}</Command>
        </p>
      )}
    </Panel>
  );
}

export function Delivery({ name }) {
  const { data: delivery, error, reload } = usePoll('delivery', { name });
  const trail = [['Deliveries', '/deliveries']];
  if (!delivery)
    return (
      <Page title={name} trail={trail}>
        <Waiting error={error} />
      </Page>
    );
  const { lag } = delivery;
  const settings = [
    ['Stream', <a href={streamPath(delivery.stream)}>{delivery.stream}</a>],
    [delivery.kind, delivery.to],
    ['Format', FORMATS[delivery.format]],
    ['Schema', delivery.schema && <a href={schemaPath(delivery.schema)}>{delivery.schema}</a>],
    ['Processing', delivery.steps.map((step) => STEPS[step] ?? step).join(', ')],
    ['Buffered for up to', duration(delivery.freshnessSeconds * 1000)],
    ['Error output', `${delivery.errorBucket}/${delivery.errorPrefix}`],
    ['Consumer group', <a href={groupPath(delivery.group)}>{delivery.group}</a>],
    ['Created', time(delivery.createdMillis)],
  ];
  return (
    <Page title={name} trail={trail} actions={<PauseOrResume delivery={delivery} reload={reload} />}>
      <Stale error={error} />
      <div class="figures">
        <Figure value={<DeliveryState delivery={delivery} />} note={delivery.stalledSinceMillis > 0 && `since ${time(delivery.stalledSinceMillis)}`} />
        {lag && (
          <>
            <Figure value={count(lag.records)} label="pending" note="records that are not delivered yet" />
            <Figure value={lag.millis ? duration(lag.millis) : '0'} label="lag" note="age of the oldest pending record" />
            <Figure value={rate(lag.recordsPerSecond)} label="records/s processed" note={`${rate(lag.incomingPerSecond)} records/s written`} />
          </>
        )}
      </div>
      {delivery.reason && <p class={`notice ${LEVELS[stateOf(delivery)] === 'bad' ? 'bad' : 'warn'}`}>{delivery.reason}</p>}
      <Errors delivery={delivery} />
      <Panel title="Settings">
        <dl>{settings.filter(([, value]) => value).flatMap(([label, value]) => [<dt key={label}>{label}</dt>, <dd key={`${label} value`}>{value}</dd>])}</dl>
      </Panel>
    </Page>
  );
}
