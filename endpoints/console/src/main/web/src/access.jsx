import { useContext, useState } from 'preact/hooks';
import { Acls } from './acls.jsx';
import { call, get, post, usePoll } from './api.js';
import { count, time, word } from './format.js';
import { Search } from './streams.jsx';
import { Action, Command, Copy, Delete, Empty, Field, Me, Page, Panel, Stale, State, Table, Waiting } from './ui.jsx';

const split = (text) => text.split(/[\s,]+/).filter(Boolean);
const identity = (name) => (/^(user|role|group|certificate|oidc)\//.test(name) ? name : `user/${name}`);
const shown = (name) => name.replace(/^user\//, '');
const flags = (flag, values) => values.map((value) => ` --${flag} ${word(value)}`).join('');

function userFields({ name, policies, groups }, all) {
  return [
    ...(name ? [] : [{ name: 'name', label: 'Name', required: true, hint: 'group/NAME is a user group, and certificate/NAME is the holder of a client certificate.' }]),
    { name: 'policies', label: 'Policies', value: policies.join(', '), hint: all ? `There are ${all.map((policy) => policy.name).join(', ')}.` : '' },
    { name: 'groups', label: 'User groups', value: groups.join(', ') },
  ];
}

/** What makes of a user what the window says. The command line does not change groups. */
function changes(user, values) {
  const name = word(shown(user.name));
  const policies = split(values.policies);
  const groups = split(values.groups);
  if (groups.join() !== user.groups.join()) {
    return [`user delete ${name}`, `user create ${name}${flags('policy', policies)}${flags('group', groups)}`];
  }
  return [
    ...policies.filter((policy) => !user.policies.includes(policy)).map((policy) => `user attach ${name} ${word(policy)}`),
    ...user.policies.filter((policy) => !policies.includes(policy)).map((policy) => `user detach ${name} ${word(policy)}`),
  ];
}

function Password({ user, reload }) {
  const { kafkaName: name, hasPassword, mayPassword: may } = user;
  const request = ({ password, again }) => {
    if (password !== again) throw new Error('The two passwords differ. Type them again.');
    return { user: name, password };
  };
  return (
    <>
      <Action
        may={may.set}
        label="Set password"
        kind="small"
        title={`Set the password of ${name}`}
        text={`Kafka clients and clients of the schema registry sign in with it.${hasPassword ? ' It replaces the current password.' : ''}`}
        via={(body) => post('password', body)}
        fields={[
          { name: 'password', label: 'New password', type: 'password', required: true },
          { name: 'again', label: 'Repeat it', type: 'password', required: true },
        ]}
        request={request}
        command={() => `user password set ${word(name)} password.txt`}
        submit="Set the password"
        onDone={reload}
      />
      <Action
        may={may.remove && hasPassword}
        label="Delete password"
        kind="small quiet-danger"
        title={`Delete the password of ${name}`}
        text="This ends the connections that used it."
        run="AccessService/AlterPasswords"
        request={() => ({ user: name, removeAll: true })}
        command={() => `user password delete ${word(name)}`}
        submit="Delete the password"
        onDone={reload}
      />
    </>
  );
}

function Users({ data, reload }) {
  const create = (
    <Action
      may={data.may.createUser}
      label="Create a user"
      kind="small"
      title="Create a user"
      text="A user without policies or ACLs has no permissions of its own."
      run="AccessService/PutIdentity"
      fields={userFields({ policies: [], groups: [] }, data.policies)}
      request={({ name, policies, groups }) => ({ identity: { name: identity(name), policies: split(policies), groups: split(groups) }, onlyNew: true })}
      command={({ name, policies, groups }) => `user create ${word(name || 'NAME')}${flags('policy', split(policies))}${flags('group', split(groups))}`}
      submit="Create"
      onDone={reload}
    />
  );
  return (
    <Panel title="Users" aside={create}>
      {data.identities.length ? (
        <Table label="Users" head={['Name', 'Policies', '>ACLs', '-Password', '-User groups', 'Actions']}>
          {data.identities.map((user) => (
            <tr key={user.name}>
              <td>{shown(user.name)}</td>
              <td class="text">{user.policies.join(', ') || <span class="soft">none</span>}</td>
              <td class="number">{user.acls === undefined ? '?' : count(user.acls)}</td>
              <td class="extra">{user.kafkaName && (user.hasPassword ? 'set' : <span class="soft">{user.hasPassword === false ? 'none' : '?'}</span>)}</td>
              <td class="extra">{user.groups.join(', ')}</td>
              <td class="buttons">
                <Action
                  may={user.may.change}
                  label="Change"
                  kind="small"
                  title={`Change ${shown(user.name)}`}
                  run="AccessService/PutIdentity"
                  fields={userFields(user, data.policies)}
                  request={({ policies, groups }) => ({ identity: { name: user.name, policies: split(policies), groups: split(groups) } })}
                  command={(values) => changes(user, values)}
                  submit="Change"
                  onDone={reload}
                />
                {user.kafkaName && <Password user={user} reload={reload} />}
                <Delete
                  what="user"
                  name={shown(user.name)}
                  kind="small"
                  may={user.may.remove}
                  text="It may do nothing any more."
                  run="AccessService/DeleteIdentity"
                  request={() => ({ name: user.name })}
                  command={() => `user delete ${word(shown(user.name))}`}
                  onDone={reload}
                />
              </td>
            </tr>
          ))}
        </Table>
      ) : (
        <Empty>{data.allIdentities ? 'Nobody has that in the name.' : 'No users yet. A key without a user may do everything.'}</Empty>
      )}
    </Panel>
  );
}

function Keys({ data, reload }) {
  const { may } = data;
  const [made, setMade] = useState();
  const create = (
    <Action
      may={may.createKey}
      label="Create a key"
      kind="small"
      title="Create an access key"
      run="AccountService/CreateAccessKey"
      fields={[
        { name: 'user', label: 'For the user', hint: 'Without a user the key may do everything.' },
        { name: 'description', label: 'What it is for' },
      ]}
      request={({ user, description }) => ({ user, description })}
      command={({ user, description }) =>
        `access-key create${user ? ` --user ${word(user)}` : ''}${description ? ` --description ${word(description)}` : ''}`
      }
      submit="Create"
      onDone={(answer) => {
        setMade(answer);
        reload();
      }}
    />
  );
  return (
    <Panel title="Access keys" aside={create}>
      {made && (
        <div class="notice" role="status">
          <p>The secret is shown this once:</p>
          <pre>{`export MILLRACE_ACCESS_KEY_ID=${made.key.id}\nexport MILLRACE_SECRET_ACCESS_KEY=${made.secret}`}</pre>
          <Copy text={`export MILLRACE_ACCESS_KEY_ID=${made.key.id} MILLRACE_SECRET_ACCESS_KEY=${made.secret}`} />{' '}
          <button class="small" onClick={() => setMade(undefined)}>
            I have it
          </button>
        </div>
      )}
      {data.keys.length ? (
        <Table label="Access keys" head={['Key', 'User', '-For', '-Made', 'Actions']}>
          {data.keys.map((key) => (
            <tr key={key.id}>
              <td class="mono">{key.id}</td>
              <td>{key.user || <State level="warn">everything</State>}</td>
              <td class="extra">{key.description}</td>
              <td class="extra">{time(key.createdMillis)}</td>
              <td>
                <Delete
                  what="key"
                  name={key.id}
                  kind="small"
                  may={key.may.remove}
                  text="Calls that it signs are refused at once."
                  run="AccountService/DeleteAccessKey"
                  request={() => ({ id: key.id })}
                  command={() => `access-key delete ${key.id}`}
                  onDone={reload}
                />
              </td>
            </tr>
          ))}
        </Table>
      ) : (
        <Empty>{data.allKeys ? 'No key has that in its name.' : 'No access keys yet.'}</Empty>
      )}
    </Panel>
  );
}

const EXAMPLE = JSON.stringify(
  { Version: '2012-10-17', Statement: [{ Effect: 'Allow', Action: ['kinesis:Get*', 'kinesis:List*', 'kinesis:Describe*'], Resource: '*' }] },
  null,
  2,
);

function Policies({ data, reload }) {
  const { may } = data;
  const [open, setOpen] = useState();
  const show = async (name) => setOpen(open?.name === name ? undefined : await get('policy', { name }));
  const put = (label, name, document) => (
    <Action
      key={name}
      may={may.putPolicy}
      label={label}
      kind="small"
      title={name ? `Change ${name}` : 'Create a policy'}
      run="AccessService/PutPolicy"
      fields={[
        ...(name ? [] : [{ name: 'name', label: 'Name', required: true }]),
        { name: 'document', label: 'Document, as AWS IAM has it', type: 'textarea', rows: 14, value: document },
      ]}
      request={(values) => ({ name: name ?? values.name, document: values.document, onlyNew: !name })}
      command={(values) => `policy put ${word((name ?? values.name) || 'NAME')} policy.json`}
      submit={name ? 'Change' : 'Create'}
      onDone={() => {
        setOpen(undefined);
        reload();
      }}
    />
  );
  return (
    <Panel title="Policies" aside={put('Create a policy', undefined, EXAMPLE)}>
      <Table label="Policies" head={['Name', 'Kind', 'Actions']}>
        {data.policies.flatMap((policy) => [
          <tr key={policy.name}>
            <td>
              {policy.name}
              {policy.warnings.map((warning) => (
                <p key={warning} class="notice warn">
                  {warning}
                </p>
              ))}
            </td>
            <td class="soft">{policy.builtIn ? 'built in' : 'your own'}</td>
            <td class="buttons">
              <button type="button" class="small" aria-expanded={open?.name === policy.name} onClick={() => show(policy.name)}>
                Show
              </button>
              {!policy.builtIn && (
                <Delete
                  what="policy"
                  name={policy.name}
                  kind="small"
                  may={may.removePolicy}
                  run="AccessService/DeletePolicy"
                  request={() => ({ name: policy.name })}
                  command={() => `policy delete ${word(policy.name)}`}
                  onDone={reload}
                />
              )}
            </td>
          </tr>,
          open?.name === policy.name && (
            <tr key={`${policy.name} document`} class="detail">
              <td colSpan={3}>
                <pre>{open.document}</pre>
                {!policy.builtIn && put('Change', policy.name, open.document)}
              </td>
            </tr>
          ),
        ])}
      </Table>
    </Panel>
  );
}

function Simulate() {
  const { region, account } = useContext(Me);
  const [values, setValues] = useState({
    principal: '',
    action: 'kinesis:PutRecord',
    resource: `arn:aws:kinesis:${region}:${account}:stream/*`,
  });
  const [outcome, setOutcome] = useState();
  const set = (name) => (event) => setValues({ ...values, [name]: event.target.value });
  const ask = async (event) => {
    event.preventDefault();
    try {
      setOutcome(await call('AccessService/SimulatePolicy', { ...values, principal: identity(values.principal) }));
    } catch (error) {
      setOutcome({ error });
    }
  };
  return (
    <Panel title="May somebody do something?">
      <form class="tools search" onSubmit={ask}>
        <Field label="User">
          <input value={values.principal} onInput={set('principal')} required spellcheck={false} />
        </Field>
        <Field label="Action">
          <input value={values.action} onInput={set('action')} required spellcheck={false} />
        </Field>
        <Field label="Resource">
          <input class="long" value={values.resource} onInput={set('resource')} required spellcheck={false} />
        </Field>
        <button>Ask</button>
      </form>
      <div role="status">
        {outcome?.error && <p class="notice bad">{outcome.error.message}</p>}
        {outcome?.outcome && (
          <p class="notice">
            <State level={outcome.outcome === 'allowed' ? 'good' : 'bad'}>{outcome.outcome}</State>{' '}
            {outcome.policy ? `by the policy ${outcome.policy}, statement ${outcome.statement}` : 'because no policy allows it'}
          </p>
        )}
      </div>
      <p class="same">
        <Command>{`policy simulate --user ${word(values.principal || 'NAME')} --action ${word(values.action)} --resource ${word(values.resource)}`}</Command>
      </p>
    </Panel>
  );
}

export function Access() {
  const [text, setText] = useState('');
  const { data, error, reload } = usePoll('access', { q: text }, 30);
  return (
    <Page title="Access">
      <div class="tools">
        <Search label="Find a user, ACL, key or policy" onChange={setText} />
      </div>
      <Stale error={data && error} />
      {!data ? (
        <Waiting error={error} />
      ) : (
        <>
          <Users data={data} reload={reload} />
          {data.acls ? <Acls data={data} reload={reload} /> : <p class="notice soft">ACLs and passwords are not shown, because you lack millrace:DescribeAcls.</p>}
          {data.keys && <Keys data={data} reload={reload} />}
          {data.policies && <Policies data={data} reload={reload} />}
          {data.may.simulate && <Simulate />}
        </>
      )}
    </Page>
  );
}
