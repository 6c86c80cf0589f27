/**
 * Parses request targets that name a file in a repository. All checks use the raw target, which is
 * resolved and decoded exactly once, before any framework normalises it. Repository servers have
 * been exploited through two different interpretations of one path (CVE-2024-4956, CVE-2024-5083,
 * CVE-2024-6915, CVE-2026-42018).
 */
import { utf8 } from '../../base/bytes.ts'
import { memoize } from '../../base/memoize.ts'
import { err, ok, type Result } from '../../base/result.ts'

/** Parses a raw request target below `/repository/<repository>`, in origin or absolute form. */
export function parseRequestUrl(rawUrl: string): Result<RequestPath, PathRefusal> {
  return rawUrl.length <= SEGMENT_BYTES_MAX ? parseCachedUrl(rawUrl) : parseWithAllChecks(rawUrl)
}

/** A few projects' builds, which request up to 2,000 files each. An entry takes about 500 bytes. */
const CACHED_URLS_MAX = 8_192

/** `parseShortUrl` with a cache, because builds request the same files repeatedly. */
const parseCachedUrl = /* @__PURE__ */ memoize(CACHED_URLS_MAX, parseShortUrl)

/** Parses a target that is too short to exceed any length limit on paths. */
function parseShortUrl(rawUrl: string): Result<RequestPath, PathRefusal> {
  const plain = PLAIN_TARGET.exec(rawUrl)
  if (plain === null) return parseWithAllChecks(rawUrl)
  const [, repository = '', slashAndPath = '', trailingSlash] = plain
  if (repository.length > REPOSITORY_NAME_LENGTH_MAX) return parseWithAllChecks(rawUrl)
  const path = slashAndPath.slice(1)
  return ok({
    repository,
    path,
    segments: path === '' ? [] : path.split('/'),
    isDirectory: trailingSlash === '/',
    isResolved: false,
    hasQuery: false,
    authority: undefined,
  })
}

/**
 * Validates a decoded path, and returns its segments. The path must have no leading or trailing
 * slash.
 */
export function checkPath(path: string): Result<readonly string[], PathRefusal> {
  if (exceedsBytes(path, PATH_BYTES_MAX)) {
    return pathError('too-long', `The path is longer than ${PATH_BYTES_MAX} bytes of UTF-8.`)
  }
  const refusal = checkCharacters(path)
  if (refusal !== undefined) return err(refusal)
  const segments = path.split('/')
  for (const [index, segment] of segments.entries()) {
    const refusal = checkSegment(segment, index)
    if (refusal !== undefined) return err(refusal)
  }
  return ok(segments)
}

/** Percent-encodes a path for a URL. `parseRequestUrl` decodes it to the same path. */
export function encodePath(path: string): string {
  return path.replace(/[^\w./+~$@!-]/gu, encodeURIComponent)
}

export type RequestPath = {
  readonly repository: string
  /** The decoded path, without a leading or trailing slash. Empty for the repository root. */
  readonly path: string
  readonly segments: readonly string[]
  /** Whether the target ended with a slash or a dot segment. */
  readonly isDirectory: boolean
  /** Whether the target had `.`, `..` or empty segments. */
  readonly isResolved: boolean
  /** Whether the target had a query string, which is ignored. */
  readonly hasQuery: boolean
  /** Host and port of an absolute-form target. They override the Host header (RFC 9112 §3.2.2). */
  readonly authority: string | undefined
}

/** An error for an invalid path. `detail` tells the user what is wrong and what is allowed. */
export type PathRefusal = {
  readonly kind:
    | 'not-a-repository-path'
    | 'outside'
    | 'repository-name'
    | 'bad-escape'
    | 'double-encoded'
    | 'encoded-slash'
    | 'bad-utf8'
    | 'not-normalized'
    | 'control-character'
    | 'forbidden-character'
    | 'empty-segment'
    | 'dot-segment'
    | 'hidden-segment'
    | 'too-long'
  readonly detail: string
}

