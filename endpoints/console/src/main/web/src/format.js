// Numbers and times as the browser's language has them.

const number = new Intl.NumberFormat(undefined, { maximumFractionDigits: 1 });
const tiny = new Intl.NumberFormat(undefined, { maximumSignificantDigits: 1 });
const whole = new Intl.NumberFormat(undefined, { maximumFractionDigits: 0 });
const compact = new Intl.NumberFormat(undefined, { notation: 'compact', maximumFractionDigits: 1 });
const percentage = new Intl.NumberFormat(undefined, { style: 'percent', maximumFractionDigits: 0 });
const small = new Intl.NumberFormat(undefined, { style: 'percent', maximumSignificantDigits: 1 });
const moment = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'medium' });
const exact = new Intl.DateTimeFormat(undefined, {
  month: 'numeric',
  day: 'numeric',
  hour: '2-digit',
  minute: '2-digit',
  second: '2-digit',
  fractionalSecondDigits: 3,
});
const clock = new Intl.DateTimeFormat(undefined, { hour: '2-digit', minute: '2-digit' });

const units = new Map();

function withUnit(value, unit, digits = value < 10 ? 1 : 0) {
  const name = `${unit} ${digits}`;
  if (!units.has(name)) {
    units.set(
      name,
      new Intl.NumberFormat(undefined, { style: 'unit', unit, unitDisplay: 'short', maximumFractionDigits: digits }),
    );
  }
  return units.get(name).format(value);
}

const SIZES = ['byte', 'kilobyte', 'megabyte', 'gigabyte', 'terabyte', 'petabyte'];

function size(bytes, suffix) {
  let power = 0;
  let value = bytes;
  while (value >= 999.5 && power < SIZES.length - 1) {
    value /= 1000;
    power++;
  }
  // Browsers write "140 byte".
  if (!power) return `${whole.format(value)} ${suffix ? 'B/s' : 'B'}`;
  return withUnit(value, SIZES[power] + suffix, value < 10 ? 1 : 0);
}

export const count = (value) => whole.format(value);
export const short = (value) => (value < 10_000 ? whole : compact).format(value);
export const rate = (value) => (value > 0 && value < 0.1 ? tiny : value < 10 ? number : value < 10_000 ? whole : compact).format(value);
export const percent = (value) => (value > 0 && value < 0.01 ? small : percentage).format(value);
export const bytes = (value) => size(value, '');
export const bytesPerSecond = (value) => size(value, '-per-second');
export const time = (millis) => moment.format(millis);
export const timeOfRecord = (millis) => exact.format(millis);
export const clockTime = (millis) => clock.format(millis);

export const zone = moment.resolvedOptions().timeZone;

/** 350 ms, 4.2 s, 12 min, 3 hr, 5 days. */
export function duration(millis) {
  if (millis < 1000) return withUnit(millis, 'millisecond', 0);
  const seconds = millis / 1000;
  if (seconds < 100) return withUnit(seconds, 'second');
  if (seconds < 6000) return withUnit(seconds / 60, 'minute');
  if (seconds < 48 * 3600) return withUnit(seconds / 3600, 'hour');
  return withUnit(seconds / 86_400, 'day');
}

/** The retention period of a stream that keeps its records forever, in seconds. */
export const FOREVER = 36_500 * 86_400;

export const retention = (seconds) => (seconds >= FOREVER ? 'forever' : duration(seconds * 1000));

/** As the command line takes it: 36h, 7d. */
export const durationArgument = (hours) => (hours % 24 ? `${hours}h` : `${hours / 24}d`);

/** One word of a shell command. */
export const word = (text) => (/^[\w./:@=,+-]+$/.test(text) ? text : `'${String(text).replaceAll("'", "'\\''")}'`);

/** The options that have a value. The = keeps a value that begins with a hyphen from being read as an option. */
export const options = (values) =>
  Object.entries(values)
    .flatMap(([name, value]) => [value].flat().filter(Boolean).map((one) => ` --${name}${/^[-@]/.test(one) ? '=' : ' '}${word(one)}`))
    .join('');

export const plural = (value, one, many = `${one}s`) => `${count(value)} ${value === 1 ? one : many}`;

/** Ends a message of the servers with a period, so that another sentence can follow. */
export const sentence = (text) => (/[.?!]$/.test(text) ? text : `${text}.`);

export const shardId = (shard) => `shardId-${String(shard).padStart(12, '0')}`;
