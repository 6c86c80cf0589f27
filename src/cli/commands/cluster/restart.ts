import { setTimeout as sleep } from 'node:timers/promises'
import {
  type ClusterStatus,
  checkMemberRestart,
  restartMember,
} from '../../../api-types/cluster.ts'
import {
  describeOutage,
  memberUnreadiness,
  type Tolerance,
  unreadiness,
  weakness,
} from '../../../api-types/cluster-strength.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { showCount } from '../../../base/text.ts'
import { callApi } from '../../../client/api.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { warn } from '../../output/warn.ts'
import type { Outcome, Session } from '../../session/session.ts'
import {
  askServices,
  changeVersion,
  findChange,
  type VersionChange,
} from '../infra/service-versions.ts'
import { askStatus } from './admin.ts'
import { MissingBefore } from './missing-before.ts'
import { warnOfOutdated } from './node-versions.ts'

export type RollingRestartFlags = {
  /** How long to wait for anything, in seconds. */
  readonly timeout?: number
}

/**
 * `aether cluster rolling-restart`: restarts one node after the other, each when all have caught
 * up. If the command is stopped, at most one node goes on restarting. Services take the version
 * that was deployed last.
 */
export async function clusterRollingRestart(flags: RollingRestartFlags, session: Session): Outcome {
  const first = await askStatus(session)
  if (!first.ok) return first
  const run = new RollingRestart(session, flags)
  const checked = await run.checkAll(first.value)
  if (!checked.ok) return checked
  const changes = await run.takeDeployed()
  if (!changes.ok) return changes
  const restarted = await run.all(first.value, changes.value)
  if (!restarted.ok) return restarted
  const nodes = restarted.value
  const text =
    run.lastWeakness === undefined
      ? `${showCount(nodes.length, 'node')} restarted; all are healthy, and every partition has all its replicas`
      : `${showCount(nodes.length, 'node')} restarted; see aether cluster status for the remaining problems`
  const services = changes.value.length === 0 ? {} : { services: changes.value }
  const outdated = warnOfOutdated(run.lastStatus ?? first.value, session)
  const versions = nodes.flatMap(({ node, version }) =>
    version ? plain(`${node} runs ${version}`) : [],
  )
  return ok({
    data: { restarted: nodes, ...services, ...outdated },
    text: [nodes.length === 1 ? `${nodes[0]?.node} restarted` : text, ...versions].join('\n'),
  })
}

type Restarted = {
  readonly node: string
  readonly seconds: number
  readonly version: string | undefined
}

/** Restarts nodes and reports on it. */
export class RollingRestart {
  readonly #session: Session
  readonly #timeoutMs: number
  /** The last printed reason to wait, if nothing was printed since. */
  #waitsFor = ''
  readonly #missingBefore = new MissingBefore()
  readonly #warned = new Set<string>()
  /** Why the cluster was not at full strength when the last wait for it ended. */
  lastWeakness: string | undefined
  /** The status at that time. */
  lastStatus: ClusterStatus | undefined
  readonly #checked = new Set<string>()

  constructor(session: Session, { timeout = TIMEOUT_SECONDS }: RollingRestartFlags = {}) {
    this.#session = session
    this.#timeoutMs = timeout * 1_000
  }

