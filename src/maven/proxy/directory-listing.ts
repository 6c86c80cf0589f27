/** Reads a web server's HTML listing of a directory. */
import { decodePath } from '../../base/text.ts'

/** A link's attributes, and the start of its text. */
const LINK = /<a(\s[^<>]*)>([^<]*)/gi

/** The address of an entry of the same directory. */
const ENTRY = /\shref=["']?(?:\.\/)?([^"'\s/?#:]+\/?)(?:["'\s]|$)/i

/** How Central, nginx and Apache end a name that is too long for its column. */
const ELLIPSIS = /\.\.(?:\.|&gt;|>)$/

/**
 * Returns the listed names, those of directories with a slash at the end. A link counts only if its
 * text is its name, so the links of an ordinary web page do not.
 */
export function parseListing(page: string): readonly string[] {
  const names = page.matchAll(LINK).flatMap(([, attributes = '', label = '']) => {
    const name = decodePath(ENTRY.exec(attributes)?.[1] ?? '')
    const text = label.trim()
    const start = text.replace(ELLIPSIS, '')
    const isNamed = start === text ? [text, `${text}/`].includes(name) : name.startsWith(start)
    return isNamed && /^[^.]/.test(name) ? [name] : []
  })
  return [...names]
}
