import { fetchAs } from '../../../outbound/fetch.ts'

/**
 * Returns the context path that a program's environment variables or arguments configure, each
 * given as `name=value`. A context path is the URL prefix under which the program expects all
 * requests.
 */
export function configuredContextPath(settings: readonly string[]): string | undefined {
  for (const setting of settings.toReversed()) {
    const [, name = '', path] = /^([^=]*)=((?:\/[\w.~-]+)+)\/?$/.exec(setting) ?? []
    const nameWithoutSeparators = name.replace(/[^a-z]/gi, '')
    if (CONTEXT_PATH_SETTING.test(nameWithoutSeparators)) return path
  }
  return undefined
}

/**
 * Names of the context path setting in Spring, Micronaut, Quarkus and Play, without separators. The
 * optional `d` matches a `-D` prefix.
 */
const CONTEXT_PATH_SETTING =
  /^d?(?:serverservletcontextpath|springwebfluxbasepath|micronautservercontextpath|quarkushttprootpath|playhttpcontext)$/i

/**
 * Detects a program's context path by probing it as a browser would. `url` must end with a slash,
 * and belong to a route that strips its prefix. Returns undefined if no context path is detected,
 * or if the program does not respond.
 */
export async function detectContextPath(url: string): Promise<string | undefined> {
  const prefix = new URL(url).pathname.slice(0, -1)
  const page = await probe(url)
  if (page === undefined) return undefined
  if (page !== 'missing') return contextPathFromLinks(page, prefix)

  // Test whether the prefix itself is the context path: the program receives `/shop/shop/` as
  // `/shop/`.
  const doubled = await get(new URL(`${url}${prefix.slice(1)}/`))
  if (doubled === undefined || doubled.status === 404) return undefined
  // A JSON response suggests an API resource, not a context path.
  if (doubled.type.includes('json')) return undefined
  // The response proves nothing if the program responds to every path.
  return (await isMissing(`${url}no-such-path/`)) ? prefix : undefined
}

/**
 * Infers the context path from the page to which the program redirected. It is the page's top-level
 * directory below the route's prefix, if all root-relative links start with that directory.
 */
function contextPathFromLinks(page: ProbeResponse, prefix: string): string | undefined {
  const programPath = page.url.pathname.slice(prefix.length)
  const directory = /^(\/[\w.~-]+)\//.exec(programPath)?.[1]
  if (directory === undefined || directory === prefix) return undefined
  const links = [...page.html.matchAll(ROOT_RELATIVE_LINK)]
  const isLinkBase = links.length > 0 && links.every(([, base]) => base === directory)
  return isLinkBase ? directory : undefined
}

/** Pattern for a link such as `href="/shop/app.css"`. It captures the top-level directory. */
const ROOT_RELATIVE_LINK = /\b(?:href|src)=["']?(\/[^/"'\s>]+)\//gi

/** Reports whether `url` leads to a 404 or a redirect loop. */
export async function isMissing(url: string): Promise<boolean> {
  return (await probe(url)) === 'missing'
}

type ProbeResponse = {
  readonly url: URL
  readonly status: number
  readonly type: string
  readonly location: URL | undefined
  /** The start of an HTML response body. Empty for other responses. */
  readonly html: string
}

/** Maximum redirects to follow. A sign-in flow takes two or three. */
const REDIRECTS_MAX = 5
/** Timeout per request. It is generous, because a JVM is slow to serve its first request. */
const RESPONSE_TIMEOUT_MS = 10_000
/** Amount of HTML to read: enough for the page's head, with its style sheets and scripts. */
const HTML_LENGTH_MAX = 64 * 1_024

/**
 * Requests `url`, and follows same-origin redirects. Returns `missing` for a 404 or too many
 * redirects, and undefined if the program does not respond or returns a server error.
 */
async function probe(url: string): Promise<ProbeResponse | 'missing' | undefined> {
  const start = new URL(url)
  let response = await get(start)
  for (let redirects = 0; response?.location?.origin === start.origin; redirects++) {
    if (redirects === REDIRECTS_MAX) return 'missing'
    response = await get(response.location)
  }
  return response?.status === 404 ? 'missing' : response
}

async function get(url: URL): Promise<ProbeResponse | undefined> {
  try {
    const response = await fetchAs('command-line', url, {
      headers: { accept: '*/*' },
      signal: AbortSignal.timeout(RESPONSE_TIMEOUT_MS),
    })
    const { status, headers } = response
    const type = headers.get('content-type') ?? ''
    const target = status >= 300 && status < 400 ? headers.get('location') : null
    const html = response.ok && type.includes('html') ? await readBodyStart(response) : ''
    if (!response.bodyUsed) await response.body?.cancel()
    const location = target === null ? undefined : new URL(target, url)
    return status < 500 ? { url, status, type, location, html } : undefined
  } catch {
    return undefined
  }
}

async function readBodyStart({ body }: Response): Promise<string> {
  let text = ''
  for await (const bytes of body ?? []) {
    text += Buffer.from(bytes).toString('latin1')
    if (text.length >= HTML_LENGTH_MAX) break
  }
  return text
}
