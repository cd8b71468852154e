import { useEffect, useRef, useState } from 'preact/hooks';
import { pause, persist } from './api.js';
import { plural, sentence } from './format.js';

/** The browser holds the whole file in memory. */
const MAX_RECORDS = 100_000;
const MAX_BYTES = 100e6;
const BUSY_MILLIS = 500;

function save(parts, name) {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob(parts, { type: 'application/octet-stream' }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

function outcome({ held, skipped }) {
  if (held) return `The export may be incomplete, because ${held.reason}.`;
  return skipped ? 'The export lacks any matches among the skipped records.' : 'The export is complete.';
}

/** Repeats the search that `request` describes, and saves all matches. */
export function Export({ request }) {
  const [{ isRunning, message, isBad }, setState] = useState({});
  const [trouble, setTrouble] = useState();
  const wish = useRef();
  useEffect(() => () => (wish.current = 'discard'), []);
  const run = async (format) => {
    wish.current = 'continue';
    const isWanted = () => wish.current === 'continue';
    // JSON Lines can be replayed, and the newest value of a key must then come last.
    const isReversed = format === 'jsonl' && request.direction === 'backward';
    const parts = [];
    let part, held;
    let [records, scanned, skipped, size, ending] = [0, 0, 0, 0, ''];
    try {
      while (!ending) {
        setState({ isRunning: true, message: `Exporting: ${plural(records, 'match', 'matches')} in ${plural(scanned, 'record')} …` });
        part = await persist('export', { ...request, positions: part?.positions, uid: part?.uid, format, first: !parts.length }, isWanted, setTrouble);
        if (!part) break;
        parts.push(new Blob([isReversed ? part.text.split(/(?<=\n)/).reverse().join('') : part.text]));
        held ??= part.held;
        records += part.count;
        scanned += part.lookedAt;
        skipped += part.skipped;
        size += parts.at(-1).size;
        if (part.end === 'ALL') ending = outcome({ held, skipped });
        else if (records >= MAX_RECORDS || size >= MAX_BYTES) ending = 'The export stopped at its size limit. Use the command line for more.';
        else if (part.end === 'BUSY') await pause(BUSY_MILLIS);
      }
    } catch (error) {
      setState({ isBad: true, message: `The export failed: ${error.message}` });
      return;
    }
    if (wish.current === 'discard') return;
    setTrouble(undefined);
    save(isReversed ? parts.reverse() : parts, `${request.stream}.${format}`);
    setState({
      isBad: Boolean(held),
      message: `Exported ${plural(records, 'record')}${skipped ? ` and skipped ${plural(skipped, 'record')}` : ''}. ${ending || 'You stopped the export early.'}`,
    });
  };
  return (
    <div class="actions export">
      <span role="status" class={isBad ? 'bad' : 'soft'}>
        {message} {trouble && `It is interrupted, and will continue. ${sentence(trouble.message)}`}
      </span>
      {isRunning ? (
        <button type="button" class="small" onClick={() => (wish.current = 'save')}>
          Stop and save
        </button>
      ) : (
        <>
          <button type="button" class="small" onClick={() => run('jsonl')}>
            Export JSON Lines
          </button>
          <button type="button" class="small" onClick={() => run('csv')}>
            Export CSV
          </button>
        </>
      )}
    </div>
  );
}
