// Derives the sidebars from the manual's index, so that there is one list of pages.
import { posix } from 'node:path'
import type { DefaultTheme } from 'vitepress'
import { addressOf, FOR_CONTRIBUTORS, INDEX, isForContributors, isPage, read } from './pages'

type Item = DefaultTheme.SidebarItem

interface Entry {
  /** The section, and the group within it if there is one. */
  headings: string[]
  title: string
  path: string
  /** The rest of the row. */
  contents: string
}

/**
 * Returns the links in the first column of the index's tables. A `##` heading begins a section. A `###` heading begins a
 * group, and so does a table outside such a group, unless its first column is called "Page".
 */
function entriesOf(index: string): Entry[] {
  const entries: Entry[] = []
  const lines = index.split('\n')
  let section = ''
  let subsection = ''
  let table = ''
  lines.forEach((line, number) => {
    const [, cell = '', contents = ''] = line.match(/^\| *(.*?) *\|(.*)/) ?? []
    if (line.startsWith('## ')) {
      section = line.slice(3)
      subsection = ''
    } else if (line.startsWith('### ')) {
      subsection = line.slice(4)
    } else if (/^\|[ :]*-/.test(lines[number + 1] ?? '')) {
      table = cell === 'Page' ? '' : cell
    } else {
      for (const [, title, target] of cell.matchAll(/\[([^\]]+)\]\(([^):]+)\)/g)) {
        const path = posix.join(posix.dirname(INDEX), target)
        if (isPage(path.split('#')[0])) {
          entries.push({ headings: [section, subsection || table].filter(Boolean), title, path, contents })
        }
      }
    }
  })
  return entries
}

/** The theme takes the text of an item as HTML. */
const asHtml = (text: string) => text.replaceAll('`', '').replaceAll('&', '&amp;').replaceAll('<', '&lt;')

function treeOf(entries: Entry[], collapsed: boolean): Item[] {
  const tree: Item[] = []
  for (const { headings, title, path } of entries) {
    let items = tree
    for (const text of headings.map(asHtml)) {
      if (!items.at(-1)?.items || items.at(-1)?.text !== text) {
        items.push({ text, collapsed, items: [] })
      }
      items = items.at(-1)!.items!
    }
    items.push({ text: asHtml(title), link: addressOf(path) })
  }
  return tree
}

const contributing: Entry = { headings: [], title: 'Contributing', path: 'CONTRIBUTING.md', contents: '' }
const entries = [contributing, ...entriesOf(read(INDEX)).filter(({ path }) => path !== contributing.path)]
const forContributors = treeOf(entries.filter(({ path }) => isForContributors(path)), false)
const forUsers = treeOf(entries.filter(({ path }) => !isForContributors(path)), true)
// Newcomers see the first section without a click.
forUsers[0].collapsed = false

export const sidebar: DefaultTheme.Sidebar = {
  ...Object.fromEntries(FOR_CONTRIBUTORS.map((start) => ['/' + start, forContributors])),
  '/': forUsers,
}

export const entryOf = (page: string) => entries.find(({ path }) => path === page)
