import { useEffect, useState } from 'preact/hooks';
import { call, usePoll } from './api.js';
import { bytes, count, duration, options, plural, time, word } from './format.js';
import { FirstOf, listed, NotAllowed } from './partial.jsx';
import { navigate, streamPath } from './router.jsx';
import { More, Search } from './streams.jsx';
import { Action, Delete, Empty, Page, Panel, Stale, State, Table, Waiting } from './ui.jsx';

const MAX_LISTED = 500;
const MAX_INSPECTED = 20;
const MAX_SHOWN_BYTES = 16_384;

const queuePath = (name) => `/queues/${encodeURIComponent(name)}`;
const QueueLink = ({ name }) => <a href={queuePath(name)}>{name}</a>;
const known = (value, format = count) => (value === undefined ? '–' : format(value));
const age = (millis) => (millis ? duration(millis) : '–');

function Kind({ queue }) {
  if (!queue.stream) return queue.ordered ? 'FIFO' : 'Standard';
  return (
    <>
      Over <a href={streamPath(queue.stream)}>{queue.stream}</a>
      {queue.ordered && ', in key order'}
    </>
  );
}

export function Queues() {
  const [text, setText] = useState('');
  const [most, setMost] = useState(100);
  const { data, error } = usePoll('queues', { q: text, most });
  return (
    <Page title="Queues">
      <div class="tools">
        <Search label="Find a queue" onChange={setText} />
      </div>
      <Stale error={data && error} />
      {!data ? (
        <Waiting error={error} />
      ) : data.queues.length ? (
        <>
          <Table cards label="Queues" head={['Name', '-Kind', '>Available', '>In flight', '>Oldest', 'Dead letters']}>
            {data.queues.map((queue) => (
              <tr key={queue.name}>
                <td class="reason">
                  <QueueLink name={queue.name} /> {queue.problem && <State level="bad">problem</State>}
                </td>
                <td class="extra">
                  <Kind queue={queue} />
                </td>
                <td class="number">{known(queue.available)}</td>
                <td class="number">{known(queue.inFlight)}</td>
                <td class="number">{age(queue.oldestMillis)}</td>
                <td>
                  {queue.deadLetterQueue ? (
                    <>
                      in <QueueLink name={queue.deadLetterQueue} />
                    </>
                  ) : queue.deadLetters ? (
                    <State level="bad">{count(queue.deadLetters)}</State>
                  ) : (
                    known(queue.deadLetters)
                  )}
                </td>
              </tr>
            ))}
          </Table>
          {most < MAX_LISTED ? (
            <More shown={data.queues.length} matching={data.matching} onMore={() => setMost(most + 200)} />
          ) : (
            <FirstOf shown={data.queues.length} matching={data.matching} what="queues" />
          )}
        </>
      ) : (
        (data.all > 0 || !data.isRestricted) && <Empty>{data.all ? 'No queue has that in its name.' : 'There are no queues yet.'}</Empty>
      )}
      {data?.isRestricted && <NotAllowed to={data.all ? 'see all queues, so there may be others' : 'see queues'} />}
    </Page>
  );
}

/** Returns the start of a Base64 value as text, or in hexadecimal if it is not UTF-8, and the value's size. */
function readable(base64 = '') {
  const binary = atob(base64);
  const data = Uint8Array.from(binary.slice(0, MAX_SHOWN_BYTES), (character) => character.charCodeAt(0));
  const isCut = binary.length > MAX_SHOWN_BYTES;
  let text;
  try {
    text = new TextDecoder('utf-8', { fatal: true }).decode(data, { stream: isCut });
  } catch {
    text = Array.from(data, (byte) => byte.toString(16).padStart(2, '0')).join(' ');
  }
  return { text: isCut ? `${text} …` : text, size: binary.length };
}

function Message({ message }) {
  const body = readable(message.body);
  const facts = [
    ['Sent', time(Number(message.sentMillis))],
    ['Receives', count(message.receiveCount ?? 0)],
    ['Size', bytes(body.size)],
    ['Group', message.groupId],
    ['Came from', message.deadLetterSource],
    ...Object.entries(message.attributes ?? {}).map(([name, { value }]) => [`Attribute ${name}`, readable(value).text]),
  ];
  return (
    <details>
      <summary class="mono">{body.text.slice(0, 80) || message.messageId}</summary>
      <div class="record">
        <pre tabIndex={0}>{body.text}</pre>
        <dl>
          {[['ID', message.messageId], ...facts].filter(([, value]) => value).map(([name, value]) => [<dt key={name}>{name}</dt>, <dd key={`${name} value`}>{value}</dd>])}
        </dl>
      </div>
    </details>
  );
}

