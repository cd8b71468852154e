import { useContext, useState } from 'preact/hooks';
import { Acls } from './acls.jsx';
import { call, get, post, usePoll } from './api.js';
import { count, time, word } from './format.js';
import { FirstOf, NotAllowed } from './partial.jsx';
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

/** Returns the commands that give a user the policies and groups in the dialog. They add before they remove. */
function changes(user, values) {
  const each = (verb, some, others) => some.filter((one) => !others.includes(one)).map((one) => `user ${verb} ${word(shown(user.name))} ${word(one)}`);
  const policies = split(values.policies);
  const groups = split(values.groups);
  return [...each('attach', policies, user.policies), ...each('join', groups, user.groups), ...each('detach', user.policies, policies), ...each('leave', user.groups, groups)];
}

const LOCKOUT = 'Make sure that somebody else can still administer the cluster, because nobody can undo this otherwise.';

/** Whether a change may take an administrator's rights away. */
const demotes = (user, { policies, groups }) =>
  user.isAdministrator && !split(policies).includes('Administrator') && (user.policies.includes('Administrator') || user.groups.some((group) => !split(groups).includes(group)));

function keyConsequences(key, { administratorKeys }) {
  return [
    'Calls that it signs are refused at once.',
    key.isOwn && 'You are signed in with this key, so your session ends.',
    key.isAdministrator && administratorKeys === 1 && `It is the last administrator's key in this list. ${LOCKOUT}`,
  ]
    .filter(Boolean)
    .join(' ');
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
        destroys={hasPassword ? name : undefined}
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
        destroys={name}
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
        <Table cards label="Users" head={['Name', 'Policies', '>ACLs', 'Password', 'User groups', 'Actions']}>
          {data.identities.map((user) => (
            <tr key={user.name}>
              <td>{shown(user.name)}</td>
              <td class="text">{user.policies.join(', ') || <span class="soft">none</span>}</td>
              <td class="number">{user.acls === undefined ? '?' : count(user.acls)}</td>
              <td>{user.kafkaName && (user.hasPassword ? 'set' : <span class="soft">{user.hasPassword === false ? 'none' : '?'}</span>)}</td>
              <td>{user.groups.join(', ')}</td>
              <td class="buttons">
                <Action
                  may={user.may.change}
                  label="Change"
                  kind="small"
                  title={`Change ${shown(user.name)}`}
                  text={(values) => demotes(user, values) && `This can take away an administrator's rights. ${LOCKOUT}`}
                  destroys={(values) => (demotes(user, values) ? shown(user.name) : undefined)}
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
                  text={`It loses its policies and groups.${user.isAdministrator ? ` It is an administrator. ${LOCKOUT}` : ''}`}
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
      <FirstOf shown={data.identities.length} matching={data.matchingIdentities} what="users" />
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
        <Table cards label="Access keys" head={['Key', 'User', 'For', '-Made', 'Actions']}>
          {data.keys.map((key) => (
            <tr key={key.id}>
              <td class="mono">{key.id}</td>
              <td>{key.user || <State level="warn">everything</State>}</td>
              <td class="text">{key.description}</td>
              <td class="extra">{time(key.createdMillis)}</td>
              <td>
                <Delete
                  what="key"
                  name={key.id}
                  kind="small"
                  may={key.may.remove}
                  text={keyConsequences(key, data)}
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
      <FirstOf shown={data.keys.length} matching={data.matchingKeys} what="keys" />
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
  const show = async (name) => setOpen(open?.name === name ? undefined : await get('policy', { name }).catch((error) => ({ name, error })));
  const put = (label, name, document) => (
    <Action
      key={name}
      may={may.putPolicy}
      label={label}
      kind="small"
      title={name ? `Change ${name}` : 'Create a policy'}
      text={name && 'The new document replaces the present one, which is not kept. It applies to all users of the policy at once.'}
      destroys={name}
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
                {open.error ? <Waiting error={open.error} /> : <pre>{open.document}</pre>}
                {!policy.builtIn && !open.error && put('Change', policy.name, open.document)}
              </td>
            </tr>
          ),
        ])}
      </Table>
      <FirstOf shown={data.policies.length} matching={data.matchingPolicies} what="policies" />
    </Panel>
  );
}

/** An outcome is shown only for the question in the form, and only until this page changes any permissions. */
function Simulate({ edits }) {
  const { region, account } = useContext(Me);
  const [values, setValues] = useState({
    principal: '',
    action: 'kinesis:PutRecord',
    resource: `arn:aws:kinesis:${region}:${account}:stream/*`,
  });
  const [answer, setAnswer] = useState();
  const outcome = answer?.values === values && answer.edits === edits ? answer.outcome : undefined;
  const setOutcome = (result) => setAnswer({ values, edits, outcome: result });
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
  const { data, error, reload: load } = usePoll('access', { q: text }, 30);
  const [edits, setEdits] = useState(0);
  const reload = () => {
    setEdits(edits + 1);
    load();
  };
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
          {data.acls ? <Acls data={data} reload={reload} /> : <NotAllowed to="see ACLs and passwords">That requires millrace:DescribeAcls.</NotAllowed>}
          {data.keys ? <Keys data={data} reload={reload} /> : <NotAllowed to="see access keys" />}
          {data.policies ? <Policies data={data} reload={reload} /> : <NotAllowed to="see policies" />}
          {data.may.simulate && <Simulate edits={edits} />}
        </>
      )}
    </Page>
  );
}