  /**
   * Has services take what was deployed to the repository `infra`. Those inside the nodes do so
   * with the restarts that follow.
   */
  async takeDeployed(): Promise<Result<readonly VersionChange[], Failure>> {
    const services = await askServices(this.#session)
    // A node of an earlier release has none that can change.
    if (!services.ok) return ok([])
    const changes: VersionChange[] = []
    for (const service of services.value) {
      if (service.deployed === undefined) continue
      this.say(`${service.name}: ${service.version} → ${service.deployed}`)
      const changed = await changeVersion(service, service.deployed, this.#session)
      if (!changed.ok) return changed
      changes.push(changed.value)
    }
    return ok(changes)
  }

  /** Restarts all nodes. Stops at the first one that does not take one of the `changes`. */
  async all(
    status: ClusterStatus,
    changes: readonly VersionChange[],
  ): Promise<Result<readonly Restarted[], Failure>> {
    const restarted: Restarted[] = []
    const nodes = status.members.map(({ id }) => id)
    if (nodes.length === 0) return err(refused(`${weakness(status)}`, NEXT))
    if (nodes.length === 1)
      this.say('there is only one node, so the server is unavailable during the restart')
    for (const node of nodes) {
      const done = await this.restart(node)
      if (!done.ok) return err(withDone(done.error, restarted))
      restarted.push(done.value)
      for (const change of changes.filter(({ isInside }) => isInside)) {
        const taken = await findChange(change, this.#session)
        if (!taken.ok) return err(withDone(taken.error, restarted))
      }
    }
    const whole = await this.untilCaughtUp()
    return whole.ok ? ok(restarted) : err(withDone(whole.error, restarted))
  }

  /** Checks once that each ready member would come back. No node restarts until all are ready. */
  async checkAll({ members }: ClusterStatus): Promise<Result<void, Failure>> {
    const unchecked: string[] = []
    for (const { id, isConnected, vitals } of members) {
      if (this.#checked.has(id) || !isConnected || !vitals?.isReady) continue
      const checked = await this.#check(id)
      if (!checked.ok && !isRouteMissing(checked.error)) return checked
      this.#checked.add(id)
      if (!checked.ok || checked.value.isChecked === false) unchecked.push(id)
      else if (checked.value.version && checked.value.version !== vitals.version) {
        this.say(`${id}: ${vitals.version} → ${checked.value.version}`)
      }
    }
    if (unchecked.length > 0 && members.length > 1) {
      warn(
        this.#session,
        `skipped the pre-restart check of ${unchecked.join(', ')}, because the running version does not support it`,
      )
    }
    return ok(undefined)
  }

  async #check(id: string) {
    const deadlineMs = performance.now() + this.#timeoutMs
    for (;;) {
      const checked = await callApi(this.#session.server, checkMemberRestart, { params: { id } })
      if (checked.ok || !mayPass(checked.error) || performance.now() > deadlineMs) return checked
      this.#sayWaiting(checked.error.message)
      await sleep(POLL_MS)
    }
  }

  /** Prints a line. */
  say(text: string): void {
    const { json, environment } = this.#session
    const line = text.replace(/\p{Cc}/gu, ' ')
    ;(json ? environment.stderr : environment.stdout).write(`${line}\n`)
    this.#waitsFor = ''
  }

  async restart(node: string): Promise<Result<Restarted, Failure>> {
    const before = await this.untilCaughtUp()
    if (!before.ok) return before
    const checked = await this.checkAll(before.value)
    if (!checked.ok) return checked
    const boot = bootOf(before.value, node)
    if (boot === undefined) return err(refused(`${node} is no longer a member`, NEXT))
    const asked = await this.#ask(node, boot)
    if (!asked.ok) return asked
    this.say(`${node} is restarting`)
    const back = await this.#until((status, tolerance) => {
      if (bootOf(status, node) === boot) return `${node} has not restarted yet`
      return memberUnreadiness(status, node, tolerance)
    })
    if (!back.ok) return err(refused(`${node} did not come back: ${back.error}`, BACK_NEXT(node)))
    const seconds = Math.round((performance.now() - asked.value) / 100) / 10
    this.say(`${node} is back after ${seconds} s`)
    return ok({ node, seconds, version: vitalsOf(back.value, node)?.version })
  }

  /** Waits until something else, such as Kubernetes, has brought all members to this version. */
  async untilAllRun(version: string): Promise<Result<ClusterStatus, Failure>> {
    const all = await this.#until((status) => {
      const other = status.members.find(({ vitals }) => vitals?.version !== version)
      const reason =
        other === undefined ? unavailability(status) : `${other.id} does not run ${version} yet`
      if (reason !== undefined) this.#sayWaiting(reason)
      return reason
    })
    return all.ok ? all : err(refused(`no service was upgraded: ${all.error}`, NEXT))
  }

