import { useEffect, useState } from 'preact/hooks';
import { usePoll } from './api.js';
import { Errors, isRunning } from './errors.jsx';
import { count, duration, rate, short, time, word } from './format.js';
import { deliveryPath, groupPath, schemaPath, streamPath } from './router.jsx';
import { Behind } from './overview.jsx';
import { Action, Empty, Page, Panel, Stale, State, Table, Waiting } from './ui.jsx';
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

const stateOf = (delivery) => (delivery.isStalled ? 'stalled' : delivery.status.replace('DELIVERY_', '').toLowerCase());

const DeliveryState = ({ delivery }) => <State level={LEVELS[stateOf(delivery)]}>{stateOf(delivery)}</State>;

const failedCount = ({ records, isLowerBound }) => `${count(records)}${isLowerBound ? '+' : ''}`;

function Failed({ delivery: { failed, name } }) {
  if (!failed) return <span class="soft">unknown</span>;
  return failed.records ? (
    <a href={deliveryPath(name)}>
      <State level="bad">{failedCount(failed)}</State>
    </a>
  ) : (
    failedCount(failed)
  );
}

/** A record in the error output is not pending any more, but a delivery that has any has not caught up. */
function Lag({ delivery: { lag, failed } }) {
  if (!lag) return '–';
  const isComplete = failed && !failed.records && !failed.isLowerBound && !lag.records;
  return lag.millis || isComplete ? <Behind millis={lag.millis} /> : <span class="soft">{lag.records ? '–' : 'none pending'}</span>;
}

function PauseOrResume({ delivery, kind, reload }) {
  const { name, may } = delivery;
  const verb = ['paused', 'failed'].includes(stateOf(delivery)) ? 'resume' : 'pause';
  const label = verb === 'resume' ? 'Resume' : 'Pause';
  return (
    <Action
      may={may[verb]}
      label={label}
      kind={kind}
      keepsTarget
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
  <Table cards label="Deliveries" head={['Name', 'Status', ...(withStream ? ['-Stream'] : []), '-Destination', '->Pending records', '>Failed records', '>Lag', 'Action']}>
    {deliveries.map((delivery) => (
      <tr key={delivery.name}>
        <td>
          <a href={deliveryPath(delivery.name)}>{delivery.name}</a>
        </td>
        <td class="text reason">
          <DeliveryState delivery={delivery} /> <span class="soft">{delivery.reason}</span>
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
        <td class="number">
          <Failed delivery={delivery} />
        </td>
        <td class="number">
          <Lag delivery={delivery} />
        </td>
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

const TableFiles = ({ table }) => (
  <Panel title="Table">
    {table.warning && <p class="notice warn">{table.warning}</p>}
    {table.compactionFailure && <p class="notice bad">Its files cannot be merged: {table.compactionFailure}</p>}
    <dl>
      <dt>Data files</dt>
      <dd>{count(table.dataFiles)}</dd>
      <dt>Delete files</dt>
      <dd>{count(table.deleteFiles)}</dd>
    </dl>
  </Panel>
);

export function Delivery({ name }) {
  // A server that restarts forgets its retry, so only a page that knows the ID learns of the interruption.
  const [watched, watch] = useState('');
  const [isRetrying, setRetrying] = useState(false);
  const { data: delivery, error, reload } = usePoll('delivery', { name, retry: watched }, isRetrying ? 1 : 5);
  const retry = delivery?.retry;
  useEffect(() => {
    if (isRunning(retry)) watch(retry.id);
    if (retry) setRetrying(isRunning(retry));
  }, [retry?.id, retry?.state]);
  const trail = [['Deliveries', '/deliveries']];
  if (!delivery)
    return (
      <Page title={name} trail={trail}>
        <Waiting error={error} />
      </Page>
    );
  const { lag, failed, table } = delivery;
  const settings = [
    ['Stream', <a href={streamPath(delivery.stream)}>{delivery.stream}</a>],
    [delivery.kind, delivery.to],
    ['Format', delivery.kind !== 'Iceberg table' && FORMATS[delivery.format]],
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
            <Figure value={count(lag.records)} label="pending" note="records that wait in the stream" />
            <Figure value={lag.millis ? duration(lag.millis) : '0'} label="lag" note="age of the oldest pending record" />
            <Figure value={rate(lag.recordsPerSecond)} label="records/s processed" note={`${rate(lag.incomingPerSecond)} records/s written`} />
          </>
        )}
        {failed && <Figure value={failedCount(failed)} label="failed" level={failed.records ? 'bad' : ''} note="records in the error output" />}
      </div>
      {delivery.reason && <p class={`notice ${LEVELS[stateOf(delivery)] === 'bad' ? 'bad' : 'warn'}`}>{delivery.reason}</p>}
      <Errors delivery={delivery} watch={watch} reload={reload} />
      {table && <TableFiles table={table} />}
      <Panel title="Settings">
        <dl>{settings.filter(([, value]) => value).flatMap(([label, value]) => [<dt key={label}>{label}</dt>, <dd key={`${label} value`}>{value}</dd>])}</dl>
      </Panel>
    </Page>
  );
}
