// The search, which runs in the browser. VitePress sends the functions of `miniSearch` there as text, so they cannot
// refer to anything outside themselves.
import type { DefaultTheme } from 'vitepress'
import { INDEX, isForContributors } from './pages'
import { entryOf } from './sidebar'

export const search: DefaultTheme.LocalSearchOptions = {
  _render: (source, env, md) => {
    const page = env.relativePath
    if (page === INDEX || isForContributors(page)) {
      return ''
    }
    // A page is also found by the words of its row in the index.
    const entry = entryOf(page)
    return md.render(entry ? source.replace(/^# .*/, (title) => `${title}\n\n${entry.title} ${entry.contents}\n`) : source, env)
  },
  miniSearch: {
    options: {
      // A search for "backup" should find "Back up a cluster".
      tokenize: (text) =>
        text.replace(/\b(back|fail|roll|set)(?:t?ing|s)? (up|over|back)\b/gi, '$1$2').split(/[^\p{L}\p{N}]+/u),
      // Drops the filler words of a question, and the endings that distinguish "replace", "replaces" and "replacing".
      processTerm: (term) => {
        const word = term.toLowerCase()
        return /^(an?|and|are|can|do|does|for|how|i|in|is|it|my|of|on|or|the|to|what|with)$/.test(word)
          ? null
          : word
              .replace(/(?<=..)(ies|ied)$/, 'y')
              .replace(/(?<=..[^su])s$/, '')
              .replace(/(?<=...)(ing|ed|e)$/, '')
              .replace(/(?<=..)([gnpt])\1$/, '$1')
      },
    },
    searchOptions: {
      fuzzy: (term) => term.length > 5 && 0.2,
      prefix: (term) => term.length > 2,
      // `title` is the heading of a section, and `titles` are the headings above it.
      boost: { title: 5, titles: 2, text: 1 },
      // A guide comes before a reference page, and the top of a page before its sections.
      boostDocument: (address: string, _term, section) =>
        (/\/docs\/reference\/|\/CHANGELOG\./.test(address) ? 0.4 : 1) * ((section?.titles as string[]).length ? 1 : 1.5),
    },
  },
}