/** Length limits. Clients store the same paths on file systems that allow nothing longer. */
const PATH_BYTES_MAX = 1_024
const SEGMENT_BYTES_MAX = 255

/** Limit on repository names, which appear in every partition key and metric label. */
const REPOSITORY_NAME_LENGTH_MAX = 64

const PREFIX = '/repository/'

/**
 * Fast path for targets that are valid and need no decoding, which is nearly all of them. One match
 * replaces the detailed checks.
 */
const PLAIN_TARGET = /^\/repository\/([A-Za-z0-9][\w.-]*)((?:\/[\w+~$@!-][\w.+~$@!-]*)*)(\/?)$/

const ABSOLUTE_FORM = /^https?:\/\/([\w.:[\]-]+)(\/.*)$/i

/**
 * Dot directories that tools read at the repository root, for the Nexus index and maven-resolver's
 * prefixes file.
 */
const HIDDEN_ROOTS = ['.index', '.meta']

/** Characters that some file system or Maven's versions forbid, or that are special in URLs. */
const FORBIDDEN = /[\\;?#:<>|*"]/

/**
 * Control and formatting characters, which could make different paths look the same, and lone
 * surrogates, which UTF-8 cannot encode.
 */
const INVISIBLE = /[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/u

function parseWithAllChecks(rawUrl: string): Result<RequestPath, PathRefusal> {
  const [, authority, absolutePath] = ABSOLUTE_FORM.exec(rawUrl) ?? []
  const target = absolutePath ?? rawUrl
  if (!target.startsWith(PREFIX)) {
    return pathError('not-a-repository-path', 'The path must begin with /repository/<repository>/.')
  }
  const [rawPath = '', ...query] = target.slice(PREFIX.length).split('?', 2)
  const resolved = resolve(rawPath)
  if (!resolved.ok) return resolved
  const { segments, isDirectory, isResolved } = resolved.value
  const [repository = '', ...names] = segments
  if (!/^[A-Za-z0-9][\w.-]*$/.test(repository) || repository.length > REPOSITORY_NAME_LENGTH_MAX) {
    return pathError(
      'repository-name',
      `A repository name must be 1 to ${REPOSITORY_NAME_LENGTH_MAX} letters, digits, ".", ` +
        '"_" or "-", and begin with a letter or digit.',
    )
  }
  const path = names.join('/')
  const checked = path === '' ? ok([]) : checkPath(path)
  if (!checked.ok) return checked
  const hasQuery = query.length > 0
  return ok({
    repository,
    path,
    segments: checked.value,
    isDirectory,
    isResolved,
    hasQuery,
    authority,
  })
}

type Resolved = Pick<RequestPath, 'segments' | 'isDirectory' | 'isResolved'>

/**
 * Decodes a path into segments, starting with the repository name. Resolves `.`, `..` and empty
 * segments, which build tools leave when they join URLs (`registry/.//index.html`).
 *
 * Dropped segments must be valid too, so that a reverse proxy cannot have seen a different path:
 * only some programs recognise an encoded dot segment.
 */
function resolve(rawPath: string): Result<Resolved, PathRefusal> {
  const decoded = decodeOnce(rawPath)
  if (!decoded.ok) return decoded
  const refusal = checkCharacters(decoded.value)
  if (refusal !== undefined) return err(refusal)
  const rawSegments = rawPath.split('/')
  const segments: string[] = []
  // Encoded slashes were rejected, so the raw and decoded segments correspond.
  for (const [index, segment] of decoded.value.split('/').entries()) {
    if (rawSegments[index] === '..') {
      // The first segment is the repository name, which must stay.
      if (segments.length < 2)
        return pathError('outside', 'The path points outside the repository.')
      segments.pop()
    } else if (isDotSegment(segment) && rawSegments[index] !== segment) {
      return pathError(
        'dot-segment',
        `The path contains a percent-encoded "${segment}" segment, which is not allowed.`,
      )
    } else if (segment !== '' && segment !== '.') segments.push(segment)
  }
  const last = rawSegments.at(-1) ?? ''
  const isDirectory = last === '' || isDotSegment(last)
  const countWithoutTrailingSlash = last === '' ? rawSegments.length - 1 : rawSegments.length
  const isResolved = segments.length < countWithoutTrailingSlash
  return ok({ segments, isDirectory, isResolved })
}

function isDotSegment(segment: string): boolean {
  return segment === '.' || segment === '..'
}

function decodeOnce(raw: string): Result<string, PathRefusal> {
  if (/[^\x21-\x7e]/.test(raw)) {
    return pathError(
      'forbidden-character',
      'Spaces, control characters and non-ASCII characters must be sent as percent-encoded UTF-8.',
    )
  }
  if (/%(?![0-9A-Fa-f]{2})/.test(raw)) {
    return pathError(
      'bad-escape',
      'A "%" must be followed by two hexadecimal digits ("%25" is a "%").',
    )
  }
  if (/%2f/i.test(raw)) {
    return pathError('encoded-slash', 'A file name cannot contain a slash, not even as "%2F".')
  }
  try {
    return ok(decodeURIComponent(raw))
  } catch {
    return pathError('bad-utf8', 'The percent-encoded bytes of the path are not valid UTF-8.')
  }
}

function checkCharacters(path: string): PathRefusal | undefined {
  const invisible = INVISIBLE.exec(path)?.[0]
  if (invisible !== undefined) {
    const code = invisible.codePointAt(0)?.toString(16).toUpperCase().padStart(4, '0')
    return {
      kind: 'control-character',
      detail: `The path contains U+${code}; control and formatting characters are not allowed.`,
    }
  }
  const forbidden = FORBIDDEN.exec(path)?.[0]
  if (forbidden !== undefined) {
    return {
      kind: 'forbidden-character',
      detail: `The path contains '${forbidden}'. The characters \\ ; ? # : < > | * and " are not allowed.`,
    }
  }
  if (/%[0-9A-Fa-f]{2}/.test(path)) {
    return {
      kind: 'double-encoded',
      detail: 'The path appears to be percent-encoded twice. Encode it only once.',
    }
  }
  if (path !== path.normalize('NFC')) {
    return {
      kind: 'not-normalized',
      detail: 'The path must be in Unicode normalization form C (composed letters).',
    }
  }
  return undefined
}

function checkSegment(segment: string, index: number): PathRefusal | undefined {
  if (segment === '') {
    return { kind: 'empty-segment', detail: 'The path contains an empty segment ("//").' }
  }
  if (isDotSegment(segment)) {
    return { kind: 'dot-segment', detail: `The segment "${segment}" is not allowed in a path.` }
  }
  const isAllowedRoot = index === 0 && HIDDEN_ROOTS.includes(segment)
  if (segment.startsWith('.') && !isAllowedRoot) {
    return {
      kind: 'hidden-segment',
      detail:
        `"${segment}" begins with a dot, ` +
        `which is only allowed for ${HIDDEN_ROOTS.join(' and ')} at the repository root.`,
    }
  }
  if (exceedsBytes(segment, SEGMENT_BYTES_MAX)) {
    return {
      kind: 'too-long',
      detail: `A segment of the path is longer than ${SEGMENT_BYTES_MAX} bytes of UTF-8.`,
    }
  }
  return undefined
}

function pathError(
  kind: PathRefusal['kind'],
  detail: string,
): { readonly ok: false; readonly error: PathRefusal } {
  return err({ kind, detail })
}

/** Encodes only a long text, since a UTF-16 code unit takes at most three bytes of UTF-8. */
function exceedsBytes(text: string, bytesMax: number): boolean {
  return 3 * text.length > bytesMax && utf8(text).length > bytesMax
}
