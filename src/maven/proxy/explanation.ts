/** Extracts an upstream's explanation of an error as one short line of plain text. */

import { concat } from '../../base/bytes.ts'
import { parseJsonObject } from '../../base/json.ts'
import { withoutUpstreamPath } from '../../base/upstream-url.ts'
import { decodeUserText } from '../../base/user-text.ts'
import type { RemoteResponse } from '../../slice/index.ts'

/** Read limit for an error body. It leaves room for the styles before an error page's text. */
const BODY_BYTES_MAX = 16 * 1_024

/** Read timeout. An error body usually arrives with the headers, and must not delay the build. */
const BODY_MS_MAX = 1_500

/** Length limit. The explanation must fit in a status line, which is all that Gradle prints. */
const LENGTH_MAX = 300

/** Consumes the body of an error response, and returns its explanation without the `urls`. */
export async function readExplanation(
  response: RemoteResponse,
  sleep: (ms: number) => Promise<void>,
  urls: readonly string[] = [],
): Promise<string | undefined> {
  const reading = readStart(response.body, BODY_BYTES_MAX).catch(() => undefined)
  const body = await Promise.race([reading, sleep(BODY_MS_MAX)])
  if (!body) response.discard()
  return extractExplanation(response.statusText ?? '', body || new Uint8Array(), urls)
}

/** Length from which a reason phrase is not a standard phrase. Nexus puts its explanation there. */
const CUSTOM_PHRASE_LENGTH_MIN = 32

export function extractExplanation(
  statusText: string,
  body: Uint8Array,
  urls: readonly string[] = [],
): string | undefined {
  const text = decodeUserText(body).trim()
  const phrase = statusText.length >= CUSTOM_PHRASE_LENGTH_MIN ? statusText : undefined
  const message = findJsonMessage(parseJsonObject(text)) ?? phrase ?? visibleText(text)
  const line = urls
    .reduce(withoutUpstreamPath, message)
    .replace(/[\s\p{C}]+/gu, ' ')
    .trim()
  if (line.length <= LENGTH_MAX) return line || undefined
  // Artifactory gives its reason after the path, so the end is kept.
  const half = LENGTH_MAX / 2
  const ellipsis = '...'
  const head = line.slice(0, half - ellipsis.length)
  return `${head}${ellipsis}${line.slice(-half)}`.toWellFormed()
}

/** Finds the message in the JSON errors of Artifactory, GitHub, GitLab and RFC 9457. */
function findJsonMessage(json: Readonly<Record<string, unknown>> | undefined): string | undefined {
  const { errors, detail, message, error } = json ?? {}
  const first: unknown = Array.isArray(errors) ? errors[0]?.message : undefined
  return [first, detail, message, error].find((each) => typeof each === 'string')
}

const ENTITIES: Readonly<Record<string, string>> = {
  '&amp;': '&',
  '&quot;': '"',
  '&apos;': "'",
  '&#39;': "'",
  '&nbsp;': ' ',
}

function visibleText(text: string): string {
  const isBinary = text.includes('\0')
  if (isBinary) return ''
  // Use only the message of an S3 error, since its other elements repeat the request's signature.
  const markup = /<Message>([^<]*)/.exec(text)?.[1] ?? findSquidError(text) ?? text
  return markup
    .replace(/<(script|style)\b.*?(?:<\/\1>|$)|<!--.*?(?:-->|$)/gis, ' ')
    .replace(/<[^<>]*>?/g, ' ')
    .replace(/&#?\w+;/g, (entity) => ENTITIES[entity] ?? entity)
}

/** Finds the cause in Squid's error page. It is in the middle, which truncation would remove. */
function findSquidError(page: string): string | undefined {
  const code = /<body id="?(ERR_\w+)/.exec(page)?.[1]
  const cause = /<blockquote id="error">(.*?)<\/blockquote>/s.exec(page)?.[1]
  if (code === undefined || cause === undefined) return undefined
  const systemError = /<p id="sysmsg">(.*?)<\/p>/s.exec(page)?.[1] ?? ''
  return `Squid reports ${code}: ${cause} ${systemError}`
}

/** Reads the first `bytesMax` bytes of a body, and closes the body if it has more. */
export async function readStart(
  body: AsyncIterable<Uint8Array>,
  bytesMax: number,
): Promise<Uint8Array> {
  const pieces: Uint8Array[] = []
  let sizeBytes = 0
  for await (const piece of body) {
    pieces.push(new Uint8Array(piece))
    sizeBytes += piece.length
    if (sizeBytes > bytesMax) break
  }
  return concat(pieces).subarray(0, bytesMax)
}
