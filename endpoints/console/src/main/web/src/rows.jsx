// The records that a search has found, and one of them in full.
import { useEffect, useState } from 'preact/hooks';
import { get } from './api.js';
import { bytes, count, plural, shardId, timeOfRecord } from './format.js';
import { indented } from './json.js';
import { streamPath } from './router.jsx';
import { Copy, Table } from './ui.jsx';

/** Some producers send nanoseconds, which exceed the range of a date. */
const MAX_DATE = 8.64e15;

const asBytes = (base64) => Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));

const MAX_HEX = 4096;

function hexDump(data) {
  const lines = [];
  for (let at = 0; at < Math.min(data.length, MAX_HEX); at += 16) {
    const row = [...data.slice(at, at + 16)];
    const hex = row.map((byte) => byte.toString(16).padStart(2, '0')).join(' ');
    const text = row.map((byte) => (byte >= 32 && byte < 127 ? String.fromCharCode(byte) : '·')).join('');
    lines.push(`${at.toString(16).padStart(6, '0')}  ${hex.padEnd(47)}  ${text}`);
  }
  return lines.join('\n') + (data.length > MAX_HEX ? `\n… ${count(data.length - MAX_HEX)} more bytes` : '');
}

const Headers = ({ record }) => (
  <div class="headers">
    <Table label="Headers" head={['Header', 'Value']}>
      {record.headers.map(({ name, value, integer }, index) => (
        <tr key={index}>
          <td>{name}</td>
          <td>
            {value === null || value === '' ? <i class="soft">{value === null ? 'null' : 'empty'}</i> : value}
            {integer && <span class="soft"> (integer {integer})</span>}
          </td>
        </tr>
      ))}
    </Table>
    {record.headerCount > record.headers.length && <p class="soft">and {count(record.headerCount - record.headers.length)} more</p>}
  </div>
);

function RecordDetail({ stream, row }) {
  const [record, setRecord] = useState();
  const [error, setError] = useState();
  const [view, setView] = useState();
  const [isUnpacked, setUnpacked] = useState(true);
  const place = { name: stream, sequence: row.sequence, sub: row.sub };
  useEffect(() => {
    get('record', place).then(setRecord, setError);
  }, []);
  if (!record) return <p class="notice">{error?.message ?? 'Loading …'}</p>;
  // The row has the key in the chosen format, but only the beginning of a long one.
  const keyOf = row.keyFormat === record.keyFormat ? record : row;
  const shown = (isUnpacked && (record.decoded ?? record.decompressed)) || record;
  const data = asBytes(shown.data);
  const text = new TextDecoder().decode(data);
  const json = shown.readable && !shown.cut ? indented(text) : undefined;
  const views = [json !== undefined && ['json', 'JSON', json], ['text', 'Text', text], ['hex', 'Hex', hexDump(data)]].filter(Boolean);
  const chosen = views.find(([name]) => name === (view ?? (shown.readable ? views[0][0] : 'hex'))) ?? views[0];
  return (
    <div class="record">
      <div class="views">
        {views.map(([name, title]) => (
          <button key={name} type="button" class="small" aria-pressed={name === chosen[0]} onClick={() => setView(name)}>
            {title}
          </button>
        ))}
        {(record.decoded ?? record.decompressed) && (
          <button type="button" class="small" aria-pressed={isUnpacked} onClick={() => setUnpacked(!isUnpacked)}>
            {record.decoded ? 'Decode with its schema' : 'Decompress gzip'}
          </button>
        )}
        <Copy text={chosen[2]} />
        <Copy label="Copy link" text={location.origin + streamPath(stream, `/records?start=sequence&sequence=${row.sequence}${row.sub ? `&sub=${row.sub}` : ''}`)} />
        <a class="button small" download href={`/api/record/data?${new URLSearchParams(place)}`}>
          Download
        </a>
      </div>
      {record.isNull ? <p class="soft">The value is null.</p> : <pre tabIndex={0}>{chosen[2]}</pre>}
      {shown.cut && <p class="soft">Only the first {bytes(data.length)} are shown. Download the record to get all of it.</p>}
      {record.corruptGzip && <p class="warn">The data begins like gzip, but it is corrupt or incomplete.</p>}
      {record.undecodable && <p class="soft">The data begins like a record with a schema, but {record.undecodable}.</p>}
      {record.headerCount > 0 && <Headers record={record} />}
      <dl>
        {record.keyFormat && (
          <>
            <dt>Key</dt>
            <dd class="mono">
              {keyOf.key} <Copy text={keyOf.key} />{' '}
              <span class="soft">
                ({keyOf.keyFormat}
                {keyOf.keyFormat === 'schema' && record.keySchemaId && `, ID ${record.keySchemaId}`})
              </span>
            </dd>
          </>
        )}
        {row.offset && (
          <>
            <dt>Kafka offset</dt>
            <dd>
              {row.offset} in partition {row.partition}
            </dd>
          </>
        )}
        <dt>Sequence number</dt>
        <dd class="mono">
          {record.sequence} <Copy text={record.sequence} />
        </dd>
        <dt>Shard</dt>
        <dd>{shardId(record.shard)}</dd>
        {record.aggregated > 0 && (
          <>
            <dt>Aggregate</dt>
            <dd>
              record {count(record.sub + 1)} of {count(record.aggregated)}
            </dd>
          </>
        )}
        {record.timestamp !== undefined && (
          <>
            <dt>Producer timestamp</dt>
            <dd>{record.timestamp < MAX_DATE ? timeOfRecord(record.timestamp) : record.timestamp}</dd>
          </>
        )}
        {record.explicitHashKey && (
          <>
            <dt>Explicit hash key</dt>
            <dd class="mono">{record.explicitHashKey}</dd>
          </>
        )}
      </dl>
    </div>
  );
}

