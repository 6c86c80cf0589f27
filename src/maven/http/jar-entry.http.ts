/** Sends an entry of a jar, or the listing of one of its directories. */
import { pipeline } from 'node:stream/promises'
import { createInflateRaw } from 'node:zlib'
import type { BlobStore } from '../../base/port.ts'
import type { ZipEntry } from '../../base/zip-directory.ts'
import type { Exchange } from '../../slice/index.ts'
import { mediaTypeOf } from '../model/media-type.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { SANDBOX_SCRIPT, withSandboxScript } from '../read/jar/sandbox-script.ts'
import { rangeOfEntry, type StoredJar } from '../read/jar/stored-jar.ts'
import type { JarName } from '../read/jar/tickets.ts'
import { type Child, renderListing } from '../read/listing.ts'
import { pieces } from '../store/content.ts'
import { redirectToListing } from './directory.http.ts'
import { generatedHead, sandboxFor } from './head.http.ts'
import { sendBytes } from './response.http.ts'

type Wanted = {
  readonly name: JarName
  readonly jar: StoredJar
  readonly path: string
  /** A browser opens it, as opposed to a script or a program that wants its bytes. */
  readonly isPage: boolean
}

/** The index of the JDK's own Javadoc has a tenth of it. More is a zip bomb. */
const ENTRY_BYTES_MAX = 256 * 1_024 * 1_024

/** Up to so many files below a directory are listed with their paths, which saves clicks. */
const FLAT_FILES_MAX = 500

/** Answers, or returns why not. */
export async function sendEntry(
  exchange: Exchange,
  blobs: BlobStore,
  { name, jar, path, isPage }: Wanted,
): Promise<Refusal | undefined> {
  const isJavadoc = name.classifier === 'javadoc'
  const isDirectory = path === '' || path.endsWith('/')
  const file = isDirectory && isJavadoc ? `${path}index.html` : path
  const entry = jar.entries.get(file)
  if (entry !== undefined) {
    const mediaType = isJavadoc ? mediaTypeOf(file) : sourceTypeOf(file)
    const hasScript = isPage && mediaType.startsWith('text/html') && entry.sizeBytes > 0
    return sendBody(exchange, blobs, { jar, entry, mediaType, hasScript })
  }
  const children = childrenOf(jar, isDirectory ? path : `${path}/`)
  if (children.length === 0 && path !== '') return refusal('not-found', `The jar has no ${path}.`)
  if (!isDirectory) return redirectToListing(exchange, path.slice(path.lastIndexOf('/') + 1))
  const title = [`${name.artifactId}-${name.version}-${name.classifier}.jar`, ...path.split('/')]
  const bytes = Buffer.from(renderListing(title.slice(0, -1), children, path !== ''))
  sendBytes(exchange, generatedHead('text/html; charset=utf-8', bytes), bytes)
  return undefined
}

/** Sources are shown as text, whatever their language, pages among them too. */
function sourceTypeOf(path: string): string {
  const mediaType = mediaTypeOf(path)
  const isBinary = /^image\/(?!svg)|zip$|archive$/.test(mediaType)
  return isBinary ? mediaType : 'text/plain; charset=utf-8'
}

function childrenOf({ entries }: StoredJar, directory: string): Child[] {
  const below = [...entries.keys()]
    .filter((name) => name.startsWith(directory))
    .map((name) => name.slice(directory.length))
    // As links, such names would lead out of the jar.
    .filter((name) => !/(?:^|\/)\.{0,2}(?:\/|$)/.test(name))
    .sort()
  const names = below.length > FLAT_FILES_MAX ? below.map((it) => it.replace(/\/.*/s, '/')) : below
  return Array.from(new Set(names), (name) => {
    return { name: name.replace(/\/$/, ''), isDirectory: name.endsWith('/') }
  })
}

type Body = {
  readonly jar: StoredJar
  readonly entry: ZipEntry
  readonly mediaType: string
  readonly hasScript: boolean
}

async function sendBody(
  { request, response }: Exchange,
  blobs: BlobStore,
  { jar, entry, mediaType, hasScript }: Body,
): Promise<Refusal | undefined> {
  if (entry.sizeBytes > ENTRY_BYTES_MAX) {
    return refusal('invalid', 'This entry is too large to be shown. Download the jar.')
  }
  const range = await rangeOfEntry(blobs, jar, entry)
  if (!range.ok) return range.error
  response.writeHead(200, {
    'Content-Type': mediaType,
    'Content-Length': entry.sizeBytes + (hasScript ? SANDBOX_SCRIPT.length : 0),
    'Content-Security-Policy': sandboxFor(mediaType),
    'X-Content-Type-Options': 'nosniff',
    // The URL may contain a ticket.
    'Referrer-Policy': 'no-referrer',
    'Cache-Control': 'private, max-age=60',
    Vary: 'Sec-Fetch-Mode, Upgrade-Insecure-Requests',
  })
  if (request.method === 'HEAD' || entry.sizeBytes === 0) {
    response.end()
    return undefined
  }
  const stored = copiesOf(pieces(blobs, jar.source, range.value))
  const exact = (body: AsyncIterable<Uint8Array>) => {
    const checked = exactly(entry.sizeBytes, body)
    return hasScript ? withSandboxScript(checked) : checked
  }
  const sent =
    entry.method === 'deflated'
      ? pipeline(stored, createInflateRaw(), exact, response)
      : pipeline(stored, exact, response)
  // After the head, only the end of the connection tells the client of damage.
  await sent.catch(() => response.destroy())
  return undefined
}

/** The blob store reuses the memory of its pieces. */
async function* copiesOf(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const piece of body) yield Buffer.from(piece)
}

/** Throws unless the body has the size that the directory of the jar names. */
async function* exactly(sizeBytes: number, body: AsyncIterable<Uint8Array>) {
  let left = sizeBytes
  for await (const piece of body) {
    left -= piece.length
    if (left < 0) break
    yield piece
  }
  if (left !== 0) throw new Error('the entry size differs from the size that the jar declares')
}
