import { word } from './format.js';
import { FirstOf } from './partial.jsx';
import { Action, Empty, Panel, State, Table } from './ui.jsx';

const TYPES = { TOPIC: ['Topic', 'topic'], GROUP: ['Consumer group', 'group'], TRANSACTIONAL_ID: ['Transactional ID', 'transactional-id'], CLUSTER: ['Cluster'] };
const OPERATIONS = ['READ', 'WRITE', 'CREATE', 'DELETE', 'ALTER', 'DESCRIBE', 'DESCRIBE_CONFIGS', 'ALTER_CONFIGS', 'ALL'];

/** As Kafka's tools write it: DescribeConfigs. */
const label = (name) => name.toLowerCase().replace(/(?:^|_)(.)/g, (match, letter) => letter.toUpperCase());
const hasName = ({ resourceType }) => resourceType !== 'CLUSTER';

function resource(acl) {
  if (!hasName(acl)) return 'The cluster';
  const [type] = TYPES[acl.resourceType];
  if (acl.patternType === 'PREFIXED') return `${type}s that start with ${acl.resourceName}`;
  return acl.resourceName === '*' ? `${type}s of any name` : `${type} ${acl.resourceName}`;
}

/** The options that create or select exactly this ACL. */
function options(acl) {
  const name = hasName(acl) ? `--${TYPES[acl.resourceType][1]} ${word(acl.resourceName || 'NAME')}${acl.patternType === 'PREFIXED' ? ' --prefixed' : ''}` : '--cluster';
  return `--principal ${word(acl.principal)} --operation ${label(acl.operation)} ${name} --host ${word(acl.host)} --${acl.effect.toLowerCase()}`;
}

function fromForm(values) {
  const principal = values.principal.trim() || 'NAME';
  return {
    ...values,
    principal: /^(User|Group):/i.test(principal) ? principal : `User:${principal}`,
    host: values.host.trim() || '*',
    ...(hasName(values) ? { resourceName: values.resourceName.trim() } : { resourceName: 'kafka-cluster', patternType: 'LITERAL' }),
  };
}

/** Kafka's names have no patterns, so an ACL for shop.* would silently match nothing. */
function checked(acl) {
  if (acl.resourceName.endsWith('*') && (acl.resourceName !== '*' || acl.patternType === 'PREFIXED')) {
    throw new Error(`The * in '${acl.resourceName}' would match only itself. Remove it and match a prefix, or match the exact name * for all.`);
  }
  return acl;
}

const FIELDS = [
  { name: 'principal', label: 'Principal', required: true, hint: 'A user name, User:CN=NAME, Group:NAME, or User:* for every caller.' },
  { name: 'effect', label: 'Effect', value: 'ALLOW', options: [['ALLOW', 'Allow'], ['DENY', 'Deny']] },
  { name: 'operation', label: 'Operation', value: 'READ', options: OPERATIONS.map((name) => [name, label(name)]) },
  { name: 'resourceType', label: 'Resource type', value: 'TOPIC', options: Object.entries(TYPES).map(([type, [name]]) => [type, name]) },
  { name: 'resourceName', label: 'Resource name', required: true, when: hasName },
  { name: 'patternType', label: 'Match', value: 'LITERAL', options: [['LITERAL', 'The exact name, or * for all'], ['PREFIXED', 'Names with this prefix']], when: hasName },
  { name: 'host', label: 'Host', value: '*', hint: 'An IP address, a CIDR range, or * for any.' },
];

export function Acls({ data, reload }) {
  const { acls, allAcls, matchingAcls, may } = data;
  const create = (
    <Action
      may={may.createAcl}
      label="Create an ACL"
      kind="small"
      title="Create an ACL"
      run="AccessService/CreateAcls"
      fields={FIELDS}
      request={(values) => ({ acls: [checked(fromForm(values))] })}
      command={(values) => `acl create ${options(fromForm(values))}`}
      submit="Create"
      onDone={reload}
    />
  );
  return (
    <Panel title="ACLs" aside={create}>
      {acls.length ? (
        <Table cards label="ACLs" head={['Principal', 'Effect', 'Operation', 'Resource', 'Host', 'Actions']}>
          {acls.map(({ isUnknownUser, ...acl }) => (
            <tr key={JSON.stringify(acl)}>
              <td class="text">
                {acl.principal} {isUnknownUser && <State level="warn">unknown user</State>}
              </td>
              <td>
                <State level={acl.effect === 'DENY' ? 'bad' : 'good'}>{label(acl.effect)}</State>
              </td>
              <td>{label(acl.operation)}</td>
              <td class="text">{resource(acl)}</td>
              <td>{acl.host === '*' ? <span class="soft">any</span> : acl.host}</td>
              <td class="buttons">
                <Action
                  may={may.removeAcl}
                  label="Delete"
                  kind="small quiet-danger"
                  title="Delete an ACL"
                  text={`It ${acl.effect === 'DENY' ? 'denies' : 'allows'} ${label(acl.operation)} for ${acl.principal} on: ${resource(acl)}.`}
                  run="AccessService/DeleteAcls"
                  request={() => ({ filters: [acl] })}
                  command={() => `acl delete ${options(acl)}`}
                  submit="Delete the ACL"
                  onDone={reload}
                />
              </td>
            </tr>
          ))}
        </Table>
      ) : (
        <Empty>{allAcls ? 'No ACL has that in its principal or resource.' : 'There are no ACLs.'}</Empty>
      )}
      <FirstOf shown={acls.length} matching={matchingAcls} what="ACLs" />
    </Panel>
  );
}