/** Shows the first messages on request. Peeking neither hides them nor counts as a receive. */
function Inspector({ title, queue, deadLetters, total, may, children }) {
  const [{ messages, error, at, of }, setState] = useState({});
  useEffect(() => void (total || setState({})), [total]);
  const peek = () =>
    call('QueueService/PeekMessages', { queueName: queue, maxMessages: MAX_INSPECTED, deadLetters }).then(
      (answer) => setState({ messages: answer.messages ?? [], at: Date.now(), of: total }),
      (refusal) => setState({ error: refusal }),
    );
  const actions = (
    <>
      {may && (
        <button type="button" class="small" onClick={peek}>
          Inspect
        </button>
      )}{' '}
      {children}
    </>
  );
  return (
    <Panel title={title} aside={total > 0 && actions}>
      {error && <Waiting error={error} />}
      {total > 0 && messages?.length ? (
        <div class="messages">
          <p class={total === of ? 'soft' : 'notice warn'}>
            As of {time(at)}. {total !== of && `The count has changed from ${count(of)} to ${count(total)} since then.`}
          </p>
          {messages.map((message) => (
            <Message key={message.messageId} message={message} />
          ))}
        </div>
      ) : total ? (
        <Empty>
          {plural(total, 'message')}. {may ? `Inspecting shows the first ${MAX_INSPECTED} and leaves them in the queue.` : 'You are not allowed to inspect them.'}
        </Empty>
      ) : (
        <Empty>{total === undefined ? 'Their number is unknown.' : deadLetters ? 'None.' : 'None are available.'}</Empty>
      )}
    </Panel>
  );
}

const TASKS = {
  MOVE_TASK_STATUS_RUNNING: ['', 'running'],
  MOVE_TASK_STATUS_COMPLETED: ['good', 'completed'],
  MOVE_TASK_STATUS_CANCELED: ['', 'canceled'],
  MOVE_TASK_STATUS_FAILED: ['bad', 'failed'],
};

function Redrives({ tasks }) {
  return (
    <Panel title="Redrives">
      <Table cards label="Redrives" head={['Started', 'State', '>Moved', 'To']}>
        {tasks.map((task) => {
          const [level, state] = TASKS[task.status] ?? ['', task.status];
          return (
            <tr key={task.id}>
              <td>{time(task.startedMillis)}</td>
              <td class="why">
                <State level={level}>{state}</State> {task.failure}
              </td>
              <td class="number">
                {count(task.moved)} of {count(task.toMove)}
              </td>
              <td>{task.destination ? <QueueLink name={task.destination} /> : 'their source queues'}</td>
            </tr>
          );
        })}
      </Table>
    </Panel>
  );
}

function ChangeRetention({ queue, reload }) {
  const { name, retentionSeconds, may } = queue;
  const isShorter = ({ minutes }) => minutes !== '' && minutes * 60 < retentionSeconds;
  return (
    <Action
      may={may.retention && !queue.stream}
      label="Change the retention"
      kind="small"
      title={`Change the retention of ${name}`}
      text={(values) => isShorter(values) && `Messages that are older than ${duration(values.minutes * 60_000)} will be deleted, even if nobody has received them.`}
      destroys={(values) => (isShorter(values) ? name : undefined)}
      fields={[{ name: 'minutes', label: 'Minutes', type: 'number', value: Math.ceil(retentionSeconds / 60), min: 1, max: 20_160, required: true, hint: 'A day has 1,440 minutes, and the limit is 14 days.' }]}
      run="QueueAdminService/UpdateQueue"
      request={({ minutes }) => ({ name, spec: { retentionSeconds: minutes * 60 } })}
      command={({ minutes }) => `queue update ${word(name)} --retention ${minutes}m`}
      submit="Change"
      onDone={reload}
    />
  );
}

/** Says what stops working when a queue is deleted. */
function consequences({ stream, hasSources, sources, functions }) {
  return [
    stream ? 'The stream keeps its records.' : 'Its messages are deleted.',
    hasSources && `It is the dead-letter queue of ${sources.length ? listed(sources) : 'other queues'}, whose dead letters then have nowhere to go.`,
    functions.length > 0 && `It is used by the ${functions.length > 1 ? 'functions' : 'function'} ${listed(functions)}.`,
  ]
    .filter(Boolean)
    .join(' ');
}

