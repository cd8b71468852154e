import { createContext } from 'preact';
import { useContext, useEffect, useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { call } from './api.js';
import { percent, sentence } from './format.js';

/** Who looks, and at which cluster. */
export const Me = createContext({});

export function Page({ title, trail, actions, children }) {
  useEffect(() => {
    document.title = `${title} · Millrace`;
  }, [title]);
  return (
    <main id="main">
      <header class="page">
        <h1>
          {trail?.map(([text, path]) => (
            <span key={path} class="trail">
              <a href={path}>{text}</a> <span aria-hidden="true">/</span>{' '}
            </span>
          ))}
          {title}
        </h1>
        <div class="actions">{actions}</div>
      </header>
      {children}
    </main>
  );
}

export function Panel({ title, aside, children, ...rest }) {
  const id = useId();
  return (
    <section class="panel" aria-labelledby={id} {...rest}>
      <header>
        <h2 id={id}>{title}</h2>
        {aside && <div class="aside">{aside}</div>}
      </header>
      {children}
    </section>
  );
}

/** A part of a panel that is rendered only while it is open. */
export function Folded({ title, children }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <details class="folded" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{title}</summary>
      {isOpen && children}
    </details>
  );
}

/** Until there is data, or when there is none to be had. */
export function Waiting({ error }) {
  return error ? (
    <p class="notice bad" role="alert">
      {error.message}
    </p>
  ) : (
    <p class="notice soft" role="status">
      Loading …
    </p>
  );
}

/** Says that what is shown has stopped changing. */
export const Stale = ({ error }) =>
  error ? (
    <p class="notice warn" role="alert">
      Not up to date: {error.message}
    </p>
  ) : null;

export const Empty = ({ children }) => <p class="empty">{children}</p>;

/** What titles of columns say of them: '>' has numbers, '-' is left out on a phone. Cells have the classes. */
function columnClass(title) {
  return [title.includes('>') && 'number', title.startsWith('-') && 'extra'].filter(Boolean).join(' ') || undefined;
}

const columnTitle = (title) => title.replace(/^-?>?/, '');

/** A table that scrolls by itself where the window is narrow. With `cards`, its rows wrap there instead, and each cell has its title. */
export function Table({ label, head, cards, children }) {
  const ref = useRef();
  useLayoutEffect(() => {
    if (!cards) return;
    for (const row of ref.current.tBodies[0].rows) {
      for (const cell of row.cells) cell.dataset.title = columnTitle(head[cell.cellIndex] ?? '');
    }
  });
  return (
    <div class="scroll" tabIndex={0} role="group" aria-label={label}>
      <table ref={ref} class={cards ? 'cards' : undefined}>
        <thead>
          <tr>
            {head.map((title) => (
              <th key={title} scope="col" class={columnClass(title)}>
                {columnTitle(title)}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>{children}</tbody>
      </table>
    </div>
  );
}

/** Part of a whole, as a bar and as text. */
export function Use({ value }) {
  const level = value >= 1 ? 'bad' : value >= 0.8 ? 'warn' : '';
  return (
    <span class={`use ${level}`}>
      <span class="bar" aria-hidden="true">
        <span style={{ width: `${Math.min(1, value) * 100}%` }} />
      </span>
      {percent(value)}
    </span>
  );
}

export const State = ({ level = '', children }) => <span class={`state ${level}`}>{children}</span>;

/** The width of an element in pixels. */
export function useWidth() {
  const ref = useRef();
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) => setWidth(Math.floor(entry.contentRect.width)));
    observer.observe(ref.current);
    return () => observer.disconnect();
  }, []);
  return [ref, width];
}

/** Rates of the last hour without words. */
export function Spark({ values }) {
  if (values.length < 2) return null;
  const top = Math.max(...values, 1);
  const at = (value, i) => `${((i / (values.length - 1)) * 98 + 1).toFixed(1)},${(21 - (value / top) * 19).toFixed(1)}`;
  return (
    <svg class="spark" viewBox="0 0 100 22" preserveAspectRatio="none" aria-hidden="true">
      <polyline points={values.map(at).join(' ')} />
    </svg>
  );
}

export function Copy({ text, label = 'Copy' }) {
  const [done, setDone] = useState(false);
  const copy = async () => {
    await navigator.clipboard.writeText(text);
    setDone(true);
    setTimeout(() => setDone(false), 1500);
  };
  // Browsers have no clipboard for pages that came over plain HTTP from another machine.
  return navigator.clipboard ? (
    <button type="button" class="small" onClick={copy}>
      {done ? 'Copied' : label}
    </button>
  ) : null;
}

/** What to type to have the same from the command line. */
export function Command({ children }) {
  const { endpoint } = useContext(Me);
  const line = `millrace ${children}${!endpoint || endpoint === '127.0.0.1:7400' ? '' : ` --endpoint ${endpoint}`}`;
  return (
    <span class="command">
      <code>{line}</code>
      <Copy text={line} />
    </span>
  );
}

