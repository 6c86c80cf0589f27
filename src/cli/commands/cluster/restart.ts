import { setTimeout as sleep } from 'node:timers/promises'
import {
  type ClusterStatus,
  checkMemberRestart,
  restartMember,
} from '../../../api-types/cluster.ts'
import {
  describeMemberUnreadiness,
  describeUnreadiness,
  describeWeakness,
  type Tolerance,
} from '../../../api-types/cluster-strength.ts'
import { describeStalls } from '../../../api-types/stalls.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { showCount } from '../../../base/text.ts'
import { callApi } from '../../../client/api.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { warn } from '../../output/warn.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import {
  changeVersion,
  checkVersionChange,
  fetchServices,
  type VersionChange,
} from '../infra/service-versions.ts'
import { fetchClusterStatus } from './admin.ts'
import { MissingBefore } from './missing-before.ts'
import { tooOldRefusal, warnOfOutdated } from './node-versions.ts'

export type RollingRestartFlags = {
  /** Timeout for each wait, in seconds. */
  readonly timeout?: number
}

/**
 * Runs `aether cluster rolling-restart`, which restarts one node at a time, each after all nodes
 * have caught up. If the command is interrupted, at most one node is left restarting. Services are
 * upgraded to their most recently deployed version.
 */
export async function clusterRollingRestart(
  flags: RollingRestartFlags,
  session: Session,
): CommandOutcome {
  const initialStatus = await fetchClusterStatus(session)
  if (!initialStatus.ok) return initialStatus
  const tooOld = tooOldRefusal(initialStatus.value)
  if (tooOld !== undefined) return err(tooOld)
  const run = new RollingRestart(session, flags)
  const checked = await run.checkAll(initialStatus.value)
  if (!checked.ok) return checked
  const changes = await run.upgradeServices()
  if (!changes.ok) return changes
  const restarted = await run.restartAll(initialStatus.value, changes.value)
  if (!restarted.ok) return restarted
  const nodes = restarted.value
  const health =
    run.lastWeakness === undefined
      ? 'all are healthy, and every partition has all its replicas'
      : 'see aether cluster status for the remaining problems'
  const summary =
    nodes.length === 1
      ? `${nodes[0]?.node} restarted`
      : `${showCount(nodes.length, 'node')} restarted; ${health}`
  const services = changes.value.length === 0 ? {} : { services: changes.value }
  const outdated = warnOfOutdated(run.lastStatus ?? initialStatus.value, session)
  const versions = nodes.flatMap(({ node, version }) =>
    version ? plain(`${node} runs ${version}`) : [],
  )
  return ok({
    data: { restarted: nodes, ...services, ...outdated },
    text: [summary, ...versions].join('\n'),
    exitCode: run.hasSkippedUpgrades ? 1 : 0,
  })
}

type RestartedNode = {
  readonly node: string
  readonly seconds: number
  readonly version: string | undefined
}

/** Restarts nodes one at a time, and prints the progress. */
export class RollingRestart {
  readonly #session: Session
  readonly #timeoutMs: number
  /**
   * The last printed reason for waiting, without its numbers. Empty if another line was printed
   * since.
   */
  #lastWaitReason = ''
  readonly #missingBefore = new MissingBefore()
  readonly #printedWarnings = new Set<string>()
  /** Why the cluster was below full strength at the end of the last `untilCaughtUp`. */
  lastWeakness: string | undefined
  /** The cluster status at the end of the last `untilCaughtUp`. */
  lastStatus: ClusterStatus | undefined
  hasSkippedUpgrades = false
  readonly #checkedNodes = new Set<string>()

  constructor(session: Session, { timeout = DEFAULT_TIMEOUT_SECONDS }: RollingRestartFlags = {}) {
    this.#session = session
    this.#timeoutMs = timeout * 1_000
  }

