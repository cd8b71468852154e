import { useEffect, useRef, useState } from 'preact/hooks';
import { get, pause, persist } from './api.js';
import { bytes, count, options, plural, sentence, timeOfRecord, word, zone } from './format.js';
import { Export } from './export.jsx';
import { KEY_FORMATS, PutRecord } from './put.jsx';
import { navigate, streamPath } from './router.jsx';
import { Rows } from './rows.jsx';
import { Command, Empty, Field, Page } from './ui.jsx';

const STARTS = [
  ['newest', 'Newest first'],
  ['oldest', 'Oldest first'],
  ['time', 'From a time'],
  ['offset', 'From an offset'],
  ['sequence', 'From a sequence number'],
];

/** See RecordPages.java. */
const MAX_FOLLOWED = 500;
/** A search goes on by itself until it has found this many more records. */
const PAGE_RECORDS = 100;
const BUSY_MILLIS = 500;
const WAIT_MILLIS = 1000;
/** Live says why it stands still after this many steps, because short transactions and busy moments are normal. */
const STUCK_STEPS = 3;

const ENDS = {
  ALL: 'The search is complete.',
  ENOUGH: '',
  BUDGET: 'There may be more.',
  BUSY: 'There may be more.',
};

const MISSING = {
  GONE: 'is gone: it has expired, it was erased or compacted away, or its place holds no committed record. The list begins behind it.',
  UNREADABLE: 'cannot be read yet: it has not been written, or an open transaction holds it back.',
};

/** Returns the time of a link in UTC, or '' if it has none. A time without a zone is in UTC, so that it means the same everywhere. */
function instant(text) {
  // An address turns an unescaped plus sign into a space.
  const [, local, offset = 'Z'] = /^(\d{4}-\d\d-\d\dT\d\d:\d\d(?::\d\d(?:\.\d+)?)?)(Z|[-+ ]\d\d:\d\d)?$/.exec(text) ?? [];
  return new Date(local ? local + offset.replace(' ', '+') : NaN).toJSON() ?? '';
}

/** Returns a time as the value of a field, which is in the browser's zone. */
function localTime(time) {
  const date = new Date(time);
  const padded = (number, digits = 2) => String(number).padStart(digits, '0');
  const day = `${padded(date.getFullYear(), 4)}-${padded(date.getMonth() + 1)}-${padded(date.getDate())}`;
  // Browsers leave out zero seconds, and a value that differs from theirs would interrupt the typing.
  return time && `${day}T${padded(date.getHours())}:${padded(date.getMinutes())}${date.getSeconds() ? `:${padded(date.getSeconds())}` : ''}`;
}

/** Says what is wrong with a link. A search without its start would look like the one that was meant. */
function linkProblem(parameters, form) {
  const start = parameters.get('start');
  if (start && start !== form.start) return `The link's order '${start}' is unknown. Choose one above.`;
  if (start === 'time' && !form.time) return `The link's time '${parameters.get('time') ?? ''}' is not a time such as 2026-05-17T11:00:00Z. Enter one above.`;
  if (start === 'sequence' && !form.sequence.trim()) return 'The link has no sequence number. Enter one above.';
  if (start === 'offset' && !(form.offset && form.partition)) return 'The link needs a partition and an offset. Enter them above.';
  return undefined;
}

/** What the form says, as the address has it: so it can be sent to somebody. */
const asForm = (parameters) => ({
  start: STARTS.find(([value]) => value === parameters.get('start'))?.[0] ?? 'newest',
  time: instant(parameters.get('time') ?? ''),
  sub: parameters.get('sub') ?? '',
  sequence: parameters.get('sequence') ?? '',
  shard: parameters.get('shard') ?? '',
  partition: parameters.get('partition') ?? '',
  offset: parameters.get('offset') ?? '',
  key: parameters.get('key') ?? '',
  keyFormat: parameters.get('keyFormat') ?? '',
  text: parameters.get('text') ?? '',
  header: parameters.get('header') ?? '',
  json: parameters.get('json') ?? '',
});

