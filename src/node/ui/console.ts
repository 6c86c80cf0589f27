import { readFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import { gunzip } from 'node:zlib'
import type { Exchange, HttpHandler, Problem } from '../../slice/index.ts'
import { type PublicAddress, shownPrefix } from './shown-url.ts'

export type ConsoleParts = Pick<PublicAddress, 'pathPrefix'> & {
  /** Build output of `src/console`: `manifest.json` and the compressed assets. */
  readonly directory: URL
}

/** The assets that every page needs. */
export type ConsoleManifest = {
  readonly style: string
  readonly script: string
  /** Modules that the script imports. */
  readonly modules: readonly string[]
}

/** A request target: an optional origin, the path, and the query with its `?`. */
const REQUEST_TARGET = /^(?:https?:\/\/[^/]*)?([^?]*)(.*)$/is

const ROOT = '/console/'
const ASSET = /^\/console\/assets\/([\w-]+\.(js|css))$/
const MANUAL = '/console/manual'
const MANUAL_FILE = /^\/([\w-]+\.(html|js|css|json|png))?$/

const MEDIA_TYPES: Readonly<Record<string, string>> = {
  html: 'text/html; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  css: 'text/css; charset=utf-8',
  json: 'application/json',
  png: 'image/png',
}

/**
 * Serves the web console: its assets, and a single HTML document for all pages. These files contain
 * no data, so they need no token. Nothing is kept in memory, since browsers cache the assets
 * permanently.
 */
export function createConsole(parts: ConsoleParts): HttpHandler {
  return async (exchange) => {
    const { method, url = '' } = exchange.request
    const [, path = '', query = ''] = REQUEST_TARGET.exec(url) ?? []
    if (method !== 'GET' && method !== 'HEAD') {
      exchange.refuse(READ_ONLY, { Allow: 'GET, HEAD' })
    } else if (!path.startsWith(ROOT)) {
      redirect(exchange, path, query, parts)
    } else if (path.startsWith(`${ROOT}assets/`)) {
      await sendAsset(exchange, path, parts)
    } else if (path === MANUAL) {
      exchange.response.writeHead(302, { Location: 'manual/' }).end()
    } else if (path.startsWith(`${MANUAL}/`)) {
      await sendManual(exchange, path, parts)
    } else {
      await sendDocument(exchange, path, parts)
    }
  }
}

/** Redirects from `/`, `/console`, `/search` and `/sign-in`. */
function redirect(
  { request, response }: Exchange,
  path: string,
  query: string,
  parts: ConsoleParts,
) {
  const page = path === '/console' ? '' : path.slice(1)
  // A relative target also works behind a proxy that strips a path prefix without reporting it.
  const prefix = shownPrefix(request.headers, parts) || '.'
  const headers = { Location: prefix + ROOT + page + query, 'Cache-Control': 'no-store' }
  response.writeHead(302, { ...headers, 'Content-Length': 0 }).end()
}

async function sendAsset(exchange: Exchange, path: string, { directory }: ConsoleParts) {
  const [, name, extension = ''] = ASSET.exec(path) ?? []
  const encoding = accepts(exchange, 'br') ? 'br' : 'gzip'
  const file = new URL(`${name}.${encoding === 'br' ? 'br' : 'gz'}`, directory)
  const packed = name === undefined ? undefined : await readIfPresent(file)
  if (packed === undefined) return exchange.refuse(NO_ASSET, { 'Cache-Control': 'no-store' })
  // The file name contains a digest of the content, so the response never changes.
  await sendCompressed(exchange, { packed, encoding }, extension, {
    'Cache-Control': 'public, max-age=31536000, immutable',
  })
}

/** Serves the manual, whose static pages the build puts next to the console. */
async function sendManual(exchange: Exchange, path: string, { directory }: ConsoleParts) {
  const match = MANUAL_FILE.exec(path.slice(MANUAL.length))
  if (match === null) return exchange.refuse(NO_MANUAL_PAGE)
  const [, name = 'index.html', extension = 'html'] = match
  const packed = await readIfPresent(new URL(`../manual/${name}.gz`, directory))
  if (packed === undefined) return exchange.refuse(NO_MANUAL_PAGE)
  await sendCompressed(exchange, { packed, encoding: 'gzip' }, extension, DOCUMENT_HEADERS)
}

type Encoding = 'br' | 'gzip'

function accepts({ request }: Exchange, encoding: Encoding): boolean {
  // A client rejects an encoding by listing it with `q=0`.
  const notZeroQuality = String.raw`(?!;\s*q=0(?:\.0*)?\s*(?:,|$))`
  const pattern = new RegExp(`\\b${encoding}\\b${notZeroQuality}`)
  return pattern.test(`${request.headers['accept-encoding']}`)
}

/** Sends a compressed file. Decompresses it first if the client does not accept gzip. */
async function sendCompressed(
  exchange: Exchange,
  { packed, encoding }: { readonly packed: Buffer; readonly encoding: Encoding },
  extension: string,
  headers: Readonly<Record<string, string>>,
) {
  const isAccepted = accepts(exchange, encoding)
  send(exchange, isAccepted ? packed : await promisify(gunzip)(packed), {
    'Content-Type': MEDIA_TYPES[extension] ?? 'application/octet-stream',
    ...(isAccepted && { 'Content-Encoding': encoding }),
    Vary: 'Accept-Encoding',
    ...headers,
  })
}

async function sendDocument(exchange: Exchange, path: string, { directory }: ConsoleParts) {
  const manifest = await readIfPresent(new URL('manifest.json', directory))
  if (manifest === undefined) return exchange.refuse(NOT_BUILT)
  const depth = path.slice(ROOT.length).split('/').length - 1
  const document = renderDocument(JSON.parse(`${manifest}`), `${'../'.repeat(depth)}assets`)
  send(exchange, Buffer.from(document), {
    'Content-Type': 'text/html; charset=utf-8',
    ...DOCUMENT_HEADERS,
  })
}

/** Renders the HTML document. `assets` is a relative path, so it works under any path prefix. */
function renderDocument({ style, script, modules }: ConsoleManifest, assets: string): string {
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Aether</title>
<link rel="icon" href="${ICON}">
<link rel="stylesheet" href="${assets}/${style}">
<script type="module" src="${assets}/${script}"></script>
${modules.map((name) => `<link rel="modulepreload" href="${assets}/${name}">`).join('\n')}
</head>
<body><noscript>The console of Aether needs JavaScript.</noscript></body>
</html>
`
}

function send({ request, response }: Exchange, body: Buffer, headers: Record<string, string>) {
  const commonHeaders = { 'Content-Length': body.length, 'X-Content-Type-Options': 'nosniff' }
  response.writeHead(200, { ...commonHeaders, ...headers })
  response.end(request.method === 'HEAD' ? undefined : body)
}

function readIfPresent(file: URL): Promise<Buffer | undefined> {
  return readFile(file).catch((cause: NodeJS.ErrnoException) => {
    if (cause.code === 'ENOENT' || cause.code === 'ENAMETOOLONG') return undefined
    throw cause
  })
}

/** Content security policy: no third-party resources, no markup from strings, and no framing. */
const CONTENT_SECURITY_POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self' data:",
  "connect-src 'self'",
  "form-action 'none'",
  "base-uri 'none'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
].join('; ')

const DOCUMENT_HEADERS = {
  'Content-Security-Policy': CONTENT_SECURITY_POLICY,
  'Cross-Origin-Opener-Policy': 'same-origin',
  'Referrer-Policy': 'same-origin',
  'Cache-Control': 'no-cache',
}

const ICON = `data:image/svg+xml,${encodeURIComponent(
  '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 24 24"><path d="M12 3 3.5 20h17zM7.5 14.5c3-2.5 6 2.5 9 0" fill="none" stroke="#4a7be8" stroke-width="2.5" stroke-linejoin="round"/></svg>',
)}`

const READ_ONLY: Problem = {
  status: 405,
  title: 'Method not allowed',
  detail: 'The console only serves pages. Send changes to /api/v1/….',
}

const NO_ASSET: Problem = {
  status: 404,
  title: 'Not found',
  detail: 'This file does not exist in this version of the console. Reload the page.',
}

const NO_MANUAL_PAGE: Problem = {
  status: 404,
  title: 'Not found',
  detail: 'This page does not exist in the manual. The table of contents is at /console/manual/.',
}

const NOT_BUILT: Problem = {
  status: 404,
  title: 'Not found',
  detail: 'The console is not built. Build it with npm run compile.',
}