export function Field({ label, hint, children }) {
  return (
    <label class="field">
      <span>{label}</span>
      {children}
      {hint && <small>{hint}</small>}
    </label>
  );
}

const UNCERTAIN = 'The change may have been made. Check that before you try again.';

/**
 * A window that does one thing. `fields` are { name, label, value, type, options, hint }, with `when` only for some values of the others;
 * `request` and `command` make the call and the command line, or several of them, from their values; so may `run`, for the name of the call. With `destroys`, that name has to be
 * typed. `via` sends the request instead of `run`. With `Preview`, which gets the `values` and reports through `onReady` whether it shows
 * what they do, nothing is sent before it does. `text` and `destroys` may also be functions of the values. `uncertain` follows an error
 * after which the request may have taken effect.
 */
function Dialog({ title, fields = [], submit, run, via, Preview, request, command, uncertain = UNCERTAIN, onDone, onClose, ...varying }) {
  const [isPreviewed, setPreviewed] = useState(!Preview);
  const ref = useRef();
  const [values, setValues] = useState(Object.fromEntries(fields.map((field) => [field.name, field.value ?? ''])));
  const [typed, setTyped] = useState('');
  const [error, setError] = useState();
  const [isBusy, setBusy] = useState(false);
  const id = useId();
  const given = (value) => (typeof value === 'function' ? value(values) : value);
  const [text, destroys] = [given(varying.text), given(varying.destroys)];
  useEffect(() => ref.current.showModal(), []);
  const send = async (event) => {
    event.preventDefault();
    setBusy(true);
    setError(undefined);
    try {
      const answer = await (via ? via(await request(values)) : call(given(run), await request(values)));
      onDone?.(answer, values);
      onClose();
    } catch (refusal) {
      setError(refusal);
      setBusy(false);
    }
  };
  const set = (name) => (event) => setValues({ ...values, [name]: event.target.value });
  const lines = [command(values)].flat();
  return (
    <dialog ref={ref} class={Preview && 'wide'} onClose={onClose} aria-labelledby={id}>
      <form onSubmit={send}>
        <h2 id={id}>{title}</h2>
        {text && <p>{text}</p>}
        {fields.filter(({ when }) => !when || when(values)).map((field) => (
          <Field key={field.name} label={field.label} hint={field.hint}>
            {field.options ? (
              <select value={values[field.name]} onInput={set(field.name)}>
                {field.options.map(([value, name]) => (
                  <option key={value} value={value}>
                    {name}
                  </option>
                ))}
              </select>
            ) : field.type === 'textarea' ? (
              <textarea rows={field.rows ?? 6} value={values[field.name]} onInput={set(field.name)} spellcheck={false} />
            ) : (
              <input
                type={field.type ?? 'text'}
                value={values[field.name]}
                onInput={set(field.name)}
                min={field.min}
                max={field.max}
                required={field.required}
                autocomplete={field.type === 'password' ? 'new-password' : 'off'}
                spellcheck={false}
              />
            )}
          </Field>
        ))}
        {Preview && <Preview values={values} request={request} onReady={setPreviewed} />}
        {destroys && (
          <Field label={<>Type <b>{destroys}</b> to confirm</>}>
            <input value={typed} onInput={(event) => setTyped(event.target.value)} autocomplete="off" spellcheck={false} />
          </Field>
        )}
        {lines.length > 0 && (
          <p class="same">
            <small>Equivalent command</small>
            {lines.map((line) => (
              <Command key={line}>{line}</Command>
            ))}
          </p>
        )}
        {error && (
          <p class="notice bad" role="alert">
            {error.isUncertain ? `${sentence(error.message)} ${uncertain}` : error.message}
          </p>
        )}
        <footer>
          <button type="button" onClick={onClose}>
            Cancel
          </button>
          <button class={destroys ? 'danger' : 'primary'} disabled={isBusy || !isPreviewed || (destroys && typed !== destroys)}>
            {submit}
          </button>
        </footer>
      </form>
    </dialog>
  );
}

/**
 * A button that opens a dialog; nothing where the viewer may not do it. With `keepsTarget`, an open dialog stays as it was opened,
 * whatever the page learns meanwhile.
 */
export function Action({ may, label, kind = '', keepsTarget, onOpen, ...dialog }) {
  const [opened, setOpened] = useState();
  const open = () => {
    setOpened(dialog);
    onOpen?.();
  };
  return (
    <>
      {Boolean(may) && (
        <button type="button" class={kind} onClick={open}>
          {label}
        </button>
      )}
      {opened && <Dialog {...(keepsTarget ? opened : dialog)} onClose={() => setOpened(undefined)} />}
    </>
  );
}

/** A button that deletes something, once its name has been typed. */
export const Delete = ({ what, name, kind = '', ...dialog }) => (
  <Action
    label="Delete"
    kind={`${kind} quiet-danger`}
    title={`Delete ${name}`}
    destroys={name}
    submit={`Delete the ${what}`}
    {...dialog}
  />
);
