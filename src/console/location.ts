import { useLocation, useSearch } from 'wouter-preact'

/**
 * The node as the browser reaches it, without a slash at the end. Scripts are served from
 * `console/assets/`, so their own URL tells the path prefix, whatever a proxy does to it.
 */
export const NODE_URL = new URL('../..', import.meta.url).href.replace(/\/$/, '')

/** The path below which all pages are. */
export const CONSOLE_PATH = new URL(`${NODE_URL}/console`).pathname

/** A template whose values are encoded for a URL: href`/applications/${name}`. */
export function href(parts: TemplateStringsArray, ...values: readonly (string | number)[]): string {
  return String.raw({ raw: parts }, ...values.map(encodeURIComponent))
}

/** Encodes the segments of a path and keeps its slashes. */
export function encodePath(path: string): string {
  return path.split('/').map(encodeURIComponent).join('/')
}

/** A parameter of the page's URL as state; empty when absent. A change adds no history entry. */
export function useQueryParameter(name: string): readonly [string, (value: string) => void] {
  const [, navigate] = useLocation()
  // Only subscribes: its value is partly decoded, which garbles a percent sign.
  useSearch()
  const set = (value: string) => {
    const query = new URLSearchParams(location.search)
    if (value === '') query.delete(name)
    else query.set(name, value)
    navigate(`~${location.pathname}${query.size === 0 ? '' : `?${query}`}`, { replace: true })
  }
  return [new URLSearchParams(location.search).get(name) ?? '', set]
}
