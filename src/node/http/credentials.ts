import type { Socket } from 'node:net'
import { CHALLENGE } from '../../slice/challenge.http.ts'
import type { Principal } from '../../slice/index.ts'
import type { Authenticator } from '../access/authenticator.ts'
import { extractToken } from '../access/credential.ts'
import { clientAddressOf } from '../access/users/client-address.ts'
import { wrongCredentials } from '../access/wrong-credentials.ts'
import type { HttpExchange } from './exchange.ts'
import { RETRY_SOON } from './refusal.ts'

/** Interval at which `closeWhenUnauthorized` rechecks a connection's token. */
const REVERIFY_MS = 5_000

const HEADERS_BY_STATUS: Readonly<Record<number, Readonly<Record<string, string>>>> = {
  401: CHALLENGE,
  503: RETRY_SOON,
}

/**
 * Verifies credentials that the authenticator cannot check synchronously, and sets the principal.
 * Returns false if the request was rejected or the client has disconnected.
 */
export async function verifyCredentials(
  authenticator: Authenticator,
  exchange: HttpExchange,
): Promise<boolean> {
  const { headers, socket } = exchange.request
  const { authorization } = headers
  if (authorization === undefined) {
    exchange.principal = await authenticator.verifyAnonymous(headers, socket)
    return !exchange.response.destroyed
  }
  const verified = await authenticator.verifyHeader(
    authorization,
    clientAddressOf(exchange.request),
  )
  if (exchange.response.destroyed) return false
  if (!verified.ok) {
    exchange.refuse(verified.error, HEADERS_BY_STATUS[verified.error.status])
    return false
  }
  if (verified.value === undefined) {
    const anonymous = authenticator.anonymous(headers)
    exchange.refuse(wrongCredentials(authorization, anonymous, authenticator.hasSignIn), CHALLENGE)
    return false
  }
  exchange.principal = verified.value.principal
  return true
}

/**
 * Periodically rechecks the token of a principal that may administer, release or view, because
 * upgraded connections and streaming responses never send credentials again. Closes the connection
 * if the token is invalid or cannot be verified, if its administrator permission has changed, or if
 * `isStillAllowed` returns false.
 */
export function closeWhenUnauthorized(
  authenticator: Authenticator,
  { request, principal }: Pick<HttpExchange, 'request' | 'principal'>,
  isStillAllowed: (current: Principal) => boolean = () => true,
): void {
  const isAdministrator = principal.may('administer')
  if (!isAdministrator && principal.releases === undefined && principal.views === undefined) return
  const socket: Socket = request.socket
  if (socket.destroyed) return
  const token = extractToken(request.headers.authorization ?? '') ?? ''
  const reverify = async () => {
    const verified = await authenticator.verify(token)
    const current = verified.ok ? verified.value?.principal : undefined
    return current?.may('administer') === isAdministrator && isStillAllowed(current)
  }
  const timer = setInterval(async () => {
    const isStillValid = await reverify().catch(() => false)
    if (!isStillValid) socket.destroy()
  }, REVERIFY_MS).unref()
  socket.once('close', () => clearInterval(timer))
}
