/** Sends an entry of a jar, or the listing of one of its directories. */
import { pipeline } from 'node:stream/promises'
import { createInflateRaw } from 'node:zlib'
import type { BlobStore } from '../../base/port.ts'
import type { ZipEntry } from '../../base/zip-directory.ts'
import type { Exchange } from '../../slice/index.ts'
import { mediaTypeOf } from '../model/media-type.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { SANDBOX_SCRIPT, withSandboxScript } from '../read/jar/sandbox-script.ts'
import { locateEntry, type StoredJar } from '../read/jar/stored-jar.ts'
import type { JarName } from '../read/jar/tickets.ts'
import { type Child, renderListing } from '../read/listing.ts'
import { readPieces } from '../store/content.ts'
import { redirectToListing } from './directory.http.ts'
import { generatedHead, sandboxFor } from './head.http.ts'
import { sendBytes } from './response.http.ts'

type EntryRequest = {
  readonly name: JarName
  readonly jar: StoredJar
  readonly path: string
  /**
   * True if a browser opens the entry as a page, as opposed to a script or program fetching its
   * bytes.
   */
  readonly isPage: boolean
}

/** Entry size limit against zip bombs: ten times the index of the JDK's own Javadoc. */
const ENTRY_BYTES_MAX = 256 * 1_024 * 1_024

/** A directory with up to this many files below it is listed recursively, which saves clicks. */
const FLAT_FILES_MAX = 500

/** Sends an entry or a directory listing, or returns an error for the caller to send. */
export async function sendEntry(
  exchange: Exchange,
  blobs: BlobStore,
  { name, jar, path, isPage }: EntryRequest,
): Promise<Refusal | undefined> {
  const isJavadoc = name.classifier === 'javadoc'
  const isDirectory = path === '' || path.endsWith('/')
  const file = isDirectory && isJavadoc ? `${path}index.html` : path
  const entry = jar.entries.get(file)
  if (entry !== undefined) {
    const mediaType = isJavadoc ? mediaTypeOf(file) : sourceTypeOf(file)
    const addsSandboxScript = isPage && mediaType.startsWith('text/html') && entry.sizeBytes > 0
    return sendBody(exchange, blobs, { jar, entry, mediaType, addsSandboxScript })
  }
  const children = childrenOf(jar, isDirectory ? path : `${path}/`)
  if (children.length === 0 && path !== '') return refusal('not-found', `The jar has no ${path}.`)
  if (!isDirectory) return redirectToListing(exchange, path.slice(path.lastIndexOf('/') + 1))
  const jarFileName = `${name.artifactId}-${name.version}-${name.classifier}.jar`
  const directories = path.split('/').slice(0, -1)
  const hasParent = path !== ''
  const bytes = Buffer.from(renderListing([jarFileName, ...directories], children, hasParent))
  sendBytes(exchange, generatedHead('text/html; charset=utf-8', bytes), bytes)
  return undefined
}

/**
 * Returns the media type of an entry in a sources jar. Everything but raster images and archives is
 * served as plain text, including HTML.
 */
function sourceTypeOf(path: string): string {
  const mediaType = mediaTypeOf(path)
  const isBinary = /^image\/(?!svg)|zip$|archive$/.test(mediaType)
  return isBinary ? mediaType : 'text/plain; charset=utf-8'
}

function childrenOf({ entries }: StoredJar, directory: string): Child[] {
  const descendants = [...entries.keys()]
    .filter((name) => name.startsWith(directory))
    .map((name) => name.slice(directory.length))
    // Skip names with empty, `.` or `..` segments, whose links would lead out of the jar.
    .filter((name) => !/(?:^|\/)\.{0,2}(?:\/|$)/.test(name))
    .sort()
  const topLevelName = (name: string) => name.replace(/\/.*/s, '/')
  const names = descendants.length > FLAT_FILES_MAX ? descendants.map(topLevelName) : descendants
  return Array.from(new Set(names), (name) => {
    return { name: name.replace(/\/$/, ''), isDirectory: name.endsWith('/') }
  })
}

type Body = {
  readonly jar: StoredJar
  readonly entry: ZipEntry
  readonly mediaType: string
  readonly addsSandboxScript: boolean
}

async function sendBody(
  { request, response }: Exchange,
  blobs: BlobStore,
  { jar, entry, mediaType, addsSandboxScript }: Body,
): Promise<Refusal | undefined> {
  if (entry.sizeBytes > ENTRY_BYTES_MAX) {
    return refusal('invalid', 'This entry is too large to be shown. Download the jar.')
  }
  const range = await locateEntry(blobs, jar, entry)
  if (!range.ok) return range.error
  response.writeHead(200, {
    'Content-Type': mediaType,
    'Content-Length': entry.sizeBytes + (addsSandboxScript ? SANDBOX_SCRIPT.length : 0),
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
  const stored = copiesOf(readPieces(blobs, jar.source, range.value))
  const transform = (body: AsyncIterable<Uint8Array>) => {
    const checked = checkSize(entry.sizeBytes, body)
    return addsSandboxScript ? withSandboxScript(checked) : checked
  }
  const sent =
    entry.method === 'deflated'
      ? pipeline(stored, createInflateRaw(), transform, response)
      : pipeline(stored, transform, response)
  // Once the headers are sent, closing the connection is the only way to signal a damaged entry.
  await sent.catch(() => response.destroy())
  return undefined
}

/** Copies each piece, because the blob store reuses its buffers. */
async function* copiesOf(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const piece of body) yield Buffer.from(piece)
}

/**
 * Passes the body through, and throws unless it has the size that the jar's central directory
 * declares.
 */
async function* checkSize(sizeBytes: number, body: AsyncIterable<Uint8Array>) {
  let remaining = sizeBytes
  for await (const piece of body) {
    remaining -= piece.length
    if (remaining < 0) break
    yield piece
  }
  if (remaining !== 0) throw new Error('the entry size differs from the size that the jar declares')
}
