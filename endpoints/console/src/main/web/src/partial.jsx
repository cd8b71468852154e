// Says what a page leaves out, so that nobody takes a short or empty list for the whole truth.
import { count } from './format.js';

export const FirstOf = ({ shown, matching, what }) =>
  matching > shown && (
    <p class="more">
      These are the first {count(shown)} of {count(matching)} {what}. Search to see others.
    </p>
  );

export const NotAllowed = ({ to, children }) => (
  <p class="notice soft">
    You are not allowed to {to}. {children}
  </p>
);

const conjunction = new Intl.ListFormat('en');

export const listed = (names) => conjunction.format(names);
