import { fetchAs } from '../../../outbound/fetch.ts'

/**
 * Returns the context path that a program's environment variables or arguments configure, each
 * given as `name=value`. A context path is the URL prefix under which the program expects all
 * requests.
 */
export function configuredContextPath(settings: readonly string[]): string | undefined {
  for (const setting of settings.toReversed()) {
    const [, name = '', path] = /^([^=]*)=((?:\/[\w.~-]+)+)\/?$/.exec(setting) ?? []
    if (CONTEXT_PATH_SETTING.test(name.replace(/[^a-z]/gi, ''))) return path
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
 * Detects a program's context path by probing it as a browser would. `url` must be a route that
 * strips its prefix. Returns undefined if the program has no context path, or if the router is
 * unreachable.
 */
export async function detectContextPath(url: string): Promise<string | undefined> {
  const prefix = new URL(url).pathname.slice(0, -1)
  const page = await probe(url)
  if (page === undefined) return undefined
  if (page !== 'missing') {
    // A context path shows as a redirect to a page whose links all start with the page's own
    // top-level directory, without the route's prefix.
    const directory = /^(\/[\w.~-]+)\//.exec(page.url.pathname.slice(prefix.length))?.[1]
    if (directory === undefined || directory === prefix) return undefined
    const links = [...page.html.matchAll(/\b(?:href|src)=["']?(\/[^/"'\s>]+)\//gi)]
    const isLinkBase = links.length > 0 && links.every(([, base]) => base === directory)
    return isLinkBase ? directory : undefined
  }
  // The program receives `/shop/shop/` as `/shop/`. A JSON response there suggests an API resource,
  // not a context path.
  const doubled = await get(new URL(`${url}${prefix.slice(1)}/`))
  if (doubled === undefined || doubled.status === 404 || doubled.type.includes('json'))
    return undefined
  return (await isMissing(`${url}no-such-path/`)) ? prefix : undefined
}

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
 * Requests `url`, and follows same-origin redirects. Returns undefined if the program does not
 * respond or returns a server error.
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
