// What removes records or keeps them from being removed. RemovalPages.java provides the data.
import { useState } from 'preact/hooks';
import { usePoll } from './api.js';
import { count, duration, durationArgument, plural, time, word } from './format.js';
import { deliveryPath, navigate, streamPath } from './router.jsx';
import { More, Search } from './streams.jsx';
import { isFixed } from './topic.jsx';
import { Action, Empty, Folded, Page, Stale, State, Table, Waiting } from './ui.jsx';

const HOUR = 3_600_000;

/** Says what the deletion of a stream keeps. Older servers do not report the period. */
export function deletionText({ keptMillis, consumers }) {
  const registered = consumers?.length ? ` It has ${plural(consumers.length, 'registered consumer')}.` : '';
  if (keptMillis === 0) return `This permanently deletes all of its records.${registered}`;
  if (keptMillis === undefined) return `Unless the cluster keeps deleted streams, this permanently deletes all of its records.${registered}`;
  return `The cluster keeps its records for ${duration(keptMillis)}, unless it needs the space. Until then, an administrator can bring it back under Deleted streams.${registered}`;
}

/** A change of the period alone needs fewer permissions as a call of the Kinesis API. */
function undoing(stream) {
  const { name, may, grace } = stream;
  const configs = Object.entries(grace.undo);
  const millis = Number(grace.undo['retention.ms']);
  if (configs.length === 1 && !isFixed(stream) && millis > 0 && millis % HOUR === 0) {
    return {
      may: may.lengthen,
      text: `The retention period will be ${duration(millis)} again.`,
      run: 'AdminService/UpdateRetention',
      request: () => ({ streamName: name, retentionSeconds: millis / 1000, direction: 'INCREASE' }),
      command: () => `stream retention ${word(name)} ${durationArgument(millis / HOUR)}`,
    };
  }
  const settings = configs.map((config) => config.join('='));
  return {
    may: may.configure && configs.length > 0,
    text: `This sets ${settings.join(', ')}, which keeps the records that the former limits kept.`,
    run: 'TopicService/ConfigureTopic',
    request: () => ({ name, set: grace.undo }),
    command: () => [`topic configure ${word(name)}`, ...settings.map(word)].join(' --config '),
  };
}

/** Stricter limits that do not apply yet. */
export function GraceNotice({ stream, reload }) {
  const { name, may, grace } = stream;
  if (!grace) return null;
  return (
    <div class="notice warn">
      The new limits of this stream apply from {time(grace.endMillis)}, and then delete records. Until then, you can undo the change.{' '}
      <Action {...undoing(stream)} label="Undo the change" kind="small" title={`Keep the records of ${name}`} submit="Undo the change" onDone={reload} />{' '}
      <Action
        may={may.endGrace}
        label="Delete them now"
        kind="small quiet-danger"
        title={`Apply the new limits of ${name}`}
        text="This permanently deletes the records beyond the new limits."
        destroys={name}
        run="AdminService/EndRetentionGrace"
        request={() => ({ streamName: name })}
        command={() => `stream retention ${word(name)} --now`}
        submit="Delete the records"
        onDone={reload}
      />
    </div>
  );
}

function Holder({ holder }) {
  const [, kind, name] = /^(delivery|function)\.(.*)$/.exec(holder) ?? [];
  return kind ? <a href={kind === 'delivery' ? deliveryPath(name) : '/functions'}>{`The ${kind} ${name}`}</a> : holder;
}

/** The readers that keep records beyond the limits, and those whose hold was given up. */
export function HoldNotices({ stream: { name, holds, holdsRejectWrites }, reload }) {
  return (
    <>
      {holdsRejectWrites && <p class="notice bad">Writes are rejected, because held records are on a disk that is filling.</p>}
      {holds
        .filter(({ released, records }) => released || records > 0)
        .map(({ holder, released, records, may }) => (
          <div key={holder} class="notice warn">
            <Holder holder={holder} />{' '}
            {released
              ? 'has no hold, so records can expire before it has read them.'
              : `holds up to ${plural(records, 'expired record')} that it has not read. Resume, repair or delete it to free the space.`}{' '}
            <Action
              may={may}
              keepsTarget
              label={released ? 'Restore the hold' : 'Give up the hold'}
              kind={released ? 'small' : 'small quiet-danger'}
              title={`${released ? 'Restore' : 'Give up'} the hold of ${holder}`}
              text={released ? 'Records will be kept until it has read them.' : 'This permanently deletes the expired records that it has not read.'}
              destroys={released ? undefined : name}
              run="AdminService/SetRetentionHold"
              request={() => ({ streamName: name, holder, released: !released })}
              command={() => `stream hold ${word(name)} ${word(holder)} ${released ? 'on' : 'off'}`}
              submit={released ? 'Restore' : 'Give up the records'}
              onDone={reload}
            />
          </div>
        ))}
    </>
  );
}

