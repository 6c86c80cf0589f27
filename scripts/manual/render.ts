/** Renders the Markdown of the manual as HTML, with the same anchors as GitHub. */
import { posix } from 'node:path'
import Slugger from 'github-slugger'
import { Marked, Renderer, type Token } from 'marked'
import type { Section } from '../../src/console/manual/search-index.ts'

export type RenderedPage = {
  readonly title: string
  readonly html: string
  readonly sections: readonly Section[]
}

/** Maps a path below `docs` to a flat name, so that links work under any path prefix. */
export function outputName(path: string): string {
  return path === 'README.md' ? 'index.html' : path.replaceAll('/', '-').replace(/\.md$/, '.html')
}

export function renderPage(path: string, markdown: string): RenderedPage {
  const slugger = new Slugger()
  const marked = new Marked().use({
    renderer: {
      html: ({ text }) => (text.startsWith('<!--') ? '' : escapeHtml(text)),
      heading(token) {
        const tag = `h${token.depth}`
        const id = slugger.slug(plainText(token))
        return `<${tag} id="${id}">${this.parser.parseInline(token.tokens)}</${tag}>\n`
      },
      link(token) {
        const href = resolveLink(path, token.href)
        if (href === undefined) return this.parser.parseInline(token.tokens)
        return Renderer.prototype.link.call(this, { ...token, href })
      },
      image(token) {
        const href = resolveLink(path, token.href) ?? ''
        return Renderer.prototype.image.call(this, { ...token, href })
      },
      // Code and tables scroll sideways, which must also work with a keyboard.
      code: ({ text }) => `<pre tabindex="0">${escapeHtml(text)}</pre>\n`,
      table(token) {
        return `<div class="table" tabindex="0">${Renderer.prototype.table.call(this, token)}</div>`
      },
    },
  })
  const tokens = marked.lexer(markdown)
  const sections = splitSections(outputName(path), tokens)
  return { title: sections[0]?.page ?? path, html: marked.parser(tokens), sections }
}

/**
 * Returns a link's target in the built manual, or undefined for a file outside the manual, which a
 * node does not serve.
 */
function resolveLink(from: string, href: string): string | undefined {
  if (/^(https?:|#)/.test(href)) return href
  const [file = '', anchor] = href.split('#')
  const target = posix.join(posix.dirname(from), file)
  if (target.startsWith('..')) return undefined
  return outputName(target) + (anchor === undefined ? '' : `#${anchor}`)
}

function splitSections(name: string, tokens: readonly Token[]): Section[] {
  const slugger = new Slugger()
  const sections: Section[] = []
  for (const token of tokens) {
    const text = plainText(token).replace(/\s+/g, ' ').trim()
    const current = sections.at(-1)
    if (token.type === 'heading') {
      const href = `${name}#${slugger.slug(text)}`
      sections.push({ href, page: current?.page ?? text, heading: text, text: '' })
    } else if (current !== undefined && text !== '') current.text += `${text} `
  }
  return sections
}

function plainText(token: Token): string {
  if ('items' in token) return token.items.map(plainText).join(' ')
  if ('rows' in token) return token.rows.flat().map(plainText).join(' ')
  if ('tokens' in token && token.tokens) return token.tokens.map(plainText).join('')
  return 'text' in token && !token.text.startsWith('<!--') ? token.text : ' '
}

export function escapeHtml(text: string): string {
  return text.replace(/[&<>"]/g, (character) => `&#${character.charCodeAt(0)};`)
}
