import { useEffect, useState } from 'preact/hooks';

const changed = 'millrace-navigated';

export function navigate(path, { replace = false } = {}) {
  history[replace ? 'replaceState' : 'pushState'](null, '', path);
  dispatchEvent(new CustomEvent(changed, { detail: { replace } }));
}

/** The address as it is now: path without its parts' encoding, and parameters. `visit` changes unless a page has replaced its own address. */
export function useLocation() {
  const [{ place, visit }, setPlace] = useState({ place: location.href, visit: 0 });
  useEffect(() => {
    const update = ({ detail }) =>
      setPlace((before) => {
        const isSame = detail?.replace || (!detail && before.place.split('#')[0] === location.href.split('#')[0]);
        return { place: location.href, visit: before.visit + (isSame ? 0 : 1) };
      });
    const click = (event) => {
      const link = event.target.closest?.('a[href^="/"]');
      const isPlain = event.button === 0 && !event.metaKey && !event.ctrlKey && !event.shiftKey && !event.altKey;
      if (link && isPlain && !link.hasAttribute('download')) {
        event.preventDefault();
        navigate(link.getAttribute('href'));
        scrollTo(0, 0);
      }
    };
    addEventListener('popstate', update);
    addEventListener(changed, update);
    document.addEventListener('click', click);
    return () => {
      removeEventListener('popstate', update);
      removeEventListener(changed, update);
      document.removeEventListener('click', click);
    };
  }, []);
  const url = new URL(place);
  return { parts: url.pathname.split('/').filter(Boolean).map(decoded), parameters: url.searchParams, visit };
}

/** People type addresses too. */
function decoded(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

export const streamPath = (name, rest = '') => `/streams/${encodeURIComponent(name)}${rest}`;
export const groupPath = (name) => `/groups/${encodeURIComponent(name)}`;
export const deliveryPath = (name) => `/deliveries/${encodeURIComponent(name)}`;
export const schemaPath = (name) => `/schemas/${encodeURIComponent(name)}`;