  /**
   * Upgrades services to the versions deployed to the repository `infra`. Services that run inside
   * the nodes are upgraded by the restarts that follow.
   */
  async upgradeServices(): Promise<Result<readonly VersionChange[], Failure>> {
    const services = await fetchServices(this.#session)
    if (!services.ok) {
      // Warn only about transient errors. Other errors are expected from earlier releases, which
      // have no upgradable services to list.
      if (isTransient(services.error)) {
        this.hasSkippedUpgrades = true
        warn(
          this.#session,
          `no service is upgraded, because the services could not be listed: ${services.error.message}`,
        )
      }
      return ok([])
    }
    const changes: VersionChange[] = []
    for (const service of services.value) {
      if (service.deployed === undefined) continue
      this.print(`${service.name}: ${service.version} → ${service.deployed}`)
      const changed = await changeVersion(service, service.deployed, this.#session)
      if (!changed.ok) return changed
      changes.push(changed.value)
    }
    return ok(changes)
  }

  /** Restarts all nodes. Stops at the first node on which one of the `changes` fails. */
  async restartAll(
    status: ClusterStatus,
    changes: readonly VersionChange[],
  ): Promise<Result<readonly RestartedNode[], Failure>> {
    const restarted: RestartedNode[] = []
    const nodes = status.members.map(({ id }) => id)
    if (nodes.length === 0) return err(refused(`${describeWeakness(status)}`, RETRY_ADVICE))
    if (nodes.length === 1) {
      this.print('there is only one node, so the server is unavailable during the restart')
    }
    for (const node of nodes) {
      const done = await this.restart(node)
      if (!done.ok) return err(withRestartedNodes(done.error, restarted))
      restarted.push(done.value)
      for (const change of changes.filter(({ isInside }) => isInside)) {
        const applied = await checkVersionChange(change, this.#session)
        if (!applied.ok) return err(withRestartedNodes(applied.error, restarted))
      }
    }
    const recovered = await this.untilCaughtUp()
    return recovered.ok ? ok(restarted) : err(withRestartedNodes(recovered.error, restarted))
  }

  /**
   * Checks that each ready member could start again. A member is checked only once. Members that
   * are not ready yet are checked by a later call, before the first restart.
   */
  async checkAll({ members }: ClusterStatus): Promise<Result<void, Failure>> {
    for (const { id, isConnected, vitals } of members) {
      if (this.#checkedNodes.has(id) || !isConnected || !vitals?.isReady) continue
      const checked = await this.#checkRestart(id)
      if (!checked.ok && !isRouteMissing(checked.error)) return checked
      this.#checkedNodes.add(id)
      if (checked.ok && checked.value.version && checked.value.version !== vitals.version) {
        this.print(`${id}: ${vitals.version} → ${checked.value.version}`)
      }
    }
    return ok(undefined)
  }

  async #checkRestart(id: string) {
    const deadlineMs = performance.now() + this.#timeoutMs
    for (;;) {
      const checked = await callApi(this.#session.server, checkMemberRestart, { params: { id } })
      if (checked.ok || !isTransient(checked.error) || performance.now() > deadlineMs) {
        return checked
      }
      this.#printWaiting(checked.error.message)
      await sleep(POLL_MS)
    }
  }

  /** Prints a progress line. With `--json`, it goes to stderr. */
  print(text: string): void {
    const { json, environment } = this.#session
    const line = text.replace(/\p{Cc}/gu, ' ')
    const output = json ? environment.stderr : environment.stdout
    output.write(`${line}\n`)
    this.#lastWaitReason = ''
  }

  /** Restarts one node after the cluster has caught up, and waits until that node is ready. */
  async restart(node: string): Promise<Result<RestartedNode, Failure>> {
    const before = await this.untilCaughtUp()
    if (!before.ok) return before
    const checked = await this.checkAll(before.value)
    if (!checked.ok) return checked
    const boot = bootOf(before.value, node)
    if (boot === undefined) return err(refused(`${node} is no longer a member`, RETRY_ADVICE))
    const requestTime = await this.#requestRestart(node, boot)
    if (!requestTime.ok) return requestTime
    this.print(`${node} is restarting`)
    const readyStatus = await this.#pollUntil((status, tolerance) => {
      if (bootOf(status, node) === boot) return `${node} has not restarted yet`
      return describeMemberUnreadiness(status, node, tolerance)
    })
    if (!readyStatus.ok) {
      return err(
        refused(`${node} did not come back: ${readyStatus.error}`, failedRestartAdvice(node)),
      )
    }
    const elapsedMs = performance.now() - requestTime.value
    const elapsedTenths = Math.round(elapsedMs / 100)
    const seconds = elapsedTenths / 10
    this.print(`${node} is back after ${seconds} s`)
    return ok({ node, seconds, version: vitalsOf(readyStatus.value, node)?.version })
  }

  /** Waits until an external tool, such as Kubernetes, has upgraded all members to `version`. */
  async untilAllRun(version: string): Promise<Result<ClusterStatus, Failure>> {
    const upgraded = await this.#pollUntil((status) => {
      const outdatedMember = status.members.find(({ vitals }) => vitals?.version !== version)
      const reason =
        outdatedMember === undefined
          ? describeUnavailability(status)
          : `${outdatedMember.id} does not run ${version} yet`
      if (reason !== undefined) this.#printWaiting(reason)
      return reason
    })
    return upgraded.ok
      ? upgraded
      : err(refused(`no service was upgraded: ${upgraded.error}`, RETRY_ADVICE))
  }

