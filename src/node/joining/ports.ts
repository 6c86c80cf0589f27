/** Checks of ports before a node is started. */
import { once } from 'node:events'
import { connect, createServer, type Server } from 'node:net'
import { AetherError } from '../../base/fault.ts'
import { errorMessage } from '../../base/text.ts'
import { type Address, formatAddress, parseAddress } from '../../cluster/wire/index.ts'

/** TCP sends its third attempt after three seconds. */
const PROBE_MS = 4_000

/** Listens, and sends `word` to whoever connects. Rejects with the system's error. */
export async function answerProbes(address: Address, word: string): Promise<Server> {
  const server = createServer((socket) => {
    socket.on('error', () => {}).end(word, () => socket.destroy())
  })
  await once(server.listen(address), 'listening')
  return server
}

/** The refusal when `answerProbes` has failed at the cluster port. */
export function portTaken(address: Address, cause: unknown): AetherError {
  return new AetherError(
    'listen-refused',
    `this node could not listen for cluster connections on ${formatAddress(address)}: ` +
      `${errorMessage(cause)}`,
    'Stop the program that uses this port, or choose another port: --advertise <host>:<port>',
  )
}

/**
 * Why nothing answers at `address`, in words; undefined when something does. With `word`, the
 * answer must be that.
 */
export async function probe(address: string, word?: string): Promise<string | undefined> {
  const target = parseAddress(address)
  if (target === undefined || target.port === 0) return 'it is not in host:port format'
  const socket = connect(target).on('error', () => {})
  const signal = AbortSignal.timeout(PROBE_MS)
  try {
    const [answer] = await once(socket, word === undefined ? 'connect' : 'data', { signal })
    return word === undefined || `${answer}` === word ? undefined : OTHER_PROGRAM
  } catch (cause) {
    const { code = '', message } = cause as NodeJS.ErrnoException
    if (signal.aborted) return socket.connecting ? NO_ANSWER : OTHER_PROGRAM
    return REASONS[code] ?? (message || code)
  } finally {
    socket.destroy()
  }
}

const OTHER_PROGRAM = 'another program or machine responds at that address'
const NO_ANSWER = 'no response, possibly because of a firewall'

const REASONS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'the connection is refused',
  ENOTFOUND: 'the name is unknown',
  EAI_AGAIN: 'the DNS lookup failed',
  EHOSTUNREACH: 'there is no route',
  ENETUNREACH: 'there is no route',
}
