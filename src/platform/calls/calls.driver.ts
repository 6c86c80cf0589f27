import type { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ChangeSignal } from '../../base/change-signal.ts'
import type { NodeId } from '../../base/ids.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { PeerNetwork } from '../../cluster/wire/index.ts'
import { callOneOf, type Target } from '../../slice/calls/attempts.driver.ts'
import { cachedNowMs } from '../../slice/calls/cached-time.driver.ts'
import { acceptLink } from '../../slice/calls/connect.tcp.ts'
import { Instance } from '../../slice/calls/instance.tcp.ts'
import {
  type CallLink,
  type CallOutcome,
  type LocalPorts,
  type OutcomeCallback,
  type Serve,
  unsent,
} from '../../slice/calls/link.driver.ts'
import type { Principal } from '../../slice/index.ts'
import { SERVICE_OWNER } from '../agent/workloads.ts'
import {
  type Callee,
  CallNames,
  type CallView,
  type Environments,
  environmentsOf,
} from './call-names.ts'
import { CallPeers } from './call-peers.driver.ts'
import { blueprintOfCall } from './service-access.ts'

export type CallsOptions = {
  readonly self: NodeId
  readonly network: PeerNetwork
  /** Reports whether `view` includes all instances. False while this node is starting. */
  readonly isViewComplete: () => boolean
  /**
   * Returns the current records and reports. The objects keep their identity until something
   * changes.
   */
  readonly view: () => CallView
  /** Returns the node that is in a planned restart, during which its instances keep running. */
  readonly restarting: () => NodeId | undefined
  /** Resolves when a stopping node's instances have finished the requests that can go elsewhere. */
  readonly untilRequestsDiverted: () => Promise<void>
  /** Signals changes of `view`. */
  readonly changes: ChangeSignal
  /**
   * Returns the target for a service that runs inside the node, with the permissions of `caller`.
   * Returns undefined for other names.
   */
  readonly inside: (service: string, caller: Principal) => Target | undefined
  /**
   * Returns a factory of per-blueprint targets for a service with `blueprint_methods`. Returns
   * undefined for a service that is called on its port.
   */
  readonly perBlueprint: (service: string) => ((blueprint: string) => Target) | undefined
}

/** A resolved call name: the method, and the groups of targets in order of preference. */
type Route = { readonly method: string; readonly groups: Groups; readonly canary?: CanaryShare }

type Groups = readonly (readonly Target[])[]

/** The percentage of calls that go to a canary, and the targets for those calls. */
type CanaryShare = { readonly percent: number; readonly groups: Groups }

/**
 * Routes calls from instances and administrators to an instance of the callee. Prefers instances on
 * this node.
 */
export class PlatformCalls {
  readonly #options: CallsOptions
  readonly #peers: CallPeers
  readonly #links = new Map<CallLink, Caller>()
  /** Ports of the local instances, by instance id. */
  #ports: ReadonlyMap<string, number> = new Map()
  /** Call targets for the local instances, by port. */
  readonly #localTargets = new Map<number, Instance>()
  /** Call targets for the remote instances, by `<node> <instance id>`. */
  readonly #remoteTargets = new Map<string, RemoteInstance>()
  #view: CallView = { records: EMPTY_RECORDS, reports: [] }
  #environments: Environments = new Map()
  #names = new CallNames(this.#view)
  /** Route cache, keyed by the caller's blueprint or service, then by call name. */
  #routes = new Map<string, Map<string, Route>>()
  #isClosing = false

  constructor(options: CallsOptions) {
    this.#options = options
    this.#peers = new CallPeers(options.network, (...call) => this.#servePeerCall(...call))
    options.changes.listen(() => {
      this.#environments = environmentsOf(options.view().records, this.#environments)
      this.#announcePorts()
    })
  }

  /** Whether this node accepts new connections from instances. */
  get isOpen(): boolean {
    return !this.#isClosing && this.#options.isViewComplete()
  }

  /**
   * Calls a method on behalf of `principal`. `name` is `[<blueprint>/]<slice or service>/<method>`.
   * If all targets fail with retryable errors and one of them is on a node in a planned restart,
   * retries for up to `waitMs`.
   */
  call(
    principal: Principal,
    name: string,
    body: string | Uint8Array,
    waitMs: number,
    respond: OutcomeCallback,
  ): void {
    const route = this.#resolveRoute(principal, name)
    if (isRoutingFailure(route)) {
      respond(route)
      return
    }
    const { method, canary } = route
    const isForCanary = canary !== undefined && Math.random() * 100 < canary.percent
    const { groups } = isForCanary ? canary : route
    const endMs = cachedNowMs() + waitMs
    callOneOf(groups, { method, body, endMs }, respond, (lastFailure) => {
      const remainingMs = endMs - cachedNowMs() - RESTART_POLL_MS
      if (lastFailure !== undefined && remainingMs > 0 && this.#hasRestartingTarget(groups)) {
        setTimeout(() => this.call(principal, name, body, remainingMs, respond), RESTART_POLL_MS)
      } else {
        respond(lastFailure ?? this.#noInstance(principal, name))
      }
    })
  }

  /**
   * Reports whether any target is on a node in a planned restart. Such an instance keeps running,
   * but is unreachable until its node is back.
   */
  #hasRestartingTarget(groups: Groups): boolean {
    const restarting = this.#options.restarting()
    return groups.flat().some((it) => it instanceof RemoteInstance && it.node === restarting)
  }

