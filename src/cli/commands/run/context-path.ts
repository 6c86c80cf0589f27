import { fetchAs } from '../../../outbound/fetch.ts'

/**
 * The context path, below which a program expects all of its requests, as its variables or
 * arguments set it. Each is given as `name=value`.
 */
export function statedContextPath(settings: readonly string[]): string | undefined {
  for (const setting of settings.toReversed()) {
    const [, name = '', path] = /^([^=]*)=((?:\/[\w.~-]+)+)\/?$/.exec(setting) ?? []
    if (SETTINGS.test(name.replace(/[^a-z]/gi, ''))) return path
  }
  return undefined
}

/** The settings of Spring, Micronaut, Quarkus and Play, without separators; `d` is that of `-D`. */
const SETTINGS =
  /^d?(?:serverservletcontextpath|springwebfluxbasepath|micronautservercontextpath|quarkushttprootpath|playhttpcontext)$/i

/**
 * Asks the program behind `url`, a route that removes its prefix, as a browser would. Undefined
 * when it has no context path, and when the router cannot be reached from here.
 */
export async function observedContextPath(url: string): Promise<string | undefined> {
  const prefix = new URL(url).pathname.slice(0, -1)
  const page = await open(url)
  if (page === undefined) return undefined
  if (page !== 'missing') {
    // The program redirects to a page that links to its own directory without the prefix.
    const directory = /^(\/[\w.~-]+)\//.exec(page.url.pathname.slice(prefix.length))?.[1]
    if (directory === undefined || directory === prefix) return undefined
    const links = [...page.html.matchAll(/\b(?:href|src)=["']?(\/[^/"'\s>]+)\//gi)]
    return links.length > 0 && links.every(([, it]) => it === directory) ? directory : undefined
  }
  // The program sees `/shop/shop/` as `/shop/`. JSON there is just one resource of an API.
  const doubled = await get(new URL(`${url}${prefix.slice(1)}/`))
  if (doubled === undefined || doubled.status === 404 || doubled.type.includes('json'))
    return undefined
  return (await isMissing(`${url}no-such-path/`)) ? prefix : undefined
}

/** Whether `url` ends in 404, or redirects in a circle. */
export async function isMissing(url: string): Promise<boolean> {
  return (await open(url)) === 'missing'
}

type ProbeResponse = {
  readonly url: URL
  readonly status: number
  readonly type: string
  readonly location: URL | undefined
  /** The beginning of a page; empty for other answers. */
  readonly html: string
}

/** A sign-in takes two or three. */
const REDIRECTS_MAX = 5
/** A JVM is slow at its first request. */
const ANSWER_MS = 10_000
/** Enough for the head of a page, with its style sheets and scripts. */
const HTML_LENGTH_MAX = 64 * 1_024

/** Follows redirects within the router. Undefined when the program does not answer. */
async function open(url: string): Promise<ProbeResponse | 'missing' | undefined> {
  let answer = await get(new URL(url))
  for (let count = 0; answer?.location?.origin === new URL(url).origin; count++) {
    if (count === REDIRECTS_MAX) return 'missing'
    answer = await get(answer.location)
  }
  return answer?.status === 404 ? 'missing' : answer
}

async function get(url: URL): Promise<ProbeResponse | undefined> {
  try {
    const response = await fetchAs('command-line', url, {
      headers: { accept: '*/*' },
      signal: AbortSignal.timeout(ANSWER_MS),
    })
    const { status, headers } = response
    const type = headers.get('content-type') ?? ''
    const target = status >= 300 && status < 400 ? headers.get('location') : null
    const html = response.ok && type.includes('html') ? await beginningOf(response) : ''
    if (!response.bodyUsed) await response.body?.cancel()
    const location = target === null ? undefined : new URL(target, url)
    return status < 500 ? { url, status, type, location, html } : undefined
  } catch {
    return undefined
  }
}

async function beginningOf({ body }: Response): Promise<string> {
  let text = ''
  for await (const bytes of body ?? []) {
    text += Buffer.from(bytes).toString('latin1')
    if (text.length >= HTML_LENGTH_MAX) break
  }
  return text
}
