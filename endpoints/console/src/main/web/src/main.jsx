import { render } from 'preact';
import { useEffect, useErrorBoundary, useLayoutEffect, useState } from 'preact/hooks';
import { get, post, session } from './api.js';
import { word } from './format.js';
import { useLocation } from './router.jsx';
import { Me, Page } from './ui.jsx';
import { SignedIn, SignIn } from './signin.jsx';
import { Overview } from './overview.jsx';
import { Balance } from './balance.jsx';
import { Streams } from './streams.jsx';
import { Stream } from './stream.jsx';
import { DeletedStreams } from './removals.jsx';
import { Records } from './records.jsx';
import { Group, Groups } from './groups.jsx';
import { keepResetsOf } from './reset.jsx';
import { Deliveries, Delivery } from './deliveries.jsx';
import { Schema, Schemas } from './schemas.jsx';
import { Functions } from './functions.jsx';
import { Queue, Queues } from './queues.jsx';
import { Access } from './access.jsx';
import './style.css';

const PLACES = [
  ['Overview', ''],
  ['Streams', 'streams'],
  ['Consumer groups', 'groups'],
  ['Deliveries', 'deliveries'],
  ['Schemas', 'schemas'],
  ['Functions', 'functions'],
  ['Queues', 'queues'],
  ['Access', 'access'],
];

function place([area = '', name, part], parameters) {
  if (area === '') return <Overview />;
  if (area === 'streams' && !name) return <Streams />;
  if (area === 'streams' && part === 'records') return <Records key={name} stream={name} parameters={parameters} />;
  if (area === 'streams' && !part) return <Stream key={name} name={name} />;
  if (area === 'deleted-streams') return <DeletedStreams />;
  if (area === 'groups') return name ? <Group key={name} name={name} /> : <Groups />;
  if (area === 'deliveries') return name ? <Delivery key={name} name={name} /> : <Deliveries />;
  if (area === 'schemas') return name ? <Schema key={name} name={name} /> : <Schemas />;
  if (area === 'functions') return <Functions />;
  if (area === 'queues') return name ? <Queue key={name} name={name} /> : <Queues />;
  if (area === 'balance') return <Balance />;
  if (area === 'access') return <Access />;
  return <NotFound />;
}

function NotFound() {
  useEffect(() => void get('me').catch(() => {}), []);
  return (
    <Page title="Page not found">
      <p>
        There is no such page. <a href="/">Go to the overview</a>.
      </p>
    </Page>
  );
}

/** A page that cannot be drawn leaves the navigation in place. */
function Boundary({ children }) {
  const [error] = useErrorBoundary((thrown) => {
    session.onFailure();
    reportError(thrown);
  });
  if (!error) return children;
  return (
    <Page title="This page cannot be shown">
      <p class="notice bad" role="alert">
        The console has failed: {error.message}. <a href={location.pathname}>Open the page again</a>.
      </p>
    </Page>
  );
}

async function leave() {
  try {
    await post('sign-out', {});
    keepResetsOf(undefined);
    location.reload();
  } catch (error) {
    alert(`You are still signed in. ${error.message}`);
  }
}

/** Who has signed in at the identity provider sees nothing until somebody has given him policies. */
const WithoutPolicies = ({ me }) => (
  <aside class="notice warn" aria-label="Your permissions">
    You are signed in as {me.principal}, but you have no permissions yet. An administrator can grant them with{' '}
    <code>millrace user create {word(me.principal)} --policy ReadOnly</code>
  </aside>
);

function App() {
  const { parts, parameters, visit } = useLocation();
  const [me, setMe] = useState();
  const [refusal, setRefusal] = useState();
  const [hasFailed, setFailed] = useState(false);
  useLayoutEffect(() => {
    session.onPage = (now) => setMe((before) => (JSON.stringify(before) === JSON.stringify(now) ? before : now));
    session.onFailure = () => setFailed(true);
    session.onEnd = setRefusal;
  }, []);
  useLayoutEffect(() => void (me && keepResetsOf(me.principal)), [me?.principal]);
  const [area = ''] = parts;
  if (refusal) return <SignIn refusal={refusal} onDone={() => setRefusal(undefined)} />;
  if (area === 'signed-in') return <SignedIn onRefusal={setRefusal} />;
  return (
    <Me.Provider value={me ?? {}}>
      <a class="skip" href="#main">
        Skip to content
      </a>
      <header class="top" style={{ visibility: me || hasFailed ? 'visible' : 'hidden' }}>
        <a class="brand" href="/">
          <img src="/icon.svg" alt="" width="22" height="22" />
          Millrace
        </a>
        <nav aria-label="Pages">
          {PLACES.map(([title, path]) => (
            <a key={path} href={`/${path}`} aria-current={area === path ? 'page' : undefined}>
              {title}
            </a>
          ))}
        </nav>
        <div class="who">
          {me && <span title={`Version ${me.version}`}>{me.cluster}</span>}
          {me?.principal !== 'anonymous' && (
            <>
              {me && <b title={me.principal}>{me.principal.split('/').pop()}</b>}
              <button type="button" class="small" onClick={leave}>
                Sign out
              </button>
            </>
          )}
        </div>
      </header>
      {me && !me.hasPolicies && <WithoutPolicies me={me} />}
      <Boundary key={visit}>{place(parts, parameters)}</Boundary>
    </Me.Provider>
  );
}

render(<App />, document.getElementById('app'));
