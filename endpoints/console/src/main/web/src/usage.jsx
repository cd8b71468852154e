import { useState } from 'preact/hooks';
import { bytes, bytesPerSecond, clockTime, duration, plural, rate, short } from './format.js';
import { Panel, useWidth } from './ui.jsx';

export function Figure({ value, label, note, level }) {
  return (
    <div class={`figure ${level ?? ''}`}>
      <b>{value}</b>
      <span>{label}</span>
      {note && <small>{note}</small>}
    </div>
  );
}

/** Formats a number that may be unknown. */
export const known = (value, format) => (value === undefined ? '–' : format(value));

/** Servers count offsets, and do not know how many of them have lost their records to an erasure, compaction or an abort. */
export const STORED_RECORDS = 'Records, at most';
const storedRecords = (records) => (records ? 'at most ' : '') + plural(records, 'record');

export const UsageFigures = ({ usage, refused }) => (
  <>
    <Figure
      value={rate(usage.writtenRecords)}
      label="records/s written"
      level={refused ? 'bad' : ''}
      note={`${bytesPerSecond(usage.writtenBytes)}${refused ? `, ${rate(refused)} records/s rejected` : ''}`}
    />
    <Figure value={rate(usage.readRecords)} label="records/s read" note={bytesPerSecond(usage.readBytes)} />
    <Figure value={known(usage.storedBytes, bytes)} label="stored" note={usage.storedRecords !== undefined && storedRecords(usage.storedRecords)} />
  </>
);

export const Incomplete = ({ servers }) =>
  servers && (
    <p class="notice warn">
      Sizes and rates may be too low, because {servers.length ? servers.join(', ') : 'some servers'} did not report them.
    </p>
  );

const MIN_SECONDS = 60;
const HEIGHT = 120;
const TOP = 18;

/** The intervals of one direction; UsageJson.java describes the arrays. */
const intervals = (points, isRead) =>
  points.map(([age, writtenBytes, writtenRecords, readBytes, readRecords, seconds, written, read]) => ({
    age,
    seconds,
    bytes: isRead ? readBytes : writtenBytes,
    records: isRead ? readRecords : writtenRecords,
    total: isRead ? read : written,
  }));

/** Each interval is a step whose area is its number of records. */
function Chart({ title, steps }) {
  const [ref, width] = useWidth();
  const [pointer, setPointer] = useState();
  const peak = Math.max(0, ...steps.map((step) => step.records));
  const total = steps.reduce((sum, step) => sum + step.total, 0);
  const covered = steps.length ? steps[0].age + steps[0].seconds : 0;
  const span = Math.max(MIN_SECONDS, covered);
  const x = (age) => width - (age / span) * width;
  const y = (value) => HEIGHT - 1 - (peak ? value / peak : 0) * (HEIGHT - 1 - TOP);
  const line = steps.flatMap(({ age, seconds, records }) => [age + seconds, age].map((at) => `${x(at).toFixed(1)},${y(records).toFixed(1)}`)).join(' ');
  const pointed = steps.find(({ age, seconds }) => x(age + seconds) <= pointer && pointer <= x(age));
  const now = Date.now();
  return (
    <Panel title={title} aside={covered > 0 && `${plural(total, 'record')} in the last ${duration(covered * 1000)}`}>
      <figure class="rates" ref={ref} onPointerMove={(event) => setPointer(event.offsetX)} onPointerLeave={() => setPointer(undefined)}>
        <svg width={width} height={HEIGHT} role="img" aria-label={`${title}: a peak of ${rate(peak)} records per second since ${clockTime(now - span * 1000)}`}>
          <line class="grid" x1="0" x2={width} y1={TOP} y2={TOP} />
          <line class="grid" x1="0" x2={width} y1={(HEIGHT + TOP) / 2} y2={(HEIGHT + TOP) / 2} />
          {steps.length > 0 && <polygon points={`${x(covered)},${HEIGHT} ${line} ${x(steps.at(-1).age)},${HEIGHT}`} />}
          <polyline points={line} />
          {pointed && <circle cx={pointer} cy={y(pointed.records)} r="3.5" />}
          <text x="2" y="12">
            {rate(peak)} records/s
          </text>
          {pointed && (
            <text class="pointed" x={width - 2} y="12">
              {short(pointed.total)} records in {duration(pointed.seconds * 1000)}, {bytesPerSecond(pointed.bytes)}
            </text>
          )}
        </svg>
        <figcaption aria-hidden="true">
          <span>{duration(span * 1000)} ago</span>
          <span>now</span>
        </figcaption>
      </figure>
    </Panel>
  );
}

export const TrafficCharts = ({ points }) => (
  <div class="columns">
    <Chart title="Writes" steps={intervals(points, false)} />
    <Chart title="Reads" steps={intervals(points, true)} />
  </div>
);
