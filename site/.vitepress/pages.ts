// Which files of the repository are pages, and for whom. All paths are relative to the repository's root.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

export const ROOT = fileURLToPath(new URL('../..', import.meta.url))
export const INDEX = 'docs/README.md'

/** The beginnings of the paths that have the contributors' sidebar. */
export const FOR_CONTRIBUTORS = ['CONTRIBUTING', 'docs/internals/', 'docs/adr/']

export const read = (path: string) => readFileSync(join(ROOT, path), 'utf8')

export const isPage = (path: string) => /^(docs\/.+|[^/]+)\.md$/.test(path)

export const isForContributors = (path: string) => FOR_CONTRIBUTORS.some((start) => path.startsWith(start))

/** A README is the front page of its directory, as on GitHub. */
export const withIndexName = (path: string) => path.replace(/(^|\/)README\.md(?=#|$)/, '$1index.md')

/** The address of a page below the base path. The path may end in an anchor. */
export const addressOf = (path: string) =>
  '/' + path.replace(/(^|\/)README\.md(?=#|$)/, '$1').replace(/\.md(?=#|$)/, '.html')
