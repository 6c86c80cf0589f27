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
import { keepToken, keptToken } from '../../session/kept-tokens.ts'
import type { Session } from '../../session/session.ts'
import { TrialProcess } from '../cluster/trial-node.ts'

/** The node on which slices run while they are developed. */
export type DevNode = {
  readonly session: Session
  /** Undefined for a node that was there already. */
  readonly own?: OwnNode | undefined
}

export type OwnNode = {
  readonly ended: Promise<unknown>
  /** Ends it with all that it runs. */
  stop(): Promise<void>
}

/**
 * Uses the server of the session if there is one, or starts a node at its address, with its data in
 * `folder`.
 */
export async function openNode(
  folder: string,
  session: Session,
): Promise<Result<DevNode, Failure>> {
  const { server } = session
  const url = new URL(server.url)
  const isHere = /^(localhost|127\.0\.0\.1|\[::1\])$/.test(url.hostname)
  const isTaken = await isListening(url)
  if (isTaken || !isHere) {
    const known = await callApi(server, listBlueprints)
    if (known.ok) return ok({ session })
    const { statusCode = 0 } = known.error
    if (!isHere || statusCode === 401 || statusCode === 403) return known
  }
  // Another port if the program there is no Aether server.
  return startNode(folder, isTaken ? 0 : Number(url.port), session)
}

async function startNode(
  folder: string,
  httpPort: number,
  session: Session,
): Promise<Result<DevNode, Failure>> {
  const { env, stderr } = session.environment
  const former = keptToken(session.server.url, env)
  const config = join(folder, 'node.toml')
  try {
    mkdirSync(folder, { recursive: true })
    // A path as JSON is a TOML string too.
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
    if (lines.length > LINES_KEPT) lines.shift()
  })
  const first = await Promise.race([own.announced, own.ended])
  if (!('url' in first)) return err({ ...refused('the node has exited:'), lines })
  const token = tokenOf(folder, first.token)
  // For the commands in other terminals.
  if (token !== undefined) keepToken(first.url, token, env)
  const stop = async () => {
    own.stop()
    await own.ended
    if (former !== undefined) keepToken(session.server.url, former, env)
  }
  const server = new Server(first.url, token, () => {})
  return ok({ own: { ended: own.ended, stop }, session: { ...session, server } })
}

/** A node shows the administrator's token at its first start only. */
function tokenOf(folder: string, fresh: string | undefined): string | undefined {
  const file = join(folder, 'token')
  if (fresh !== undefined) writeDurablySync(file, fresh, { mode: 0o600 })
  return existsSync(file) ? readFileSync(file, 'utf8') : undefined
}

/** What is shown when it does not start. */
const LINES_KEPT = 10

function isListening({ hostname, port, protocol }: URL): Promise<boolean> {
  const usual = protocol === 'https:' ? 443 : 80
  const host = hostname.replace(/^\[|\]$/g, '')
  return new Promise((resolve) => {
    const socket = connect({ host, port: Number(port || usual), timeout: CONNECT_MS })
    const settle = (isOpen: boolean) => () => {
      socket.destroy()
      resolve(isOpen)
    }
    socket.on('connect', settle(true)).on('error', settle(false)).on('timeout', settle(false))
  })
}

const CONNECT_MS = 2_000