function asRequest(stream, form) {
  const { start, time, sequence, shard, partition, offset, key, keyFormat, text, header, json } = form;
  return {
    stream,
    shard,
    partition,
    offset: start === 'offset' ? offset : '',
    key,
    keyFormat,
    text,
    header,
    json,
    direction: start === 'newest' ? 'backward' : 'forward',
    from: start === 'time' && time ? String(new Date(time).getTime()) : '',
    sequence: start === 'sequence' ? sequence : '',
  };
}

function asCommand(stream, { start, time, sequence, shard, partition, offset, key, keyFormat, text, header, json }) {
  const from = { time, sequence: sequence && `at:${sequence.trim()}` }[start];
  const place = start === 'sequence' ? {} : partition || start === 'offset' ? { partition: partition || 'N' } : { shard };
  return `get ${word(stream)}${options({
    ...place,
    offset: start === 'offset' && (offset || 'N'),
    from,
    key,
    'key-format': keyFormat,
    grep: text,
    header,
    where: json.trim(),
  })} --decode`;
}

function ending({ end, skipped, held }) {
  if (end === 'ALL' && skipped > 0) return 'The search has ended, but it skipped records.';
  return end === 'ALL' && held ? 'The search stopped at an open transaction.' : ENDS[end];
}

/** Says what Live does not show. */
function LiveNotices({ found: { leftOut, stuck, held, isFiltered }, isLive }) {
  return (
    <>
      {leftOut > 0 && (
        <p class="notice warn">
          Live shows the newest records, and has left out about {plural(leftOut, 'record')} that came too fast{isFiltered && ', without checking whether they match'}. A search
          finds them.
        </p>
      )}
      {isLive && stuck >= STUCK_STEPS && <p class="notice warn">Live is behind, because {held?.reason ?? 'a shard is too busy, or this server is catching up'}.</p>}
    </>
  );
}