  /** Wraps `call` in a promise, for callers that are not on a hot path. */
  ask(
    principal: Principal,
    name: string,
    body: string | Uint8Array,
    waitMs: number,
  ): Promise<CallOutcome> {
    return new Promise((respond) => this.call(principal, name, body, waitMs, respond))
  }

  /**
   * Serves calls from an instance over a dedicated connection, and sends the instance the ports of
   * the other local instances.
   */
  accept(socket: Socket, principal: Principal): void {
    const link = acceptLink(socket, Buffer.alloc(0), {
      serve: (name, body, waitMs, respond) => this.call(principal, name, body, waitMs, respond),
      closed: () => this.#links.delete(link),
    })
    this.#links.set(link, {
      socket,
      blueprint: principal.instanceOf,
      announcedNames: undefined,
      announcedPortsJson: '',
    })
    this.#announcePorts()
  }

  /**
   * Stops accepting calls, once the open HTTP requests of instances need none. Resolves when the
   * calls in flight have finished, or `DRAIN_TIMEOUT_MS` later.
   */
  async close(): Promise<void> {
    await this.#options.untilRequestsDiverted()
    this.#isClosing = true
    this.#peers.leave()
    for (const link of this.#links.keys()) link.leave()
    const endMs = performance.now() + DRAIN_TIMEOUT_MS
    const isBusy = () => this.#links.size > 0 || this.#peers.serving > 0
    while (isBusy() && performance.now() < endMs) await sleep(DRAIN_POLL_MS)
    for (const { socket } of this.#links.values()) socket.destroy()
    for (const instance of this.#localTargets.values()) instance.close()
  }

  /** Serves another node's call to a local instance. The name is `<instance>/<method>`. */
  readonly #servePeerCall: Serve = (name, body, waitMs, respond) => {
    this.#refreshView()
    const slashAt = name.indexOf('/')
    const port = this.#ports.get(name.slice(0, slashAt))
    // `close` tells only the nodes that have called before.
    if (this.#isClosing) respond(unsent('no-instance', `${this.#options.self} is stopping`))
    else if (port === undefined) respond(unsent('no-instance', 'the instance has stopped'))
    else this.#localInstance(port).call(name.slice(slashAt + 1), body, waitMs, respond)
  }

  #resolveRoute(principal: Principal, name: string): Route | CallOutcome {
    this.#refreshView()
    const { instanceOf = '' } = principal
    const cached = this.#routes.get(instanceOf)?.get(name)
    if (cached !== undefined) return cached
    const slashAt = name.lastIndexOf('/')
    const [service, method] = [name.slice(0, slashAt), name.slice(slashAt + 1)]
    const inside = this.#options.inside(service, principal)
    if (inside !== undefined) return { method, groups: [[inside]] }
    if (!this.#options.isViewComplete()) return unsent('no-instance', 'this node is starting')
    const route =
      this.#serviceRoute(service, method, principal) ?? this.#sliceRoute(service, method, principal)
    if (isRoutingFailure(route)) return route
    const routes = this.#routes.get(instanceOf) ?? new Map()
    // Bound the cache, since callers can send arbitrary method names.
    if (routes.size < ROUTES_MAX) {
      routes.set(name, route)
      this.#routes.set(instanceOf, routes)
    }
    return route
  }

  #serviceRoute(
    name: string,
    method: string,
    { instanceOf: caller }: Principal,
  ): Route | CallOutcome | undefined {
    const found = this.#names.findService(name, caller)
    if (found === undefined) return undefined
    const targetOf = this.#options.perBlueprint(found.service)
    if (targetOf === undefined) return undefined
    const blueprint = blueprintOfCall({ ...found, caller }, this.#view.records)
    if (!blueprint.ok) return { ...blueprint, mayRepeat: true }
    return { method, groups: [[targetOf(blueprint.value)]] }
  }

  #sliceRoute(name: string, method: string, { instanceOf }: Principal): Route | CallOutcome {
    const found = this.#names.find(name, instanceOf)
    if (!found.ok) return { ok: false, error: found.error, mayRepeat: true }
    const { instances, canary } = found.value
    const groups = this.#groupsOf(instances)
    const canaryGroups = this.#groupsOf(canary?.instances ?? [])
    // The stable and canary instances are each other's fallback.
    return {
      method,
      groups: [...groups, ...canaryGroups],
      ...(canary && { canary: { percent: canary.percent, groups: [...canaryGroups, ...groups] } }),
    }
  }

  #groupsOf(instances: Callee['instances']): Groups {
    const { self } = this.#options
    const local = instances.filter(({ node }) => node === self)
    const remote = instances.filter(({ node }) => node !== self)
    return [
      local.map(({ port }) => this.#localInstance(port)),
      remote.map(({ node, id }) => this.#remoteInstance(node, id)),
    ]
  }

  #noInstance({ instanceOf }: Principal, name: string): CallOutcome {
    const found = this.#names.find(name.slice(0, name.lastIndexOf('/')), instanceOf)
    if (!found.ok) return { ok: false, error: found.error, mayRepeat: true }
    const { blueprint, slice } = found.value
    const isService = blueprint === SERVICE_OWNER
    const command = isService
      ? `aether logs ${shellWord(slice)}`
      : `aether blueprint status ${shellWord(blueprint)}`
    return unsent('no-instance', `no instance of ${slice} is healthy; see: ${command}`)
  }

  /** Rebuilds the names and drops outdated routes and targets, if the view has changed. */
  #refreshView(): void {
    const view = this.#options.view()
    const isUnchanged = view.records === this.#view.records && view.reports === this.#view.reports
    if (isUnchanged) return
    this.#view = view
    this.#names = new CallNames(view, environmentsOf(view.records, this.#environments))
    this.#routes = new Map()
    const localReports =
      view.reports.find(({ node }) => node === this.#options.self)?.instances ?? []
    const listening = localReports.filter(({ port }) => port > 0)
    this.#ports = new Map(listening.map(({ id, port }) => [id, port]))
    const ports = new Set(this.#ports.values())
    for (const [port, instance] of this.#localTargets) {
      if (ports.has(port)) continue
      instance.close()
      this.#localTargets.delete(port)
    }
    const ids = new Set(
      view.reports.flatMap(({ node, instances }) => instances.map(({ id }) => `${node} ${id}`)),
    )
    for (const key of this.#remoteTargets.keys()) if (!ids.has(key)) this.#remoteTargets.delete(key)
  }

  #localInstance(port: number): Instance {
    const cached = this.#localTargets.get(port)
    if (cached !== undefined) return cached
    const instance = new Instance(port)
    this.#localTargets.set(port, instance)
    return instance
  }

  #remoteInstance(node: NodeId, id: string): RemoteInstance {
    const key = `${node} ${id}`
    const cached = this.#remoteTargets.get(key)
    if (cached !== undefined) return cached
    const instance = new RemoteInstance(this.#peers, node, id)
    this.#remoteTargets.set(key, instance)
    return instance
  }

  /** Sends each connected instance the ports of its local callees, if they have changed. */
  #announcePorts(): void {
    if (this.#links.size === 0 || this.#isClosing) return
    this.#refreshView()
    const names = this.#names
    for (const [link, caller] of this.#links) {
      if (caller.announcedNames === names) continue
      caller.announcedNames = names
      const localPorts = localPortsFor(names, caller.blueprint, this.#options)
      const portsJson = JSON.stringify(localPorts)
      if (portsJson !== caller.announcedPortsJson) link.sendPorts(localPorts)
      caller.announcedPortsJson = portsJson
    }
  }
}

/** Reports whether routing produced the outcome of a failed call instead of a route. */
function isRoutingFailure(route: Route | CallOutcome): route is CallOutcome {
  return 'ok' in route
}

/** A connected instance, and what it was last sent. */
type Caller = {
  readonly socket: Socket
  readonly blueprint: string | undefined
  announcedNames: CallNames | undefined
  announcedPortsJson: string
}

class RemoteInstance implements Target {
  readonly #peers: CallPeers
  readonly node: NodeId
  readonly #id: string
  waiting = 0

  constructor(peers: CallPeers, node: NodeId, id: string) {
    this.#peers = peers
    this.node = node
    this.#id = id
  }

  call(method: string, body: string | Uint8Array, waitMs: number, respond: OutcomeCallback): void {
    this.waiting++
    this.#peers.call(this.node, `${this.#id}/${method}`, body, waitMs, (outcome) => {
      this.waiting--
      respond(outcome)
    })
  }
}

/**
 * Returns the local ports that a caller may connect to directly, by name. Omits callees with a
 * canary and services with `blueprint_methods`, since their calls must go through the node.
 */
function localPortsFor(
  names: CallNames,
  caller: string | undefined,
  { self, perBlueprint }: CallsOptions,
): LocalPorts {
  const localPorts: Record<string, readonly number[]> = {}
  for (const [name, { blueprint, slice, instances, canary }] of names.all(caller)) {
    if (canary !== undefined) continue
    if (blueprint === SERVICE_OWNER && perBlueprint(slice)) continue
    const ports = instances.flatMap(({ node, port }) => (node === self ? port : []))
    if (ports.length > 0) localPorts[name] = ports
  }
  return localPorts
}

const EMPTY_RECORDS = { blueprints: new Map(), assignments: new Map(), services: new Map() }

/** Maximum cached routes per calling blueprint. */
const ROUTES_MAX = 1_000

/** Retry interval while the callee's node restarts, which takes about two seconds. */
const RESTART_POLL_MS = 100

const DRAIN_POLL_MS = 10

/** How long a stopping node waits for calls in flight before it aborts them. */
const DRAIN_TIMEOUT_MS = 10_000