  /**
   * Waits until the cluster can tolerate a restart of any node, and warns about remaining problems.
   */
  async untilCaughtUp(): Promise<Result<ClusterStatus, Failure>> {
    const ready = await this.#pollUntil((status, tolerance) => {
      const reason = describeUnreadiness(status, tolerance)
      if (reason !== undefined) this.#printWaiting(reason)
      return reason
    })
    if (!ready.ok) {
      return err(refused(`the cluster is not at full strength: ${ready.error}`, RETRY_ADVICE))
    }
    this.lastStatus = ready.value
    this.lastWeakness = describeWeakness(ready.value)
    if (this.lastWeakness !== undefined) this.#warn(this.lastWeakness)
    return ready
  }

  #warn(reason: string): void {
    if (this.#printedWarnings.has(withoutNumbers(reason))) return
    this.#printedWarnings.add(withoutNumbers(reason))
    this.print(`warning: ${reason}; continuing, because this problem existed before the restart`)
  }

  #printWaiting(reason: string): void {
    // Ignore numbers, so that a countdown is printed only once.
    const reasonWithoutNumbers = withoutNumbers(reason)
    if (reasonWithoutNumbers === this.#lastWaitReason) return
    this.print(`${reason.replace(/\.$/, '')}; waiting`)
    this.#lastWaitReason = reasonWithoutNumbers
  }

  /**
   * Polls the status until `reasonToWait` returns undefined. Polling continues while the server is
   * unreachable. A long wait prints its reason regularly. On timeout, the error contains the last
   * reason.
   */
  async #pollUntil(
    reasonToWait: (status: ClusterStatus, tolerance: Tolerance) => string | undefined,
  ): Promise<Result<ClusterStatus, string>> {
    const startMs = performance.now()
    let nextReminderMs = REMINDER_MS
    for (;;) {
      const status = await fetchClusterStatus(this.#session)
      const reason = status.ok
        ? reasonToWait(status.value, this.#missingBefore.toleranceFor(status.value))
        : status.error.message
      if (status.ok && reason === undefined) return status
      const waitedMs = performance.now() - startMs
      const causes = [reason, ...(status.ok ? describeStalls(status.value) : [])].join('; ')
      if (waitedMs > this.#timeoutMs) {
        return err(`${causes} (after ${Math.round(this.#timeoutMs / 1_000)} s)`)
      }
      if (waitedMs > nextReminderMs) {
        this.print(`after ${Math.round(waitedMs / 1_000)} s: ${causes}; waiting`)
        nextReminderMs = waitedMs + REMINDER_MS
      }
      await sleep(POLL_MS)
    }
  }

  /**
   * Requests a node's restart, and returns the time of the last request. Before a retry, it waits
   * until the cluster has caught up, because another node may have restarted meanwhile. If `node`
   * itself has restarted, only the response was lost, and the request is not repeated.
   */
  async #requestRestart(node: string, boot: string): Promise<Result<number, Failure>> {
    const deadlineMs = performance.now() + this.#timeoutMs
    for (;;) {
      const requestedMs = performance.now()
      const response = await callApi(this.#session.server, restartMember, { body: { node, boot } })
      if (response.ok) return ok(requestedMs)
      if (!isTransient(response.error) || requestedMs > deadlineMs) return response
      this.#printWaiting(response.error.message)
      await sleep(POLL_MS)
      const caughtUp = await this.untilCaughtUp()
      if (!caughtUp.ok) return caughtUp
      if (bootOf(caughtUp.value, node) !== boot) return ok(requestedMs)
    }
  }
}

function describeUnavailability({ self, members, hasQuorum }: ClusterStatus): string | undefined {
  const isReady = members.some(({ id, vitals }) => id === self && vitals?.isReady)
  return hasQuorum && isReady ? undefined : `${self} is not ready`
}

/** Removes counts and durations, but keeps the digits of node names such as `node-2`. */
function withoutNumbers(reason: string): string {
  return reason.replace(/(?<!-)\b\d+\b/g, '')
}

/**
 * Reports whether a retry may succeed. A 409 means that another node is restarting, or that the
 * node to restart is down.
 */
function isTransient({ kind, statusCode = 0 }: Failure): boolean {
  return kind === 'no-connection' || statusCode === 409 || statusCode >= 500
}

/** Reports whether the server has no restart check. A standalone server may be of any release. */
function isRouteMissing({ statusCode }: Failure): boolean {
  return statusCode === 404 || statusCode === 405
}

function bootOf(status: ClusterStatus, node: string): string | undefined {
  return vitalsOf(status, node)?.boot
}

function vitalsOf({ members }: ClusterStatus, node: string) {
  return members.find(({ id }) => id === node)?.vitals
}

function withRestartedNodes(failure: Failure, restarted: readonly RestartedNode[]): Failure {
  const names = restarted.map(({ node }) => node).join(', ') || 'none'
  return { ...failure, message: `${failure.message}; already restarted: ${names}` }
}

/** Default timeout. A restarted node can take minutes to replay its log and catch up. */
const DEFAULT_TIMEOUT_SECONDS = 300

const POLL_MS = 250

/** Interval at which a wait repeats its reason. An ordinary restart takes less time than this. */
const REMINDER_MS = 15_000

const RETRY_ADVICE = 'Check aether cluster status for problems, then run this command again.'

function failedRestartAdvice(node: string): string {
  return `See the log of ${node} for the cause. Wait until ${node} is up in aether cluster status. Then repeat the restart command.`
}
