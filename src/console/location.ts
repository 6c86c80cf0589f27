import { useLocation, useSearch } from 'wouter-preact'

/**
 * Base URL of the node as seen by the browser, without a trailing slash. It is derived from this
 * script's URL in `console/assets/`, so it includes any path prefix of a reverse proxy.
 */
export const NODE_URL = new URL('../..', import.meta.url).href.replace(/\/$/, '')

/** Path prefix of all console pages. */
export const CONSOLE_PATH = new URL(`${NODE_URL}/console`).pathname

/** Builds a URL from a tagged template, encoding each value: href`/applications/${name}`. */
export function href(parts: TemplateStringsArray, ...values: readonly (string | number)[]): string {
  return String.raw({ raw: parts }, ...values.map(encodeURIComponent))
}

/** Encodes the segments of a path and keeps its slashes. */
export function encodePath(path: string): string {
  return path.split('/').map(encodeURIComponent).join('/')
}

/**
 * Exposes a query parameter as state. A missing parameter is the empty string. Setting the value
 * adds no history entry.
 */
export function useQueryParameter(name: string): readonly [string, (value: string) => void] {
  const [, navigate] = useLocation()
  // Called only to subscribe to changes. Its result is partly decoded, which garbles percent signs.
  useSearch()
  const set = (value: string) => {
    const query = new URLSearchParams(location.search)
    if (value === '') query.delete(name)
    else query.set(name, value)
    const search = query.size === 0 ? '' : `?${query}`
    // The `~` marks the path as absolute, so that the router does not prepend its base.
    navigate(`~${location.pathname}${search}`, { replace: true })
  }
  return [new URLSearchParams(location.search).get(name) ?? '', set]
}