const idOf = (record) => `${record.sequence} ${record.sub}`;

/** `marked` is the record that a link has named, with its `sequence` and `sub`. */
export function Rows({ stream, records, withOffsets, marked }) {
  const [open, setOpen] = useState(marked && idOf(marked));
  return (
    <div class="scroll records" tabIndex={0} role="group" aria-label="Records">
      <table>
        <thead>
          <tr>
            <th scope="col">Arrival time</th>
            <th scope="col">Key</th>
            <th scope="col">Data</th>
            <th scope="col" class="number">
              Size
            </th>
            <th scope="col" class="number">
              {withOffsets ? 'Partition' : 'Shard'}
            </th>
            {withOffsets && (
              <th scope="col" class="number">
                Offset
              </th>
            )}
          </tr>
        </thead>
        <tbody>
          {records.flatMap((record) => {
            const id = idOf(record);
            const isOpen = open === id;
            const toggle = () => setOpen(isOpen ? undefined : id);
            const row = (
              <tr key={id} class={isOpen ? 'open' : ''} aria-current={marked && id === idOf(marked) ? 'true' : undefined} onClick={toggle}>
                <td class="time">
                  <button type="button" class="bare" aria-expanded={isOpen}>
                    {timeOfRecord(record.millis)}
                  </button>
                </td>
                <td class="key">{record.key}</td>
                <td class="data">
                  {record.gzip && <span class="badge">gzip</span>}
                  {record.decoded && <span class="badge">decoded</span>}
                  {record.headerCount > 0 && <span class="badge">{plural(record.headerCount, 'header')}</span>}
                  {record.isNull && <span class="soft">null</span>}
                  {record.text ?? <span class="soft">{record.hex.replaceAll(/(..)/g, '$1 ')}</span>}
                </td>
                <td class="number">{bytes(record.size)}</td>
                <td class="number">{withOffsets ? record.partition : record.shard}</td>
                {withOffsets && <td class="number">{record.offset}</td>}
              </tr>
            );
            return isOpen
              ? [
                  row,
                  <tr key={`${id} detail`} class="detail">
                    <td colSpan={withOffsets ? 6 : 5}>
                      <RecordDetail stream={stream} row={record} />
                    </td>
                  </tr>,
                ]
              : [row];
          })}
        </tbody>
      </table>
    </div>
  );
}
