// Checks the links of the built site. The check of VitePress covers neither anchors nor the sidebar.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { SiteConfig } from 'vitepress'

/** Throws if a link in the site has no target. */
export function checkLinks({ outDir, site: { base } }: SiteConfig) {
  const anchors = new Map<string, string[]>()
  const links: { from: string; to: URL }[] = []
  for (const page of readdirSync(outDir, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.html'))) {
    const html = readFileSync(join(outDir, page), 'utf8')
    const valuesOf = (attribute: RegExp) => Array.from(html.matchAll(attribute), (match) => match[1])
    anchors.set(page, valuesOf(/<[^<>]* id="([^"]*)"/g))
    for (const target of valuesOf(/<[^<>]* (?:href|src)="([^"]*)"/g).filter((target) => !/^[a-z]+:/.test(target))) {
      links.push({ from: page, to: new URL(target, `site:${base}${page}`) })
    }
  }

  const broken = new Map<string, Set<string>>()
  for (const { from, to } of links) {
    const file = decodeURIComponent(to.pathname).replace(/\/$/, '/index.html').slice(base.length)
    const anchor = decodeURIComponent(to.hash.slice(1))
    const isThere = anchor ? anchors.get(file)?.includes(anchor) : existsSync(join(outDir, file))
    if (!isThere || !to.pathname.startsWith(base)) {
      const target = to.pathname + to.hash
      broken.set(target, (broken.get(target) ?? new Set<string>()).add(from))
    }
  }
  if (broken.size > 0) {
    // A link in the sidebar is on every page.
    const lines = [...broken].map(([target, [...from]]) =>
      `  ${target}, linked from ${from.length > 5 ? `${from.length} pages, such as ${from[0]}` : from.join(', ')}`)
    throw new Error(`These pages or headings do not exist. Correct the links to them:\n${lines.join('\n')}`)
  }
}
