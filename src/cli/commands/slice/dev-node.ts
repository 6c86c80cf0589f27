import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { listBlueprints } from '../../../api-types/blueprints.ts'
import { writeDurablySync } from '../../../base/durable-file.disk.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { callApi } from '../../../client/api.ts'
import { type Failure, fileFailure, refused } from '../../../client/failure.ts'
import { Server } from '../../../client/server.ts'
import { readableLine } from '../../output/log-line.ts'
import { savedToken, saveToken } from '../../session/kept-tokens.ts'
import type { Session } from '../../session/session.ts'
import { TrialProcess } from '../cluster/trial-node.ts'

/** The node that runs slices during development. */
export type DevNode = {
  readonly session: Session
  /** The node process that this command started. Undefined if a node was already running. */
  readonly own?: OwnNode | undefined
}

export type OwnNode = {
  readonly ended: Promise<unknown>
  /** Stops the node and everything it runs. */
  stop(): Promise<void>
}

/**
 * Uses the session's server if it is running. Otherwise, if its address is a loopback address,
 * starts a node with its data in `folder`.
 */
export async function openNode(
  folder: string,
  session: Session,
): Promise<Result<DevNode, Failure>> {
  const { server } = session
  const url = new URL(server.url)
  const isLocal = /^(localhost|127\.0\.0\.1|\[::1\])$/.test(url.hostname)
  const isPortInUse = await isListening(url)
  if (isPortInUse || !isLocal) {
    const probe = await callApi(server, listBlueprints)
    if (probe.ok) return ok({ session })
    const { statusCode } = probe.error
    if (!isLocal || statusCode === 401 || statusCode === 403) return probe
  }
  // If another program occupies the port, use any free port.
  return startNode(folder, isPortInUse ? 0 : Number(url.port), session)
}

async function startNode(
  folder: string,
  httpPort: number,
  session: Session,
): Promise<Result<DevNode, Failure>> {
  const { env, stderr } = session.environment
  const previousToken = savedToken(session.server.url, env)
  const config = join(folder, 'node.toml')
  try {
    mkdirSync(folder, { recursive: true })
    // A JSON string is also a valid TOML string.
    const data = JSON.stringify(join(folder, 'data'))
    writeFileSync(config, `data = ${data}\nport = ${httpPort}\nrequest_log = false\n`)
  } catch (error) {
    return err(fileFailure(folder, error))
  }
  stderr.write(`starting a node with data directory ${folder}\n`)
  const lines: string[] = []
  const node = { id: 'dev', config, httpPort, clusterPort: 0 }
  const own = new TrialProcess(node, env, (line) => {
    lines.push(readableLine(line))
    if (lines.length > LOG_LINES_MAX) lines.shift()
  })
  const startup = await Promise.race([own.announced, own.exited])
  if (!('url' in startup)) return err({ ...refused('the node has exited:'), lines })
  const token = saveOrLoadToken(folder, startup.token)
  // Save the token for commands that run in other terminals.
  if (token !== undefined) saveToken(startup.url, token, env)
  const stop = async () => {
    own.stop()
    await own.exited
    if (previousToken !== undefined) saveToken(session.server.url, previousToken, env)
  }
  const server = new Server(startup.url, token, () => {})
  return ok({ own: { ended: own.exited, stop }, session: { ...session, server } })
}

/**
 * Returns the admin token, and saves it in `folder` because a node prints it only on its first
 * start.
 */
function saveOrLoadToken(folder: string, newToken: string | undefined): string | undefined {
  const file = join(folder, 'token')
  if (newToken !== undefined) writeDurablySync(file, newToken, { mode: 0o600 })
  return existsSync(file) ? readFileSync(file, 'utf8') : undefined
}

/** Number of log lines to show if the node fails to start. */
const LOG_LINES_MAX = 10

function isListening({ hostname, port, protocol }: URL): Promise<boolean> {
  const defaultPort = protocol === 'https:' ? 443 : 80
  const host = hostname.replace(/^\[|\]$/g, '')
  return new Promise((resolve) => {
    const socket = connect({ host, port: Number(port || defaultPort), timeout: CONNECT_TIMEOUT_MS })
    const settle = (isOpen: boolean) => () => {
      socket.destroy()
      resolve(isOpen)
    }
    socket.on('connect', settle(true)).on('error', settle(false)).on('timeout', settle(false))
  })
}

const CONNECT_TIMEOUT_MS = 2_000