function Settings({ queue, reload }) {
  const seconds = (value) => (value ? duration(value * 1000) : 'none');
  const deadLetters = queue.maxReceiveCount ? (
    <>
      after {plural(queue.maxReceiveCount, 'receive')}
      {queue.deadLetterQueue && (
        <>
          , to <QueueLink name={queue.deadLetterQueue} />
        </>
      )}
    </>
  ) : (
    'never'
  );
  const rows = [
    ['Kind', <Kind queue={queue} />],
    ['Created', time(queue.createdMillis)],
    ['Visibility timeout', seconds(queue.visibilitySeconds)],
    ['Dead letters', deadLetters],
    !queue.stream && ['Delay', seconds(queue.delaySeconds)],
    !queue.stream && ['Retention', seconds(queue.retentionSeconds)],
    queue.sources.length > 0 && ['Dead-letter queue of', queue.sources.map((name, i) => [i > 0 && ', ', <QueueLink key={name} name={name} />])],
  ];
  return (
    <Panel title="Settings" aside={<ChangeRetention queue={queue} reload={reload} />}>
      <dl>{rows.filter(Boolean).map(([name, value]) => [<dt key={name}>{name}</dt>, <dd key={`${name} value`}>{value}</dd>])}</dl>
    </Panel>
  );
}

export function Queue({ name }) {
  const { data: queue, error, reload } = usePoll('queue', { name });
  // Inspected messages are outdated once this page has moved or deleted messages.
  const [changes, setChanges] = useState(0);
  const changed = () => {
    setChanges(changes + 1);
    reload();
  };
  const trail = [['Queues', '/queues']];
  if (!queue)
    return (
      <Page title={name} trail={trail}>
        <Waiting error={error} />
      </Page>
    );
  const { may } = queue;
  const request = () => ({ queueName: name });
  const actions = (
    <>
      <Action
        may={may.purge}
        label="Purge"
        title={`Purge ${name}`}
        text="All its messages are deleted, including those in flight and the dead letters."
        destroys={name}
        run="QueueService/PurgeQueue"
        request={request}
        command={() => `queue purge ${word(name)}`}
        submit="Purge the queue"
        onDone={changed}
      />
      <Delete
        what="queue"
        name={name}
        may={may.remove}
        text={consequences(queue)}
        run="QueueAdminService/DeleteQueue"
        request={() => ({ name })}
        command={() => `queue delete ${word(name)}`}
        onDone={() => navigate('/queues')}
      />
    </>
  );
  const redrive = { label: 'Redrive', kind: 'small', title: `Redrive ${name}`, submit: 'Redrive', request, onDone: changed, command: () => `queue redrive ${word(name)}` };
  return (
    <Page title={name} trail={trail} actions={actions}>
      <Stale error={error} />
      <div class="figures">
        {[
          [known(queue.available), 'available'],
          [known(queue.inFlight), 'in flight'],
          ...(queue.stream ? [] : [[known(queue.delayed), 'delayed']]),
          [age(queue.oldestMillis), 'age of the oldest'],
        ].map(([value, label]) => (
          <div class="figure" key={label}>
            <b>{value}</b>
            <span>{label}</span>
          </div>
        ))}
      </div>
      {queue.problem && <p class="notice warn">{queue.problem}</p>}
      {queue.graceEndMillis > 0 && (
        <p class="notice warn">
          The retention of {duration(queue.retentionSeconds * 1000)} deletes older messages from {time(queue.graceEndMillis)} on. Change it back before then to keep them.
        </p>
      )}
      {(queue.deadLetters > 0 || (queue.maxReceiveCount > 0 && !queue.deadLetterQueue)) && (
        <Inspector key={`dead ${changes}`} title="Dead letters" queue={name} deadLetters total={queue.deadLetters} may={may.peekDead}>
          <Action {...redrive} may={may.restore} text="All dead letters return to this queue, with a receive count of zero." run="QueueService/RestoreDeadLetters" />
        </Inspector>
      )}
      <Inspector key={changes} title="Messages" queue={name} deadLetters={false} total={queue.available} may={may.peek}>
        <Action
          {...redrive}
          may={may.move && !queue.stream}
          text={queue.hasSources ? 'Each message returns to the queue that it came from, unless you name another.' : 'No queue has this one as its dead-letter queue, so name the queue that gets its messages.'}
          fields={[{ name: 'destination', label: 'Destination queue', required: !queue.hasSources }]}
          run="QueueService/StartMoveTask"
          request={({ destination }) => ({ queueName: name, destination: destination.trim() })}
          command={({ destination }) => `queue redrive ${word(name)}${options({ to: destination.trim() || (!queue.hasSources && 'QUEUE') })}`}
        />
      </Inspector>
      {queue.tasks.length > 0 && <Redrives tasks={queue.tasks} />}
      <Settings queue={queue} reload={reload} />
    </Page>
  );
}
