import { useCallback, useEffect, useRef, useState } from 'preact/hooks';

/** A refusal in the words of the servers; with the identity provider's name where one can sign in there. */
class Refusal extends Error {
  constructor(code, message, provider) {
    super(message);
    this.code = code;
    this.provider = provider;
  }

  /** Whether the request may have taken effect, although it failed. */
  get isUncertain() {
    return ['UNREACHABLE', 'TIMEOUT', 'OUTCOME_UNKNOWN', 'UNAVAILABLE', 'INTERNAL'].includes(this.code);
  }

  /** Whether the same request is likely to succeed in a moment, as after the election of a leader. */
  get isTransient() {
    return ['UNREACHABLE', 'TIMEOUT', 'OUTCOME_UNKNOWN', 'UNAVAILABLE', 'NO_LEADER', 'NOT_LEADER', 'OVERLOADED', 'THROUGHPUT_EXCEEDED'].includes(this.code);
  }
}

/** Called with who looks, which comes with each page; when a request fails; and when the servers want to know who looks. */
export const session = { onPage: () => {}, onFailure: () => {}, onEnd: () => {} };

async function ask(path, options) {
  const answer = await fetch(path, options).catch(() => undefined);
  // The connection can also break in the middle of a successful response.
  const body = await answer?.json().catch(() => undefined);
  if (body?.me) session.onPage(body.me);
  if (body && answer.ok) return body;
  const silence = answer && !answer.ok ? `The server responded with status ${answer.status}.` : 'The server is not responding.';
  const refusal = new Refusal(body?.code ?? 'UNREACHABLE', body?.message ?? silence, body?.provider);
  if (refusal.code !== 'UNAUTHENTICATED') session.onFailure();
  else if (!path.startsWith('/api/sign-in')) session.onEnd(refusal);
  throw refusal;
}

/** Data of a page. */
export function get(path, parameters = {}) {
  const query = new URLSearchParams(Object.entries(parameters).filter(([, value]) => value !== '' && value != null));
  return ask(`/api/${path}${query.size ? `?${query}` : ''}`, {});
}

export function post(path, body) {
  return ask(`/api/${path}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
  });
}

export const pause = (millis) => new Promise((resolve) => setTimeout(resolve, millis));

/**
 * Posts a request that changes nothing, and repeats it while the cluster recovers. `onTrouble` gets the errors that last, and
 * finally `undefined`. Returns `undefined` once the answer is no longer wanted.
 */
export async function persist(path, body, isWanted, onTrouble) {
  for (let failures = 0; isWanted(); failures++) {
    try {
      const answer = await post(path, body);
      if (!isWanted()) break;
      onTrouble(undefined);
      return answer;
    } catch (error) {
      if (!isWanted()) break;
      if (!error.isTransient) {
        onTrouble(undefined);
        throw error;
      }
      if (failures || error.code === 'UNREACHABLE' || error.code === 'TIMEOUT') onTrouble(error);
      await pause(1000);
    }
  }
  return undefined;
}

/** A call of the public API, such as AdminService/CreateStream, with its messages as JSON. */
export const call = (name, request) => post(`call/${name}`, request);

/** A page's data, asked for again every few seconds while somebody looks, and once a second at most while somebody types. */
export function usePoll(path, parameters, seconds = 5) {
  const [state, setState] = useState({});
  const key = JSON.stringify([path, parameters]);
  const latest = useRef(key);
  latest.current = key;
  const asked = useRef(0);
  const load = useCallback(async () => {
    asked.current = Date.now();
    try {
      const data = await get(path, parameters);
      if (latest.current === key) setState({ data, key });
      return data.isOld;
    } catch (error) {
      // What was there stays: a moment without a server is no reason for an empty page.
      const isGone = error.code === 'RESOURCE_NOT_FOUND' || error.code === 'ACCESS_DENIED';
      if (latest.current === key) setState((before) => ({ data: before.key === key && !isGone ? before.data : undefined, error, key }));
      return false;
    }
  }, [key]);
  useEffect(() => {
    let timer;
    let ended = false;
    const turn = async () => {
      const isOld = !document.hidden && (await load());
      if (!ended) timer = setTimeout(turn, isOld ? 1000 : seconds * 1000);
    };
    const begin = () => {
      clearTimeout(timer);
      timer = setTimeout(turn, Math.max(0, asked.current + 1000 - Date.now()));
    };
    // Who comes back to the page wants to see it as it is now.
    const back = () => document.hidden || begin();
    document.addEventListener('visibilitychange', back);
    begin();
    return () => {
      ended = true;
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', back);
    };
  }, [load, seconds]);
  return { data: state.data, error: state.error, reload: load };
}
