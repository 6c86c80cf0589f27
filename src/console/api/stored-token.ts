/**
 * The token of whoever is signed in. It is no cookie: cookies go to every port of a host, so to the
 * applications that Aether runs, and along with requests that other sites cause.
 */
import { CONSOLE_PATH } from '../location.ts'

/** Several clusters may share an origin, under different prefixes. */
const KEY = `aether-token:${CONSOLE_PATH}`

const changes = new EventTarget()

export function storedToken(): string | undefined {
  return localStorage.getItem(KEY) ?? undefined
}

let isExpired = false

/** Forgets a token that the node has rejected. */
export function expireToken(): void {
  storeToken(undefined)
  isExpired = true
}

export function hasSessionExpired(): boolean {
  return isExpired
}

/** Undefined forgets it. */
export function storeToken(token: string | undefined): void {
  isExpired = false
  if (token === undefined) localStorage.removeItem(KEY)
  else localStorage.setItem(KEY, token)
  changes.dispatchEvent(new Event('change'))
}

/** Follows the token in all tabs, until the returned function is called. */
export function watchToken(listener: () => void): () => void {
  const watching = new AbortController()
  const { signal } = watching
  changes.addEventListener('change', listener, { signal })
  addEventListener('storage', ({ key }) => (key === KEY || key === null) && listener(), { signal })
  return () => watching.abort()
}
