import { useEffect, useRef, useState } from 'preact/hooks';
import { post } from './api.js';
import { plural } from './format.js';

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

/** Exports all matches of a search, starting where the search did. `request` has those positions, and `held` what the search could not read. */
export function Export({ request, held }) {
  const [{ isRunning, message, isBad }, setState] = useState({});
  const wish = useRef();
  useEffect(() => () => (wish.current = 'discard'), []);
  const run = async (format) => {
    wish.current = 'continue';
    // JSON Lines can be replayed, and the newest value of a key must then come last.
    const isReversed = format === 'jsonl' && request.direction === 'backward';
    const parts = [];
    let { positions } = request;
    let [records, scanned, skipped, size, ending] = [0, 0, 0, 0, ''];
    try {
      while (wish.current === 'continue' && !ending) {
        setState({ isRunning: true, message: `Exporting: ${plural(records, 'match', 'matches')} in ${plural(scanned, 'record')} …` });
        const part = await post('export', { ...request, positions, format, first: !parts.length });
        parts.push(new Blob([isReversed ? part.text.split(/(?<=\n)/).reverse().join('') : part.text]));
        positions = part.positions;
        records += part.count;
        scanned += part.lookedAt;
        skipped += part.skipped;
        size += parts.at(-1).size;
        if (part.end === 'ALL') ending = held ? `The export may be incomplete, because ${held.reason}.` : 'The export is complete.';
        else if (records >= MAX_RECORDS || size >= MAX_BYTES) ending = 'The export stopped at its size limit. Use the command line for more.';
        else if (part.end === 'BUSY') await new Promise((resolve) => setTimeout(resolve, BUSY_MILLIS));
      }
    } catch (error) {
      setState({ isBad: true, message: `The export failed: ${error.message}` });
      return;
    }
    if (wish.current === 'discard') return;
    save(isReversed ? parts.reverse() : parts, `${request.stream}.${format}`);
    setState({
      message: `Exported ${plural(records, 'record')}${skipped ? ` and skipped ${plural(skipped, 'record')}` : ''}. ${ending || 'You stopped the export early.'}`,
    });
  };
  return (
    <div class="actions export">
      <span role="status" class={isBad ? 'bad' : 'soft'}>
        {message}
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