export function Records({ stream, parameters }) {
  const [form, setForm] = useState(asForm(parameters));
  const [found, setFound] = useState();
  const [error, setError] = useState();
  const [trouble, setTrouble] = useState();
  const [isBusy, setBusy] = useState(false);
  const [waiting, setWaiting] = useState();
  const [isLive, setLive] = useState(false);
  /** The number of the current search or Live. Earlier ones end when they see that it has changed. */
  const turn = useRef(0);
  const [{ mayPut, isFixed, asksPartitioner, subjects = {} }, setFacts] = useState({});
  const [written, setWritten] = useState();
  const set = (name) => (event) => setForm({ ...form, [name]: event.target.value });
  const byPartition = form.start === 'offset' || form.partition !== '' || (isFixed && !form.shard);

  const stop = () => {
    setBusy(false);
    setLive(false);
    setTrouble(undefined);
    setWaiting(undefined);
    return ++turn.current;
  };

  /** Returns the step that follows the last answer, or `undefined` if its turn is over. */
  const step = async (mine, request, last) => {
    const answer = await persist('search', { ...request, positions: last?.positions, uid: last?.uid }, () => mine === turn.current, setTrouble);
    if (answer) setFacts((before) => ({ mayPut: answer.may.put, isFixed: answer.fixed, asksPartitioner: !answer.placed, subjects: answer.subjects ?? before.subjects }));
    return answer;
  };

  /** Takes steps until a page is full. With what was found before, it goes on from there. It first waits for the `awaited` records. */
  const search = async (wanted, before, awaited) => {
    const mine = stop();
    setBusy(true);
    // The records of an earlier search would look like the result of this one.
    setFound(before);
    setError(undefined);
    const enough = (before?.records.length ?? 0) + PAGE_RECORDS;
    let all = before;
    try {
      do {
        if (all?.end === 'BUSY') await pause(BUSY_MILLIS);
        const answer = await step(mine, { ...asRequest(stream, wanted), awaited }, all);
        if (!answer) return;
        setWaiting(answer.end === 'WAITING' && answer.held);
        if (answer.end === 'WAITING') {
          await pause(WAIT_MILLIS);
          continue;
        }
        all = {
          ...all,
          ...answer,
          records: [...(all?.records ?? []), ...answer.records],
          lookedAt: (all?.lookedAt ?? 0) + answer.lookedAt,
          bytes: (all?.bytes ?? 0) + answer.bytes,
          reachedMillis: answer.reachedMillis || all?.reachedMillis,
          skipped: (all?.skipped ?? 0) + answer.skipped,
          skipReason: all?.skipReason || answer.skipReason,
          turn: all?.turn ?? mine,
          wanted,
        };
        setFound(all);
      } while (!all || (all.end !== 'ALL' && all.records.length < enough));
    } catch (refusal) {
      setError(refusal);
    }
    setBusy(false);
  };

  const follow = async () => {
    const mine = stop();
    setLive(true);
    setFound(undefined);
    setError(undefined);
    const request = { ...asRequest(stream, { ...form, start: 'live' }), follow: true };
    let all = { end: 'LIVE', turn: mine, records: [], skipped: 0, leftOut: 0, stuck: 0, isFiltered: Boolean(form.key || form.text || form.header || form.json) };
    try {
      for (let answer; (answer = await step(mine, request, answer)); await pause(WAIT_MILLIS)) {
        all = {
          ...all,
          records: [...answer.records, ...all.records].slice(0, MAX_FOLLOWED),
          skipped: all.skipped + answer.skipped,
          skipReason: all.skipReason || answer.skipReason,
          leftOut: all.leftOut + answer.leftOut,
          held: answer.held,
          stuck: answer.end === 'BUSY' || answer.held ? all.stuck + 1 : 0,
        };
        setFound(all);
      }
    } catch (refusal) {
      setError(refusal);
      setLive(false);
    }
  };

  useEffect(() => {
    const problem = linkProblem(parameters, form);
    if (problem) {
      setError(new Error(problem));
      // The frame needs to know who looks.
      get('me').catch(() => {});
    } else {
      search(form);
    }
    return () => turn.current++;
  }, []);

  const submit = (event) => {
    event.preventDefault();
    setWritten(undefined);
    const kept = Object.entries(form).filter(([name, value]) => value && !(name === 'start' && value === 'newest'));
    navigate(streamPath(stream, `/records${kept.length ? `?${new URLSearchParams(kept)}` : ''}`), { replace: true });
    search(form);
  };

  const put = (
    <PutRecord
      may={mayPut}
      stream={stream}
      isTopic={isFixed}
      asksPartitioner={asksPartitioner}
      subjects={subjects}
      form={form}
      onDone={(place) => {
        setWritten(place);
        if (!isLive) search(form);
      }}
    />
  );

  return (
    <Page
      title="Records"
      trail={[
        ['Streams', '/streams'],
        [stream, streamPath(stream)],
      ]}
      actions={put}
    >
      <form class="tools search" onSubmit={submit}>
        <Field label="Order">
          <select value={form.start} onInput={set('start')}>
            {STARTS.map(([value, title]) => (
              <option key={value} value={value}>
                {title}
              </option>
            ))}
          </select>
        </Field>
        {form.start === 'time' && (
          <Field label={`Time (${zone})`}>
            <input type="datetime-local" step="1" value={localTime(form.time)} onInput={(event) => setForm({ ...form, time: new Date(event.target.value).toJSON() ?? '' })} required />
          </Field>
        )}
        {form.start === 'sequence' ? (
          <Field label="Sequence number">
            <input class="long" value={form.sequence} onInput={(event) => setForm({ ...form, sub: '', sequence: event.target.value })} required spellcheck={false} />
          </Field>
        ) : byPartition ? (
          <Field label="Partition">
            <input
              class="short"
              inputMode="numeric"
              value={form.partition}
              onInput={(event) => setForm({ ...form, shard: '', partition: event.target.value })}
              required={form.start === 'offset'}
              placeholder={form.start === 'offset' ? '' : 'all'}
            />
          </Field>
        ) : (
          <Field label="Shard">
            <input class="short" inputMode="numeric" value={form.shard} onInput={set('shard')} placeholder="all" />
          </Field>
        )}
        {form.start === 'offset' && (
          <Field label="Offset">
            <input class="offset" inputMode="numeric" value={form.offset} onInput={set('offset')} required />
          </Field>
        )}
        <Field label="Key">
          <input value={form.key} onInput={set('key')} placeholder="any" spellcheck={false} />
        </Field>
        <Field label="Format of keys">
          <select value={form.keyFormat} onInput={set('keyFormat')}>
            {KEY_FORMATS.map(([value, title]) => (
              <option key={value} value={value}>
                {title}
              </option>
            ))}
          </select>
        </Field>
        <Field label="Text in the data">
          <input value={form.text} onInput={set('text')} placeholder="any" spellcheck={false} />
        </Field>
        <Field label="Header">
          <input value={form.header} onInput={set('header')} placeholder="name=value" spellcheck={false} />
        </Field>
        <Field label="JSON filter (jq)">
          <input class="filter" value={form.json} onInput={set('json')} placeholder={'.status == "paid"'} spellcheck={false} />
        </Field>
        <button class="primary">Search</button>
        <button type="button" aria-pressed={isLive} class="live" onClick={isLive ? stop : follow}>
          Live
        </button>
      </form>
      {error && (
        <p class="notice bad" role="alert">
          {error.message}
        </p>
      )}
      {trouble && (
        <p class="notice warn" role="alert">
          {isLive ? 'Live' : 'The search'} is interrupted, and will continue. {sentence(trouble.message)}
        </p>
      )}
      {found?.missing && (
        <p class="notice warn">
          {found.wanted.start === 'offset' ? `The record at offset ${found.wanted.offset}` : 'The record with this sequence number'} {MISSING[found.missing]}
        </p>
      )}
      {found?.end === 'LIVE' && <LiveNotices found={found} isLive={isLive} />}
      {written && (
        <p class="notice" role="status">
          The record was written to {written.offset ? `partition ${written.partition} at offset ${written.offset}` : `shard ${written.shard}`}.
          {written.otherPartitions?.length > 0 && ` It was also written to these partitions, to reach the older values of its key: ${written.otherPartitions.join(', ')}.`}
        </p>
      )}
      {found?.skipped > 0 && (
        <p class="notice warn">
          The filter skipped {plural(found.skipped, 'record')}. The first was skipped because {found.skipReason}.
        </p>
      )}
      {found?.held && found.wanted && (
        <p class="notice warn">
          The result may be incomplete, because {found.held.reason}.{' '}
          <button onClick={() => search(found.wanted, undefined, found.held.ends)}>Wait and search again</button>
        </p>
      )}
      {found?.wanted && <Export key={`export ${found.turn}`} request={asRequest(stream, found.wanted)} />}
      {found?.records.length > 0 && (
        <Rows
          key={found.turn}
          stream={stream}
          records={found.records}
          withOffsets={isFixed || Boolean(found.wanted?.partition)}
          marked={found.target && { sequence: found.target, sub: Number(found.wanted.sub) || 0 }}
        />
      )}
      {found && !found.records.length && (
        <Empty>{isLive ? 'Waiting for the next record …' : found.end === 'ALL' && !found.held && !found.skipped ? 'No record matches.' : 'Nothing found so far.'}</Empty>
      )}
      <div class="more" role="status">
        {isLive && found?.records.length > 0 && `New records appear at the top, and the list keeps ${count(MAX_FOLLOWED)}.`}
        {!isLive && found?.end === 'LIVE' && 'No longer live.'}
        {!isLive && found?.lookedAt !== undefined && (
          <>
            {isBusy ? 'Searching: so far' : 'Searched'} {plural(found.lookedAt, 'record')} ({bytes(found.bytes)})
            {found.reachedMillis > 0 && `, up to ${timeOfRecord(found.reachedMillis)}`}.{' '}
            {!isBusy && ending(found)}{' '}
            {!isBusy && found.end !== 'ALL' && <button onClick={() => search(found.wanted, found)}>Continue</button>}
          </>
        )}
        {isBusy && !found && (waiting ? `Waiting, because ${waiting.reason} … ` : 'Searching … ')}
        {isBusy && <button onClick={stop}>Stop</button>}
      </div>
      <p class="same">
        <small>Read these records from the command line, oldest first</small>
        <Command>{asCommand(stream, form)}</Command>
      </p>
    </Page>
  );
}
