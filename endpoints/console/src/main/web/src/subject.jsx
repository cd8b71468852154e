import { useState } from 'preact/hooks';
import { time, word } from './format.js';
import { navigate, schemaPath } from './router.jsx';
import { Action, Copy, Delete, Page, Panel, Stale, Table } from './ui.jsx';

export const formats = { columns: 'Column list', avro: 'Avro', protobuf: 'Protobuf', json: 'JSON Schema' };

const levels = ['backward', 'backward-transitive', 'forward', 'forward-transitive', 'full', 'full-transitive', 'none'];
const constant = (text) => text.toUpperCase().replaceAll('-', '_');

export const source = (format, text, references = []) => ({ type: `SCHEMA_TYPE_${constant(format)}`, text, references });
export const textField = (value) => ({ name: 'text', label: 'Definition', type: 'textarea', rows: 16, value });

const Difference = ({ lines }) => (
  <pre tabindex="0">
    {lines.map((line, i) => {
      const Line = { '+': 'ins', '-': 'del' }[line[0]] ?? 'span';
      return <Line key={i}>{`${line}\n`}</Line>;
    })}
  </pre>
);

function Verdict({ level, problems = [] }) {
  const name = level.replace('COMPATIBILITY_LEVEL_', '').toLowerCase().replace('_', '-');
  return (
    <div class={problems.length ? 'notice bad' : 'notice'} role="status">
      The change is {problems.length ? 'incompatible' : 'compatible'} ({name}). Nothing was stored.
      {problems.length > 0 && (
        <ul>
          {problems.map((problem) => (
            <li key={problem}>{problem}</li>
          ))}
        </ul>
      )}
    </div>
  );
}

/** An Avro, Protobuf or JSON schema with its versions. `choose` selects the version to show and the one to compare it with. */
export function Subject({ subject, error, reload, choose }) {
  const { name, shown, versions, may } = subject;
  const [checked, setChecked] = useState();
  const options = [`--format ${shown.format}`, ...shown.references.map((it) => `--reference ${word(`${it.name}=${it.subject}:${it.version}`)}`)].join(' ');
  const change = {
    fields: [textField(checked?.text ?? shown.text)],
    request: ({ text }) => ({ subject: name, source: source(shown.format, text, shown.references) }),
  };
  const actions = (
    <>
      <Action
        {...change}
        may
        label="Check a change"
        title={`Check a change to ${name}`}
        run="RegistryService/CheckSchema"
        command={() => `schema check ${word(name)} FILE ${options}`}
        submit="Check"
        onDone={(verdict, { text }) => setChecked({ verdict, text })}
      />
      <Action
        {...change}
        may={may.register}
        label="Add a version"
        title={`Add a version to ${name}`}
        run="RegistryService/RegisterSchema"
        command={() => `schema put ${word(name)} FILE ${options}`}
        submit="Save"
        onDone={({ version }) => {
          setChecked(undefined);
          choose({ version });
          reload();
        }}
      />
      <Action
        may={may.configure}
        label="Set the compatibility"
        title={`Set the compatibility of ${name}`}
        run="RegistryService/UpdateRegistryConfig"
        fields={[{ name: 'level', label: 'Level', value: subject.compatibility, options: levels.map((level) => [level, level]) }]}
        request={({ level }) => ({ subject: name, compatibility: `COMPATIBILITY_LEVEL_${constant(level)}` })}
        command={({ level }) => `schema config ${word(name)} --compatibility ${level}`}
        submit="Save"
        onDone={() => {
          setChecked((before) => before && { text: before.text });
          reload();
        }}
      />
      <Delete
        what="schema"
        name={name}
        may={may.remove}
        text="All versions are hidden. Records that carry their IDs stay readable."
        run="RegistryService/DeleteSubject"
        request={() => ({ subject: name })}
        command={() => `schema delete ${word(name)}`}
        onDone={() => navigate('/schemas')}
      />
    </>
  );
  const others = (
    <select aria-label="Compare with" value={shown.with ?? ''} onInput={(event) => choose({ version: shown.version, with: event.target.value })}>
      {versions.map(({ version }) => version !== shown.version && <option key={version} value={version}>Since version {version}</option>)}
    </select>
  );
  return (
    <Page title={name} trail={[['Schemas', '/schemas']]} actions={actions}>
      <Stale error={error} />
      {checked?.verdict && <Verdict {...checked.verdict} />}
      <div class="columns">
        <Panel title={`Version ${shown.version}`} aside={<Copy text={shown.text} />}>
          <pre tabindex="0">{shown.text}</pre>
        </Panel>
        <Panel title="Changes" aside={versions.length > 1 && others}>
          {shown.difference ? <Difference lines={shown.difference} /> : <p class="soft">This is the first version.</p>}
        </Panel>
        <Panel title="Versions">
          <Table label="Versions of the schema" head={['Version', '>ID', '-Registered']}>
            {[...versions].reverse().map(({ version, id, updatedMillis }) => (
              <tr key={version}>
                <td>
                  <button type="button" aria-pressed={version === shown.version} onClick={() => choose({ version })}>
                    Version {version}
                  </button>
                </td>
                <td class="number">{id}</td>
                <td class="extra">{time(updatedMillis)}</td>
              </tr>
            ))}
          </Table>
        </Panel>
        <Panel title="Details">
          <dl>
            <dt>Format</dt>
            <dd>{formats[shown.format]}</dd>
            <dt>ID</dt>
            <dd>{shown.id}</dd>
            <dt>GUID</dt>
            <dd>{shown.guid}</dd>
            <dt>Compatibility</dt>
            <dd>{subject.compatibility}</dd>
            <dt>Mode</dt>
            <dd>{subject.mode}</dd>
            {shown.references.length > 0 && <dt>References</dt>}
            {shown.references.length > 0 && (
              <dd>
                {shown.references.map((it) => (
                  <div key={it.name}>
                    {it.name}: <a href={schemaPath(it.subject)}>{it.subject}</a>, version {it.version}
                  </div>
                ))}
              </dd>
            )}
          </dl>
        </Panel>
      </div>
    </Page>
  );
}
