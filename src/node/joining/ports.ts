/** Port checks that run before a node is started. */
import { once } from 'node:events'
import { connect, createServer, type Server } from 'node:net'
import { AetherError } from '../../base/fault.ts'
import { errorMessage } from '../../base/text.ts'
import { type Address, formatAddress, parseAddress } from '../../cluster/wire/index.ts'

/** Probe timeout. It allows for TCP's third connection attempt, which comes after three seconds. */
const PROBE_TIMEOUT_MS = 4_000

/** Listens on `address`, and sends `nonce` to every client. Rejects with a system error. */
export async function listenForProbes(address: Address, nonce: string): Promise<Server> {
  const server = createServer((socket) => {
    socket.on('error', () => {}).end(nonce, () => socket.destroy())
  })
  await once(server.listen(address), 'listening')
  return server
}

/** Returns the error for a failure to listen on the cluster port. */
export function clusterPortError(address: Address, cause: unknown): AetherError {
  return new AetherError(
    'listen-refused',
    `this node could not listen for cluster connections on ${formatAddress(address)}: ` +
      `${errorMessage(cause)}`,
    'Stop the program that uses this port, or choose another port: --advertise <host>:<port>',
  )
}

/**
 * Connects to `address`. Returns the reason for a failure, or undefined on success. If `nonce` is
 * given, the server must respond with it.
 */
export async function probe(address: string, nonce?: string): Promise<string | undefined> {
  const target = parseAddress(address)
  if (target === undefined || target.port === 0) return 'it is not in host:port format'
  const socket = connect(target).on('error', () => {})
  const signal = AbortSignal.timeout(PROBE_TIMEOUT_MS)
  try {
    if (nonce === undefined) {
      await once(socket, 'connect', { signal })
      return undefined
    }
    const [response] = await once(socket, 'data', { signal })
    return `${response}` === nonce ? undefined : OTHER_PROGRAM
  } catch (cause) {
    const { code = '', message } = cause as NodeJS.ErrnoException
    if (signal.aborted) return socket.connecting ? NO_RESPONSE : OTHER_PROGRAM
    return REASONS[code] ?? (message || code)
  } finally {
    socket.destroy()
  }
}

const OTHER_PROGRAM = 'another program or machine responds at that address'
const NO_RESPONSE = 'no response, possibly because of a firewall'

const REASONS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'the connection is refused',
  ENOTFOUND: 'the name is unknown',
  EAI_AGAIN: 'the DNS lookup failed',
  EHOSTUNREACH: 'there is no route',
  ENETUNREACH: 'there is no route',
}
