/** Sign-in with OpenID Connect: the authorization code flow with PKCE, as in `aether login`. */
import type { finishSignIn, startSignIn } from '../../api-types/users.ts'
import { call } from '../api/client.ts'
import { announceWarnings } from '../components/warning-list.tsx'
import { NODE_URL } from '../location.ts'

const REDIRECT_URI = `${NODE_URL}/api/v1/sign-in/callback`

/**
 * Key in `sessionStorage`, which ensures that only the tab that started a sign-in can finish it.
 */
const PENDING_KEY = 'aether-sign-in'

type PendingSignIn = {
  readonly state: string
  readonly codeVerifier: string
  readonly returnTo: string
}

/** Redirects the browser to the identity provider. `returnTo` is the path to show afterwards. */
export async function redirectToProvider(returnTo: string): Promise<void> {
  if (!isSecureContext)
    throw new Error('Single sign-on requires HTTPS. Open this page with an https:// URL.')
  // The `console.` prefix of `state` makes the node redirect the browser back to the console.
  const pending: PendingSignIn = {
    state: `console.${randomText()}`,
    codeVerifier: randomText(),
    returnTo,
  }
  const digest = await crypto.subtle.digest(
    'SHA-256',
    new TextEncoder().encode(pending.codeVerifier),
  )
  const codeChallenge = base64Url(new Uint8Array(digest))
  const query = { redirectUri: REDIRECT_URI, state: pending.state, codeChallenge }
  const { url } = await call<typeof startSignIn>('GET', '/sign-in/authorization', { query })
  sessionStorage.setItem(PENDING_KEY, JSON.stringify(pending))
  location.assign(url)
}

/** Reports whether the URL fragment contains the identity provider's response. */
export function isBackFromProvider(): boolean {
  return new URLSearchParams(location.hash.slice(1)).has('state')
}

/** Exchanges the provider's response in the URL fragment for a token. */
export async function finishWithProvider(): Promise<{ token: string; returnTo: string }> {
  const callbackUrl = `${REDIRECT_URI}?${location.hash.slice(1)}`
  history.replaceState(null, '', location.pathname)
  const stored = sessionStorage.getItem(PENDING_KEY)
  sessionStorage.removeItem(PENDING_KEY)
  if (stored === null) throw new Error('This sign-in was not started in this tab. Sign in again.')
  const { state, codeVerifier, returnTo }: PendingSignIn = JSON.parse(stored)
  const body = { callbackUrl, state, codeVerifier }
  const { token, warning } = await call<typeof finishSignIn>('POST', '/sign-in/code', {
    body,
    token: null,
  })
  announceWarnings([warning])
  return { token, returnTo }
}

function randomText(): string {
  return base64Url(crypto.getRandomValues(new Uint8Array(32)))
}

function base64Url(bytes: Uint8Array): string {
  const text = btoa(String.fromCharCode(...bytes))
  return text.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')
}