  /** Waits until any node may be away for a moment, and warns of copies that stay missing. */
  async untilCaughtUp(): Promise<Result<ClusterStatus, Failure>> {
    const ready = await this.#until((status, tolerance) => {
      const reason = unreadiness(status, tolerance)
      if (reason !== undefined) this.#sayWaiting(reason)
      return reason
    })
    if (!ready.ok) return err(refused(`the cluster is not at full strength: ${ready.error}`, NEXT))
    this.lastStatus = ready.value
    this.lastWeakness = weakness(ready.value)
    if (this.lastWeakness !== undefined) this.#warn(this.lastWeakness, ready.value)
    return ready
  }

  #warn(reason: string, { serviceOutages = [] }: ClusterStatus): void {
    if (this.#warned.has(withoutNumbers(reason))) return
    this.#warned.add(withoutNumbers(reason))
    const isOutage = serviceOutages.some((outage) => describeOutage(outage) === reason)
    const existed = isOutage && !this.#missingBefore.knowsServices ? 'may have existed' : 'existed'
    this.say(`warning: ${reason}; continuing, because this problem ${existed} before the restart`)
  }

  #sayWaiting(reason: string): void {
    // A countdown is printed once.
    const kind = withoutNumbers(reason)
    if (kind === this.#waitsFor) return
    this.say(`${reason.replace(/\.$/, '')}; waiting`)
    this.#waitsFor = kind
  }

  /** Waits until `reasonToWait` gives none; the error is its last. The server may be away. */
  async #until(
    reasonToWait: (status: ClusterStatus, tolerance: Tolerance) => string | undefined,
  ): Promise<Result<ClusterStatus, string>> {
    const deadlineMs = performance.now() + this.#timeoutMs
    for (;;) {
      const status = await askStatus(this.#session)
      const reason = status.ok
        ? reasonToWait(status.value, this.#missingBefore.toleranceFor(status.value))
        : status.error.message
      if (status.ok && reason === undefined) return status
      if (performance.now() > deadlineMs) {
        return err(`${reason} (after ${Math.round(this.#timeoutMs / 1_000)} s)`)
      }
      await sleep(POLL_MS)
    }
  }

  /**
   * Returns when the node was last asked. Before it is asked again all nodes have to be healthy:
   * another one may have restarted meanwhile, or this one, if only the answer was lost.
   */
  async #ask(node: string, boot: string): Promise<Result<number, Failure>> {
    const deadlineMs = performance.now() + this.#timeoutMs
    for (;;) {
      const askedMs = performance.now()
      const asked = await callApi(this.#session.server, restartMember, { body: { node, boot } })
      if (asked.ok) return ok(askedMs)
      if (!mayPass(asked.error) || askedMs > deadlineMs) return asked
      this.#sayWaiting(asked.error.message)
      await sleep(POLL_MS)
      const strong = await this.untilCaughtUp()
      if (!strong.ok) return strong
      if (bootOf(strong.value, node) !== boot) return ok(askedMs)
    }
  }
}

function unavailability({ self, members, hasQuorum }: ClusterStatus): string | undefined {
  const isReady = members.some(({ id, vitals }) => id === self && vitals?.isReady)
  return hasQuorum && isReady ? undefined : `${self} is not ready`
}

function withoutNumbers(reason: string): string {
  return reason.replace(/\b\d+\b/g, '')
}

/** A conflict may pass too: another node restarts, or this one is down. */
function mayPass({ kind, statusCode = 0 }: Failure): boolean {
  return kind === 'no-connection' || statusCode === 409 || statusCode >= 500
}

/** Servers up to 0.5.0 have no route for the check. Those up to 0.2.0 take it for a member's. */
function isRouteMissing({ statusCode }: Failure): boolean {
  return statusCode === 404 || statusCode === 405
}

function bootOf(status: ClusterStatus, node: string): string | undefined {
  return vitalsOf(status, node)?.boot
}

function vitalsOf({ members }: ClusterStatus, node: string) {
  return members.find(({ id }) => id === node)?.vitals
}

function withDone(failure: Failure, restarted: readonly Restarted[]): Failure {
  const done = restarted.map(({ node }) => node).join(', ') || 'none'
  return { ...failure, message: `${failure.message}; already restarted: ${done}` }
}

/** A node replays its log and fetches what it has missed, which can take minutes. */
const TIMEOUT_SECONDS = 300

const POLL_MS = 250

const NEXT = 'Check aether cluster status for problems, then run this command again.'

const BACK_NEXT = (node: string) =>
  `See the log of ${node} for the cause. Wait until ${node} is up in aether cluster status. Then repeat the restart command.`
