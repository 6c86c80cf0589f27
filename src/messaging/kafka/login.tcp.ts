/** The Kafka login phase: ApiVersions, then SASL PLAIN with a blueprint name and a token. */
import type { Socket } from 'node:net'
import { concat } from '../../base/bytes.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { Login } from '../broker.ts'
import type { Gateway } from '../gateway.tcp.ts'
import { ERROR, SUCCESS } from './errors.ts'
import {
  decodeRequest,
  encodeApiVersions,
  encodeResponse,
  parseFrameSize,
  SIZE_BYTES,
} from './frame.ts'

/** Frame size limit before login, far above the size of a token. */
const FRAME_BYTES_MAX = 16 * 1024

/**
 * Request limit before login. Clients need up to four: ApiVersions twice, handshake and password.
 */
const REQUESTS_MAX = 8

const MECHANISM = 'PLAIN'

const NEEDS_SASL =
  'the client has not logged in: set security.protocol=SASL_PLAINTEXT or SASL_SSL. Set ' +
  'sasl.mechanism=PLAIN. Use the blueprint name as the username and a token as the password'

/** A successful login. `response` is the frame to send once the connection can be served. */
type Accepted = { readonly login: Login; readonly response: Uint8Array }

/** A failed login. `reason` is for the log, and is absent if the client simply disconnected. */
type Rejected = { readonly reason?: string; readonly response?: Uint8Array }

/** Performs a login on a paused socket, without reading past the login requests. */
export async function logIn(socket: Socket, gateway: Gateway): Promise<Result<Accepted, Rejected>> {
  let hasMechanism = false
  for (let count = 0; count < REQUESTS_MAX; count++) {
    const frame = await readFrame(socket)
    if (!frame.ok) return frame
    const decoded = decodeRequest(frame.value)
    if (!decoded.ok) return err({ reason: decoded.error })
    const request = decoded.value
    if (request.name === 'ApiVersions') {
      socket.write(concat(encodeApiVersions(request)))
    } else if (request.name === 'SaslHandshake') {
      hasMechanism = request.body.mechanism === MECHANISM
      const errorCode = hasMechanism ? ERROR.none : ERROR.unsupportedSaslMechanism
      const response = concat(encodeResponse(request, { errorCode, mechanisms: [MECHANISM] }))
      if (!hasMechanism) return err({ reason: `the only SASL mechanism is ${MECHANISM}`, response })
      socket.write(response)
      if (request.version === 0) return logInUnframed(socket, gateway)
    } else if (request.name === 'SaslAuthenticate' && hasMechanism) {
      const login = await checkPassword(request.body.authBytes, gateway)
      if (login.ok) {
        return ok({ login: login.value, response: concat(encodeResponse(request, SUCCESS)) })
      }
      const reason = login.error.detail
      // Clients treat an authentication error as fatal, but reconnect after a plain close.
      if (login.error.kind !== 'forbidden') return err({ reason })
      const failure = { errorCode: ERROR.saslAuthenticationFailed, errorMessage: reason }
      return err({ reason, response: concat(encodeResponse(request, failure)) })
    } else {
      break
    }
  }
  return err({ reason: NEEDS_SASL })
}

/**
 * Logs in after a version 0 handshake: the password has no header, and an empty frame means
 * success.
 */
async function logInUnframed(
  socket: Socket,
  gateway: Gateway,
): Promise<Result<Accepted, Rejected>> {
  const frame = await readFrame(socket)
  if (!frame.ok) return frame
  const login = await checkPassword(frame.value, gateway)
  if (!login.ok) return err({ reason: login.error.detail })
  return ok({ login: login.value, response: new Uint8Array(SIZE_BYTES) })
}

/** Checks a SASL PLAIN message (RFC 4616): authorization identity (ignored), user and password. */
function checkPassword(message: Uint8Array, gateway: Gateway): ReturnType<Gateway['login']> {
  const [, user = '', token = ''] = Buffer.from(message).toString().split('\0')
  return gateway.login(user, token)
}

async function readFrame(socket: Socket): Promise<Result<Uint8Array, Rejected>> {
  const prefix = await readBytes(socket, SIZE_BYTES)
  if (prefix === undefined) return err({})
  const size = parseFrameSize(prefix, FRAME_BYTES_MAX)
  if (!size.ok) return err({ reason: `before the login, ${size.error}` })
  const frame = await readBytes(socket, size.value)
  return frame === undefined ? err({}) : ok(frame)
}

/** Reads exactly `size` bytes. Returns undefined if the connection closes first. */
function readBytes(socket: Socket, size: number): Promise<Uint8Array | undefined> {
  return new Promise((resolve) => {
    const attempt = () => {
      const bytes: Buffer | null = size === 0 ? Buffer.alloc(0) : socket.read(size)
      if (bytes === null && socket.readable) return
      for (const event of EVENTS) socket.off(event, attempt)
      resolve(bytes?.length === size ? bytes : undefined)
    }
    for (const event of EVENTS) socket.on(event, attempt)
    attempt()
  })
}

/** Socket events after which a waiting read may succeed or has to give up. */
const EVENTS = ['readable', 'end', 'close']
