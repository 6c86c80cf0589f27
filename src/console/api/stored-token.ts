/**
 * Keeps the signed-in user's token in local storage. A cookie would be unsafe: browsers send
 * cookies to every port of a host, including the applications that Aether runs, and with cross-site
 * requests.
 */
import { CONSOLE_PATH } from '../location.ts'

/** Local storage key. It includes the path, since several clusters may share an origin. */
const KEY = `aether-token:${CONSOLE_PATH}`

const changes = new EventTarget()

export function storedToken(): string | undefined {
  return localStorage.getItem(KEY) ?? undefined
}

let isExpired = false

/** Removes the stored token after the node has rejected it, and marks the session as expired. */
export function expireToken(): void {
  storeToken(undefined)
  isExpired = true
}

export function hasSessionExpired(): boolean {
  return isExpired
}

/** Stores the token, or removes it if `token` is undefined. */
export function storeToken(token: string | undefined): void {
  isExpired = false
  if (token === undefined) localStorage.removeItem(KEY)
  else localStorage.setItem(KEY, token)
  changes.dispatchEvent(new Event('change'))
}

/** Calls `listener` when the token changes in any tab. Returns a function that unsubscribes. */
export function watchToken(listener: () => void): () => void {
  const controller = new AbortController()
  const { signal } = controller
  changes.addEventListener('change', listener, { signal })
  const onStorage = ({ key }: StorageEvent) => {
    // The key is null when the whole storage is cleared.
    if (key === KEY || key === null) listener()
  }
  addEventListener('storage', onStorage, { signal })
  return () => controller.abort()
}
