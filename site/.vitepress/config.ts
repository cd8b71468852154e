// The site is built from the repository's Markdown files where they are. .ci/site describes the variables.
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { defineConfig } from 'vitepress'
import { checkLinks } from './check'
import { markdown } from './markdown'
import { addressOf, FOR_CONTRIBUTORS, INDEX, read, ROOT, withIndexName } from './pages'
import { search } from './search'
import { entryOf, sidebar } from './sidebar'

const icon = `data:image/svg+xml;base64,${btoa(read('endpoints/console/src/main/web/public/icon.svg'))}`
const contributors = FOR_CONTRIBUTORS.join('|')

export default defineConfig({
  title: 'Millrace',
  description: 'A self-hosted stream store for Kafka, Kinesis and SQS clients',
  head: [['link', { rel: 'icon', href: icon }]],
  base: `/${process.env.SITE_BASE ?? ''}/`.replace(/\/+/g, '/'),

  srcDir: ROOT,
  srcExclude: readdirSync(ROOT, { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && entry.name !== 'docs')
    .map(({ name }) => `${name}/**`),
  rewrites: withIndexName,
  outDir: 'target/html',
  cacheDir: 'target/cache',
  // Otherwise, every page contains the settings of the whole site.
  metaChunk: true,
  markdown,

  // checkLinks reports these too, together with broken anchors.
  ignoreDeadLinks: true,
  buildEnd: checkLinks,

  transformPageData: ({ filePath, frontmatter }) => {
    // The theme would offer the first page of the sidebar as the next one.
    if (!entryOf(filePath)) {
      frontmatter.next = false
    }
  },

  themeConfig: {
    logo: icon,
    nav: [
      { text: 'Manual', link: addressOf(INDEX), activeMatch: `^/(?!${contributors})docs/` },
      { text: 'Changelog', link: addressOf('CHANGELOG.md') },
      { text: 'Security policy', link: addressOf('SECURITY.md') },
      { text: 'Contributors', link: addressOf('CONTRIBUTING.md'), activeMatch: `^/(${contributors})` },
    ],
    sidebar,
    outline: [2, 3],
    search: { provider: 'local', options: search },
  },

  vite: {
    plugins: [
      {
        // The compiled pages import Vue, but are outside the directory in which it is installed.
        name: 'vue-for-pages',
        resolveId(id, importer) {
          return /^vue($|\/)/.test(id) && importer?.includes('.md') ? this.resolve(id, join(ROOT, 'site/package.json')) : null
        },
      },
    ],
    // The development server would otherwise scan and watch the whole repository.
    optimizeDeps: { entries: [] },
    server: { watch: { ignored: ['**/target/**', '**/src/**'] } },
    // The search index is larger than the default, and is loaded only for a search.
    build: { chunkSizeWarningLimit: 2000 },
  },
})
