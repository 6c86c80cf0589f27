import { setTimeout as sleep } from 'node:timers/promises'
import { getCluster } from '../../../api-types/cluster.ts'
import { STOP_TIMEOUT_MS, stopNode } from '../../../api-types/node.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { callApi } from '../../../client/api.ts'
import { badUsage, type Failure, fileFailure, refused } from '../../../client/failure.ts'
import type { Server } from '../../../client/server.ts'
import type { StopFailure, Stopped, StopTarget } from '../../../node/stop.ts'
import { unlessLeftOut } from '../../full-program.ts'
import type { CliEnvironment, CommandOutcome, Report, Session } from '../../session/session.ts'

export type StopFlags = StopTarget['flags'] & {
  readonly server: string | undefined
  readonly token: string | undefined
  /** ID of the cluster member to stop. */
  readonly node?: string | undefined
}

/**
 * Implements `aether stop`, which stops a node and everything that it runs.
 * - `--data` or `--config` selects a node on this machine.
 * - A server, a token or `--node` selects a node that is stopped over HTTP.
 * - Otherwise it stops the node that `aether start` runs in this directory, or else the default
 *   server.
 */
export async function stop(
  { server, token, node, ...flags }: StopFlags,
  environment: CliEnvironment,
  openSession: () => Promise<Result<Session, Failure>>,
): CommandOutcome {
  const { env, stderr } = environment
  const onWait = () =>
    void stderr.write('aether: stopping; waiting for in-flight requests to finish\n')
  // `stopLocal` may drop root privileges, so it must be the command's last action.
  const stopLocal = async (url?: string) =>
    (await loadLocal()).stopLocalNode({ flags, env, url, mayEnterUnit: true }, onWait)
  if (flags.data !== undefined || flags.config !== undefined) {
    if (server !== undefined)
      return err(badUsage('--server cannot be used with --data or --config'))
    if (node !== undefined) return err(badUsage('--node cannot be used with --data or --config'))
    const stopped = await stopLocal()
    return stopped.ok ? ok(reportOf(stopped.value)) : err(toFailure(stopped.error))
  }
  const hasServer = Boolean(server ?? env['AETHER_SERVER'])
  const hasToken = Boolean(token ?? env['AETHER_TOKEN'])
  if (!hasServer && node === undefined && !hasToken) {
    const outcome = outcomeIfFound(await (await loadLocal()).stopLocalNode({ flags, env }, onWait))
    if (outcome !== undefined) return outcome
  }
  const session = await openSession()
  if (!session.ok) return session
  const outcome = await stopServer(session.value.server, node, onWait)
  if (outcome.ok || node !== undefined) return outcome
  if (outcome.error.kind !== 'no-connection') return outcome
  // A node that was killed, or stopped as a service, may have left its instances running.
  const local = await unlessLeftOut(stopLocal(hasServer ? session.value.server.url : undefined))
  return (local && outcomeIfFound(local)) ?? err({ ...outcome.error, next: STOP_LOCALLY_HINT })
}

/** Loads the code that finds processes on this machine, which the client lacks. */
function loadLocal(): Promise<typeof import('../../../node/stop.ts')> {
  return import('../../../node/stop.ts')
}

async function stopServer(
  server: Server,
  nodeId: string | undefined,
  onWait: () => void,
): CommandOutcome {
  // Loaded first, or a node on this machine could exit before its process is found.
  const local = await unlessLeftOut(loadLocal())
  const accepted = await callApi(server, stopNode, { query: { node: nodeId } })
  if (!accepted.ok) {
    const { error } = accepted
    if (error.statusCode === 404) return err({ ...error, next: OLDER_RELEASE_HINT })
    if (error.statusCode === 503) return err({ ...error, next: STOP_LOCALLY_HINT })
    return accepted
  }
  onWait()
  const { process, node } = accepted.value
  const exit = await local?.waitForExit(process)
  if (exit === 'still-running') return err(toFailure({ kind: exit, pid: process.pid }))
  const { url } = server
  const name = node === undefined ? url : `the node ${node}`
  const data = { url, node, stopped: true }
  if (exit === 'ended') return ok({ data, text: `${name} ${HAS_STOPPED}` })
  if (!(await waitUntilDown(server, node))) return err(stillRunning(name, process.pid))
  return ok({
    data,
    text: `${name} no longer responds; its services will stop within ten seconds`,
  })
}

/**
 * Waits until a node stops responding, which is the only sign that a remote node has exited.
 * Returns false on timeout.
 */
async function waitUntilDown(server: Server, node: string | undefined): Promise<boolean> {
  const deadlineMs = performance.now() + STOP_TIMEOUT_MS
  while (await isResponding(server, node)) {
    if (performance.now() > deadlineMs) return false
    await sleep(POLL_MS)
  }
  return true
}

/**
 * Reports whether the node is still up. Behind a load balancer the other nodes keep responding, so
 * their member list is checked too.
 */
async function isResponding(server: Server, node: string | undefined): Promise<boolean> {
  if (!(await server.request('GET', '/health/live')).ok) return false
  if (node === undefined) return true
  const status = await callApi(server, getCluster)
  if (!status.ok) return true
  return status.value.members.some(({ id, isConnected }) => id === node && isConnected)
}

/**
 * Converts the result of a local stop. Returns undefined if no process was found, which includes
 * the case that the settings or the data directory could not be read.
 */
function outcomeIfFound(
  stopped: Result<Stopped, StopFailure>,
): Result<Report, Failure> | undefined {
  if (!stopped.ok) {
    const hasFoundProcess = 'pid' in stopped.error
    return hasFoundProcess ? err(toFailure(stopped.error)) : undefined
  }
  return stopped.value.ended === 'nothing' ? undefined : ok(reportOf(stopped.value))
}

function reportOf({ data, ended, isNodeUnknown }: Stopped): Report {
  const texts = {
    node: `the node using ${data} ${HAS_STOPPED}`,
    instances: `no node is using ${data}; stopped the instances left over from an earlier run`,
    nothing: `no node or instance is using ${data}`,
  }
  const text = isNodeUnknown ? `${texts[ended]}\n${OLDER_RELEASE_HINT}` : texts[ended]
  return { data: { data, stopped: ended !== 'nothing' }, text }
}

function toFailure(failure: StopFailure): Failure {
  switch (failure.kind) {
    case 'bad-config':
      return badUsage(failure.detail)
    case 'unreadable':
      return { ...fileFailure(failure.data, failure.cause), next: RUN_AS_OWNER_HINT }
    case 'not-permitted':
      return refused(`the node is running as another user (PID ${failure.pid})`, RUN_AS_OWNER_HINT)
    case 'still-running':
      return stillRunning('the node', failure.pid)
  }
}

function stillRunning(name: string, pid: number): Failure {
  return refused(
    `${name} has not stopped after ${STOP_TIMEOUT_MS / 1_000} s`,
    `An application may still be using its stop_timeout. To stop waiting, run on the node's machine: kill -KILL ${shellWord(pid)}, then aether stop --data <directory>.`,
  )
}

const POLL_MS = 250

const HAS_STOPPED = 'has stopped, along with all its instances'
const RUN_AS_OWNER_HINT =
  "Specify a node's data directory, and run this as the user who runs that node."
const STOP_LOCALLY_HINT =
  'To stop a node and any instances that it left running, run aether stop --data <directory> on its machine.'
const OLDER_RELEASE_HINT = 'If a node is too old to support aether stop, use kill -INT.'
