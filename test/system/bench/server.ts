import { readdir, truncate } from 'node:fs/promises'
import { type Agent, request } from 'node:http'
import { request as secureRequest } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { cpuMsOf, type PinnedProcess } from './process.ts'

/** One of the two servers under measurement. Both answer to the same paths. */
export type Server = {
  readonly name: 'aether' | 'nginx'
  /** Without a slash at the end. */
  readonly origin: string
  readonly process: PinnedProcess
  /** Takes the contents of large files away that were stored below `path`: see `emptyFiles`. They cannot be read again. */
  discard(path: string): Promise<void>
  stop(): Promise<void>
}

/** The same of a server that may have been started in another way. */
export type Contender = Omit<Server, 'name' | 'process'> & {
  readonly name: string
  readonly process: Pick<PinnedProcess, 'cpuMs' | 'assertAlive'>
}

export const TLS = {
  certificate: join(import.meta.dirname, '../../support/fixture/tls/localhost.pem'),
  key: join(import.meta.dirname, '../../support/fixture/tls/localhost.key'),
}

/** A server is quiet when it computes no more than this within `QUIET_WINDOW_MS`. */
const QUIET_CPU_MS = 30
const QUIET_WINDOW_MS = 300
/** Background work that takes longer goes on during the next run. */
const QUIET_WAIT_MS = 20_000

const READY_MS = 10_000
const POLL_MS = 5

/** Resolves when a GET of `url` is answered 2xx. Rejects when the program ends or takes too long. */
export async function untilReady(url: string, program: PinnedProcess): Promise<void> {
  const deadline = performance.now() + READY_MS
  for (;;) {
    program.assertAlive()
    const status = await send('GET', url).then(
      (answer) => answer.status,
      () => 0,
    )
    if (status >= 200 && status < 300) return
    if (performance.now() > deadline)
      throw new Error(`${url} is not ready, the last answer ${status}`)
    await sleep(POLL_MS)
  }
}

/** Waits for the background work after a run, such as indexing, which would burden the next one. */
export async function untilQuiet({ process }: Contender): Promise<void> {
  for (let waitedMs = 0; waitedMs < QUIET_WAIT_MS; waitedMs += QUIET_WINDOW_MS) {
    const beforeMs = process.cpuMs()
    await sleep(QUIET_WINDOW_MS)
    if (process.cpuMs() - beforeMs <= QUIET_CPU_MS) return
  }
}

/** Stores bytes under a path; throws unless the server took them. */
export async function store(server: Contender, path: string, bytes: Uint8Array): Promise<void> {
  const { status } = await send('PUT', server.origin + path, bytes)
  if (status < 200 || status > 299)
    throw new Error(`${server.name} answered PUT ${path} with ${status}`)
}

/** Throws unless the server gives back exactly these bytes: a fast wrong answer must not count. */
export async function verify(server: Contender, path: string, bytes: Uint8Array): Promise<void> {
  const got = await fetchBytes(server, path)
  if (!got.equals(bytes))
    throw new Error(`${server.name} gave other bytes for ${path} than were stored`)
}

export async function fetchBytes(server: Contender, path: string): Promise<Buffer> {
  const { status, body } = await send('GET', server.origin + path)
  if (status !== 200) throw new Error(`${server.name} answered GET ${path} with ${status}`)
  return body
}

/**
 * Truncates all files below a directory, so that the next run finds the page cache and the disk's queue as this one did.
 * The files stay: ext4 searches long for an inode after many were deleted.
 */
export async function emptyFiles(directory: string): Promise<void> {
  for (const entry of await readdir(directory, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue
    await truncate(join(entry.parentPath, entry.name)).catch((cause: NodeJS.ErrnoException) => {
      // An upload that the end of the run cut off has been cleaned away.
      if (cause.code !== 'ENOENT') throw cause
    })
  }
}

function send(
  method: string,
  url: string,
  bytes?: Uint8Array,
): Promise<{ status: number; body: Buffer }> {
  return new Promise((resolve, reject) => {
    const headers = bytes === undefined ? {} : { 'Content-Length': bytes.length }
    const options = { method, headers, agent: false, rejectUnauthorized: false }
    const outgoing = (url.startsWith('https:') ? secureRequest : request)(
      url,
      options,
      (response) => {
        const chunks: Buffer[] = []
        response.on('data', (chunk: Buffer) => chunks.push(chunk))
        response.on('error', reject)
        response.on('end', () =>
          resolve({ status: response.statusCode ?? 0, body: Buffer.concat(chunks) }),
        )
      },
    )
    outgoing.on('error', reject)
    outgoing.end(bytes)
  })
}

/** The time that the work takes, and how much of it the server has computed. */
export async function timed({ process: { pid } }: Server, work: () => Promise<void>) {
  const [startMs, startCpuMs] = [performance.now(), cpuMsOf(pid)]
  await work()
  const seconds = (performance.now() - startMs) / 1_000
  return { seconds, cpuSeconds: (cpuMsOf(pid) - startCpuMs) / 1_000 }
}

/** Sends requests over the agent's connections. Each resolves with the text of a 2xx answer. */
export function sendBy(agent: Agent) {
  return (node: Server, method: string, path: string, body?: Buffer): Promise<string> =>
    new Promise((resolve, reject) => {
      const outgoing = request(node.origin + path, { method, agent }, async (response) => {
        const answer = await text(response).catch(String)
        if (response.statusCode < 300) resolve(answer)
        else reject(new Error(`${method} ${path}: ${response.statusCode} ${answer}`))
      })
      outgoing.on('error', reject).end(body)
    })
}

/** Sends a GET, or a PUT if there is a body, and discards the response. Rejects unless it is 2xx. */
export function drainBy(agent: Agent) {
  return (url: string, body?: Buffer): Promise<void> =>
    new Promise((resolve, reject) => {
      const method = body === undefined ? 'GET' : 'PUT'
      const outgoing = request(url, { method, agent }, (response) => {
        if (response.statusCode >= 300)
          reject(new Error(`${method} ${url}: ${response.statusCode}`))
        response.on('error', reject).on('end', resolve).resume()
      })
      outgoing.on('error', reject).end(body)
    })
}
