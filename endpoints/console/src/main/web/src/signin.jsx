import { hmac } from '@noble/hashes/hmac.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import { useEffect, useState } from 'preact/hooks';
import { post } from './api.js';
import { navigate } from './router.jsx';
import { Field } from './ui.jsx';

const SCHEME = 'MILLRACE-HMAC-SHA256';
/** See CallSignature.java. */
const ID = /^[!-9;-~]{1,256}$/;

/**
 * What proves that somebody knows the secret, without telling it. Not with the browser's own cryptography: that is missing on pages that
 * come over plain HTTP from another machine.
 */
function signature(id, secret) {
  const seconds = Math.floor(Date.now() / 1000);
  const signed = [SCHEME, id, seconds, 'millrace.console/SignIn'].join('\n');
  const proof = hmac(sha256, utf8ToBytes(SCHEME + secret), utf8ToBytes(signed));
  return `${SCHEME} ${id}:${seconds}:${bytesToHex(proof)}`;
}

/** Where somebody was who went to sign in. */
const PLACE = 'millrace-place';

function AtProvider({ name, onError }) {
  const go = async () => {
    try {
      const { page } = await post('sign-in/begin', {});
      sessionStorage.setItem(PLACE, location.pathname + location.search);
      location.assign(page);
    } catch (refusal) {
      onError(refusal.message);
    }
  };
  return (
    <>
      <button type="button" class="primary" onClick={go}>
        Sign in with {name}
      </button>
      <p class="or">or with an access key</p>
    </>
  );
}

/** The page to which the identity provider sends people back. */
export function SignedIn({ onRefusal }) {
  useEffect(() => {
    const back = () => navigate(sessionStorage.getItem(PLACE) ?? '/', { replace: true });
    post('sign-in/end', Object.fromEntries(new URLSearchParams(location.search))).then(back, (refusal) => {
      back();
      onRefusal(Object.assign(refusal, { isNews: true }));
    });
  }, []);
  return (
    <main>
      <p class="notice soft">Signing in …</p>
    </main>
  );
}

/** Asks who it is; the refusal of a page says why. */
export function SignIn({ refusal: { message: why, provider, isNews }, onDone }) {
  const [id, setId] = useState('');
  const [secret, setSecret] = useState('');
  const [error, setError] = useState(isNews ? why : undefined);
  const enter = async (event) => {
    event.preventDefault();
    if (!ID.test(id.trim())) {
      setError('This is not the ID of an access key. An ID has no spaces, colons or accents, and its secret belongs in the second field.');
      return;
    }
    try {
      await post('sign-in', { signature: signature(id.trim(), secret.trim()) });
      onDone();
    } catch (refusal) {
      setError(refusal.message);
    }
  };
  return (
    <main class="signin">
      <form onSubmit={enter}>
        <h1>
          <img src="/icon.svg" alt="" width="28" height="28" /> Millrace
        </h1>
        {error && (
          <p class="notice bad" role="alert">
            {error}
          </p>
        )}
        {provider && <AtProvider name={provider} onError={setError} />}
        <Field label="Access key">
          <input
            value={id}
            onInput={(event) => setId(event.target.value)}
            autocomplete="username"
            spellcheck={false}
            placeholder="MRAK…"
            required
          />
        </Field>
        <Field label="Secret" hint="It stays in this browser.">
          <input
            type="password"
            value={secret}
            onInput={(event) => setSecret(event.target.value)}
            autocomplete="current-password"
            required
          />
        </Field>
        <button class={provider ? '' : 'primary'}>Sign in</button>
        <details>
          <summary>No key yet?</summary>
          <p>An administrator makes one, on a server:</p>
          <code>millrace access-key create --server-settings /etc/millrace/millrace.yaml</code>
          <p class="soft">{why}</p>
        </details>
      </form>
    </main>
  );
}
