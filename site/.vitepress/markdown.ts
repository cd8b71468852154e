// Makes VitePress read the pages as GitHub does.
import { slug } from 'github-slugger'
import { existsSync } from 'node:fs'
import { join, posix } from 'node:path'
import type { MarkdownOptions, MarkdownRenderer } from 'vitepress'
import { isPage, ROOT, withIndexName } from './pages'

const sourceUrl = process.env.SOURCE_URL?.replace(/\/$/, '')

/** Points the links to files that are not pages at SOURCE_URL. Without that address, only their text remains. */
function resolveLinks(md: MarkdownRenderer) {
  md.core.ruler.push('resolve-links', ({ tokens, env }) => {
    for (const inline of tokens.map((token) => token.children ?? [])) {
      inline.forEach((link, position) => {
        const [, file, anchor] = link.attrGet('href')?.match(/^([^#:]+)(#.*|)$/) ?? []
        if (link.type !== 'link_open' || !file) {
          return
        }
        const path = posix.join(posix.dirname(env.relativePath), file)
        if (isPage(path) || !existsSync(join(ROOT, decodeURI(path)))) {
          // The check of the built site reports a missing file.
          link.attrSet('href', withIndexName(file) + anchor)
        } else if (sourceUrl) {
          link.attrSet('href', `${sourceUrl}/${path}${anchor}`)
        } else {
          link.attrs = null
          link.hidden = inline.slice(position).find((token) => token.type === 'link_close')!.hidden = true
        }
      })
    }
  })
}

/** Shows an `<img>` on a line of its own, which is how a page sets the width of an image on GitHub. */
function allowImageTags(md: MarkdownRenderer) {
  md.core.ruler.before('inline', 'image-tags', ({ tokens }) => {
    for (const token of tokens.filter(({ type }) => type === 'inline')) {
      token.content = token.content.replace(/^<img src="([^"]+)"[^>]* alt="([^"]*)"[^>]*>$/gm, '![$2]($1)')
    }
  })
}

/** The theme has no style for indented code. */
function fenceIndentedCode(md: MarkdownRenderer) {
  md.core.ruler.push('fence-indented-code', ({ tokens }) => {
    for (const token of tokens.filter(({ type }) => type === 'code_block')) {
      token.type = 'fence'
    }
  })
}

/** Keeps Vue from evaluating `{{…}}`. */
function escapeBraces(md: MarkdownRenderer) {
  const render = md.renderer.render.bind(md.renderer)
  md.renderer.render = (...input) => render(...input).replaceAll('{{', '&#123;&#123;')
}

export const markdown: MarkdownOptions = {
  anchor: { slugify: slug },
  // These would take `<name>` for a component, `{a,b}` for attributes, and `8)` for a face.
  html: false,
  attrs: { disable: true },
  emoji: { shortcuts: {} },
  config: (md) => md.use(resolveLinks).use(allowImageTags).use(fenceIndentedCode).use(escapeBraces),
}
