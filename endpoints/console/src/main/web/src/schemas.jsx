import { useState } from 'preact/hooks';
import { usePoll } from './api.js';
import { count, time, word } from './format.js';
import { deliveryPath, navigate, schemaPath } from './router.jsx';
import { formats, source, Subject, textField } from './subject.jsx';
import { Action, Delete, Empty, Page, Panel, Stale, Table, Waiting } from './ui.jsx';

const columnsField = (value) => ({
  name: 'columns',
  label: 'Columns',
  type: 'textarea',
  rows: 10,
  value,
  hint: 'One column per line, such as "id integer" or "total decimal(10,2)".',
});

/** Whether an edit removes or changes a column, whose values deliveries then leave out or convert. */
function dropsColumns(before, after) {
  const columns = (text) => new Set(text.split('\n').map((line) => line.trim().replace(/\s+/g, ' ')));
  const kept = columns(after);
  return [...columns(before)].some((column) => !kept.has(column));
}

const UsedBy = ({ schema }) =>
  schema.deliveries.length ? (
    <span class="actions">
      {schema.deliveries.map((name) => (
        <a key={name} href={deliveryPath(name)}>
          {name}
        </a>
      ))}
    </span>
  ) : (
    <span class="soft">none</span>
  );

export function Schemas() {
  const [prefix, setPrefix] = useState('');
  const { data, error } = usePoll('schemas', { q: prefix });
  const all = data && [...data.schemas.filter(({ name }) => name.startsWith(prefix)), ...data.subjects].sort((a, b) => a.name.localeCompare(b.name));
  const isColumns = ({ format }) => format === 'columns';
  const request = ({ name, format, columns, text }) => ({
    ...(format === 'columns' ? { name, spec: { columns } } : { subject: name, source: source(format, text) }),
    onlyNew: true,
  });
  const options = Object.entries(formats).filter(([format]) => (format === 'columns' ? data?.may.create : data?.may.register));
  const create = (
    <Action
      may={options.length > 0}
      label="Create a schema"
      kind="primary"
      title="Create a schema"
      run={(values) => (isColumns(values) ? 'SchemaService/PutSchema' : 'RegistryService/RegisterSchema')}
      fields={[
        { name: 'name', label: 'Name', required: true, hint: 'Kafka clients use TOPIC-value.' },
        { name: 'format', label: 'Format', value: options[0]?.[0], options },
        { ...columnsField(''), when: isColumns },
        { ...textField(''), when: (values) => !isColumns(values) },
      ]}
      request={request}
      command={({ name, format }) => `schema put ${word(name || 'NAME')} FILE${format === 'columns' ? '' : ` --format ${format}`}`}
      submit="Create"
      onDone={(_, { name }) => navigate(schemaPath(name))}
    />
  );
  const filter = <input type="search" aria-label="Filter by prefix" placeholder="Filter by prefix" value={prefix} onInput={(event) => setPrefix(event.target.value)} />;
  return (
    <Page title="Schemas" actions={<>{filter}{create}</>}>
      <Stale error={data && error} />
      {!data ? (
        <Waiting error={error} />
      ) : all.length ? (
        <Table label="Schemas" head={['Name', 'Format', '->Version', '-Compatibility', 'Deliveries', '-Updated']}>
          {all.map((schema) => (
            <tr key={schema.name}>
              <td>
                <a href={schemaPath(schema.name)}>{schema.name}</a>
              </td>
              <td>{schema.format ? formats[schema.format] : `${formats.columns} (${count(schema.columnCount)})`}</td>
              <td class="number extra">{schema.version}</td>
              <td class="extra">{schema.compatibility}</td>
              <td class="text">{schema.deliveries && <UsedBy schema={schema} />}</td>
              <td class="extra">{time(schema.updatedMillis)}</td>
            </tr>
          ))}
        </Table>
      ) : (
        <Empty>{prefix ? 'No schema has this prefix.' : 'There are no schemas. A schema describes records as Avro, Protobuf, JSON Schema or a list of columns.'}</Empty>
      )}
      {data?.hasMore && <p class="soft">There are more schemas. Type a prefix to find them.</p>}
    </Page>
  );
}

export function Schema({ name }) {
  const [chosen, choose] = useState({});
  const { data: schema, error, reload } = usePoll('schema', { name, ...chosen });
  const trail = [['Schemas', '/schemas']];
  if (!schema)
    return (
      <Page title={name} trail={trail}>
        <Waiting error={error} />
      </Page>
    );
  if (schema.versions) return <Subject subject={schema} error={error} reload={reload} choose={choose} />;
  const actions = (
    <>
      <Action
        may={schema.may.change}
        label="Edit"
        title={`Edit ${name}`}
        text="Deliveries use the new columns starting with their next object. The present columns are not kept."
        destroys={({ columns }) => (dropsColumns(schema.text, columns) ? name : undefined)}
        run="SchemaService/PutSchema"
        fields={[columnsField(schema.text)]}
        request={({ columns }) => ({ name, spec: { columns } })}
        command={() => `schema put ${word(name)} FILE`}
        submit="Save"
        onDone={reload}
      />
      <Delete
        what="schema"
        name={name}
        may={schema.may.remove}
        text="A schema cannot be deleted while a delivery uses it."
        run="SchemaService/DeleteSchema"
        request={() => ({ name })}
        command={() => `schema delete ${word(name)}`}
        onDone={() => navigate('/schemas')}
      />
    </>
  );
  return (
    <Page title={name} trail={trail} actions={actions}>
      <Stale error={error} />
      <div class="columns">
        <Panel title="Columns">
          <Table label="Names and types of the columns" head={['Name', 'Type']}>
            {schema.columns.map((column) => (
              <tr key={column.name}>
                <td>{column.name}</td>
                <td class="text reason">
                  <code>{column.type}</code>
                </td>
              </tr>
            ))}
          </Table>
        </Panel>
        <Panel title="Details">
          <dl>
            <dt>Version</dt>
            <dd>{schema.version}</dd>
            <dt>Updated</dt>
            <dd>{time(schema.updatedMillis)}</dd>
            <dt>Deliveries</dt>
            <dd>
              <UsedBy schema={schema} />
            </dd>
          </dl>
        </Panel>
      </div>
    </Page>
  );
}