function ErasureState({ state, mirrorsBehind }) {
  if (state === 'STATE_RESTORED') return <State level="bad">repeating after a restore</State>;
  if (state !== 'STATE_APPLIED') return <State level="warn">applying</State>;
  return mirrorsBehind ? <State level="warn">waiting for {plural(mirrorsBehind, 'mirror')}</State> : <State level="good">applied here</State>;
}

function ErasureTable({ name }) {
  const { data, error } = usePoll('erasures', { name }, 15);
  if (!data) return <Waiting error={error} />;
  if (!data.hasLedger) return <Empty>The cluster lists erasures once its upgrade is finalized.</Empty>;
  return (
    <>
      <Stale error={error} />
      {data.erasures.length ? (
        <Table label="Erasures" head={['Time', '>Keys', 'State']} cards>
          {data.erasures.map((erasure) => (
            <tr key={erasure.number}>
              <td>{time(erasure.millis)}</td>
              <td class="number">{count(erasure.keys)}</td>
              <td>
                <ErasureState {...erasure} />
              </td>
            </tr>
          ))}
        </Table>
      ) : (
        <Empty>The ledger has no erasures of this stream.</Empty>
      )}
      <p class="soft">
        {data.all > data.erasures.length && `These are the latest ${count(data.erasures.length)} of ${count(data.all)}. `}
        Servers do not store the erased keys. <code>millrace erasure list</code> also shows which backups lack an erasure.
      </p>
    </>
  );
}

/** The ledger can be long, so it is only read on request. */
export const Erasures = ({ stream: { name, may } }) =>
  may.listErasures && (
    <Folded title="Erasures">
      <ErasureTable name={name} />
    </Folded>
  );

function DeletedRow({ stream: { name, uid, shards, deletedMillis, purgeMillis, may }, reload }) {
  return (
    <tr>
      <td>{name}</td>
      <td class="number extra">{count(shards)}</td>
      <td>{time(deletedMillis)}</td>
      <td>{time(purgeMillis)}</td>
      <td class="buttons">
        <Action
          may={may.undelete}
          label="Undelete"
          kind="small"
          title={`Bring ${name} back`}
          text="It returns with its records, configs and consumer group offsets. Restart the applications that stopped at its deletion."
          run="OperationsService/UndeleteStream"
          fields={[{ name: 'as', label: 'Name', value: name, required: true, hint: 'Under another name, the policies and ACLs of that name apply.' }]}
          request={({ as }) => ({ streamName: name, streamUid: uid, newName: as === name ? '' : as })}
          command={({ as }) => `stream undelete ${word(name)} --uid ${uid}${as === name ? '' : ` --as ${word(as || 'NAME')}`}`}
          submit="Undelete"
          onDone={(_, { as }) => navigate(streamPath(as))}
        />
        <Action
          may={may.purge}
          label="Purge"
          kind="small quiet-danger"
          title={`Purge ${name}`}
          text={`This permanently removes the records of the stream that was deleted on ${time(deletedMillis)}.`}
          destroys={name}
          run="OperationsService/PurgeStream"
          request={() => ({ streamName: name, streamUid: uid })}
          command={() => `stream purge ${word(name)} --uid ${uid}`}
          submit="Purge the stream"
          onDone={reload}
        />
      </td>
    </tr>
  );
}

export function DeletedStreams() {
  const [text, setText] = useState('');
  const [most, setMost] = useState(100);
  const { data, error, reload } = usePoll('deleted-streams', { q: text, most });
  return (
    <Page title="Deleted streams" trail={[['Streams', '/streams']]}>
      <div class="tools">
        <Search label="Find a deleted stream" onChange={setText} />
      </div>
      <Stale error={data && error} />
      {!data ? (
        <Waiting error={error} />
      ) : data.streams.length ? (
        <>
          <Table label="Deleted streams" head={['Name', '->Shards', 'Deleted', 'Kept until', 'Actions']} cards>
            {data.streams.map((stream) => (
              <DeletedRow key={stream.uid} stream={stream} reload={reload} />
            ))}
          </Table>
          <More shown={data.streams.length} matching={data.matching} onMore={() => setMost(most + 200)} />
          <p class="more">The cluster purges a stream earlier if it needs the disk space or the shards.</p>
        </>
      ) : (
        <Empty>{data.all ? 'No deleted stream matches.' : 'There are no deleted streams that can be brought back.'}</Empty>
      )}
    </Page>
  );
}
