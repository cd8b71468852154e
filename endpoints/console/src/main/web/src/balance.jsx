import { usePoll } from './api.js';
import { bytes, count } from './format.js';
import { streamPath } from './router.jsx';
import { Action, Empty, Page, Panel, Stale, State, Table, Waiting } from './ui.jsx';

function Moves({ moves }) {
  if (!moves.length) return <Empty>No partition is moving.</Empty>;
  return (
    <Table cards label="Moves" head={['Stream', '>Partition', '->From group', '>To group', 'Phase', '->Offsets left']}>
      {moves.map((move) => (
        <tr key={`${move.stream}/${move.partition}/${move.phase}`}>
          <td class="text">
            <a href={streamPath(move.stream)}>{move.stream}</a>
          </td>
          <td class="number">{move.partition}</td>
          <td class="number extra">{move.from}</td>
          <td class="number">{move.to}</td>
          <td class="text reason">
            <State level={move.problem ? 'warn' : undefined}>{move.phase.toLowerCase().replace('_', ' ')}</State>{' '}
            <span class="soft">{move.problem}</span>
          </td>
          <td class="number extra">{move.remaining ? count(move.remaining) : '–'}</td>
        </tr>
      ))}
    </Table>
  );
}

export function Balance() {
  const { data, error, reload } = usePoll('balance', {});
  if (!data) return <Page title="Balance"><Waiting error={error} /></Page>;
  const label = data.paused ? 'Resume' : 'Pause';
  const action = (
    <Action
      may={data.mayPause}
      label={label}
      keepsTarget
      title={`${label} the balancer`}
      text={data.paused ? 'It moves partitions again when the load is uneven.' : 'It begins no more moves. Moves that have begun continue.'}
      run="OperationsService/PauseBalancer"
      request={() => ({ paused: !data.paused })}
      command={() => `cluster balance --${label.toLowerCase()}`}
      submit={label}
      onDone={reload}
    />
  );
  return (
    <Page title="Balance" actions={action}>
      <Stale error={error} />
      <p>
        <State level={data.paused ? 'warn' : 'good'}>{data.paused ? 'The balancer is paused.' : 'The balancer is running.'}</State>
      </p>
      {data.obstacles.length > 0 && (
        <Panel title="Obstacles">
          <ul class="findings">
            {data.obstacles.map((text) => (
              <li key={text}>{text}</li>
            ))}
          </ul>
        </Panel>
      )}
      <Panel title="Moves" aside={data.moveCount > data.moves.length && `${count(data.moves.length)} of ${count(data.moveCount)}`}>
        <Moves moves={data.moves} />
      </Panel>
      <Panel title="Replica groups">
        <Table label="Replica groups" head={['Group', 'Leader', '->Shards', '>Writes', '->Stored']}>
          {data.groups.map((group) => (
            <tr key={group.number}>
              <td>
                {group.number} {group.retiring && <span class="soft">being emptied</span>}
              </td>
              <td>{group.leader || <State level="bad">none</State>}</td>
              <td class="number extra">{count(group.shards)}</td>
              <td class="number">{bytes(group.rate)}/s</td>
              <td class="number extra">{bytes(group.stored)}</td>
            </tr>
          ))}
        </Table>
      </Panel>
    </Page>
  );
}
