// The error output of a delivery, and its retry.
import { useEffect, useState } from 'preact/hooks';
import { call } from './api.js';
import { count, plural, sentence, time, timeOfRecord, word } from './format.js';
import { NotAllowed } from './partial.jsx';
import { streamPath } from './router.jsx';
import { Command, Empty, Panel, Table, Waiting } from './ui.jsx';

export const isRunning = (retry) => ['RUNNING', 'STOPPING'].includes(retry?.state);

const ErrorTable = ({ errors, stream }) => (
  <Table cards label="Records that were not delivered" head={['Record', 'Key', '-Code', 'Message', '-Object']}>
    {errors.map(({ arrivalMillis, sequenceNumber, partitionKey, code, message, object }, index) => {
      const arrival = arrivalMillis > 0 && arrivalMillis < 8.64e15 ? timeOfRecord(Number(arrivalMillis)) : '–';
      return (
        <tr key={index}>
          <td class="time">
            {sequenceNumber ? (
              <a href={streamPath(stream, `/records?${new URLSearchParams({ start: 'sequence', sequence: sequenceNumber })}`)} title={sequenceNumber}>
                {arrival}
              </a>
            ) : (
              arrival
            )}
          </td>
          <td class="key" title={partitionKey}>
            {partitionKey}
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

const HEADLINES = {
  RUNNING: 'Retrying',
  STOPPING: 'Stopping after the current object',
  COMPLETED: 'The retry has ended',
  STOPPED: 'The retry was stopped',
  INTERRUPTED: 'The retry was interrupted',
};

function Retry({ retry }) {
  const { state, server, startedMillis, delivered, left, reason, failure } = retry;
  return (
    <p class={`notice ${failure ? 'bad' : left || reason ? 'warn' : ''}`}>
      {HEADLINES[state]}
      {startedMillis > 0 && `: ${count(delivered)} delivered, ${count(left)} failed again`}
      {reason && ` (${reason})`}. {failure && `The cause: ${sentence(failure)} Another retry continues it. `}
      {startedMillis > 0 && `Server ${server} began it on ${time(startedMillis)}. `}
      {isRunning(retry) && 'It goes on if you leave this page.'}
    </p>
  );
}

function Listing({ listed, stream }) {
  const { errors, objectCount = 0, foreignObjectCount: foreign = 0, moreRecords, incomplete } = listed;
  const own = objectCount - foreign;
  return (
    <>
      {errors ? <ErrorTable errors={errors} stream={stream} /> : <Empty>No failed records were found{moreRecords && ' in the latest objects'}.</Empty>}
      {own > 0 && <p class="more">The error output has {plural(own, 'object')}.</p>}
      {foreign > 0 && <p class="more">An earlier delivery of this name has left {plural(foreign, 'object')}, whose records are neither listed nor retried.</p>}
      {incomplete && <p class="notice warn">The bucket has too many objects to list, so there may be later errors.</p>}
    </>
  );
}

/** The list is read from the bucket, so it is loaded again only when the count changes or a retry ends. */
export function Errors({ delivery, watch, reload }) {
  const { name, may, retry, retryProblem } = delivery;
  const [{ listed, error }, setState] = useState({});
  const [refreshes, setRefreshes] = useState(0);
  const [refusal, setRefusal] = useState();
  useEffect(() => {
    if (!may.listErrors) return undefined;
    let isLatest = true;
    call('DeliveryErrorService/ListErrors', { name }).then(
      (answer) => isLatest && setState({ listed: answer }),
      (failure) => isLatest && setState({ error: failure }),
    );
    return () => {
      isLatest = false;
    };
  }, [refreshes, delivery.failed?.records ?? 0, retry?.id, retry?.state]);
  const control = async (verb, id) => {
    setRefusal(undefined);
    try {
      watch((await call(`DeliveryService/${verb}DeliveryRetry`, { name, id })).id);
    } catch (failure) {
      setRefusal(failure);
    }
    reload();
  };
  const buttons = (
    <span class="actions">
      {may.listErrors && (
        <button type="button" class="small" onClick={() => setRefreshes(refreshes + 1)}>
          Refresh
        </button>
      )}
      {may.retry && (
        <button type="button" class="small" disabled={retry?.state === 'STOPPING'} onClick={() => (isRunning(retry) ? control('Stop', retry.id) : control('Start'))}>
          {isRunning(retry) ? 'Stop' : 'Retry all'}
        </button>
      )}
    </span>
  );
  return (
    <Panel title="Recent errors" aside={buttons}>
      <div role="status">
        {retry && <Retry retry={retry} />}
        {retryProblem && <p class="notice warn">A retry may be running. {retryProblem}</p>}
        {refusal && <p class="notice bad">{refusal.message}</p>}
      </div>
      {!may.listErrors ? (
        <NotAllowed to="see the errors">That requires millrace:ListDeliveryErrors and the permission to read the stream.</NotAllowed>
      ) : listed ? (
        <Listing listed={listed} stream={delivery.stream} />
      ) : (
        <Waiting error={error} />
      )}
      {may.retry && (
        <p class="same">
          <small>{isRunning(retry) ? 'Watch it' : 'Retry'} from the command line</small>
          <Command>{`delivery retry-errors ${word(name)}`}</Command>
        </p>
      )}
    </Panel>
  );
}
