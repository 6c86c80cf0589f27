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
  type LocalPorts,
  type Outcome,
  type OutcomeCallback,
  type Serve,
  unsent,
} from '../../slice/calls/link.driver.ts'
import type { Principal } from '../../slice/index.ts'
import { SERVICE_OWNER } from '../agent/tasks.ts'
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
  readonly isKnownByAll: (feature: 'calls') => boolean
  /** Whether `view` has all instances; false while this node starts. */
  readonly isKnown: () => boolean
  /** The records and reports of this moment: the same objects until something changes. */
  readonly view: () => CallView
  /** The node that restarts by plan, while its instances go on. */
  readonly restarting: () => NodeId | undefined
  /** Of the view. */
  readonly changes: ChangeSignal
  /** A service that runs inside the node, as `caller` may use it; undefined for other names. */
  readonly inside: (service: string, caller: Principal) => Target | undefined
  /** A service with methods for each blueprint; undefined if it is called on its port instead. */
  readonly perBlueprint: (service: string) => ((blueprint: string) => Target) | undefined
}

/** A name that a caller has used: its method, and who may answer, by preference. */
type Route = { readonly method: string; readonly groups: Groups; readonly canary?: Share }

type Groups = readonly (readonly Target[])[]

/** Instances that get a share of the calls, in percent. */
type Share = { readonly percent: number; readonly groups: Groups }

/**
 * Brings the calls of instances and administrators to an instance: on this node if there is one,
 * else on another.
 */
export class PlatformCalls {
  readonly #options: CallsOptions
  readonly #peers: CallPeers
  readonly #links = new Map<CallLink, Caller>()
  /** The ports of the instances on this node, by their ids. */
  #ports: ReadonlyMap<string, number> = new Map()
  /** By port. */
  readonly #instances = new Map<number, Instance>()
  /** By node and instance. */
  readonly #remote = new Map<string, RemoteInstance>()
  #view: CallView = { records: NOTHING, reports: [] }
  #environments: Environments = new Map()
  #names = new CallNames(this.#view)
  /** By the owner of the caller, then by the name that it has used. */
  #routes = new Map<string, Map<string, Route>>()
  #isLeaving = false

  constructor(options: CallsOptions) {
    this.#options = options
    const { network, isKnownByAll } = options
    this.#peers = new CallPeers({ network, isKnownByAll }, (...call) => this.#serveHere(...call))
    options.changes.listen(() => {
      this.#environments = environmentsOf(options.view().records, this.#environments)
      this.#announce()
    })
  }

  /** Whether new connections of instances are taken. */
  get isOpen(): boolean {
    return !this.#isLeaving && this.#options.isKnown()
  }

  /**
   * Calls a method for `principal`. `name` is `<service>/<method>`, perhaps with a blueprint in
   * front.
   */
  call(
    principal: Principal,
    name: string,
    body: string | Uint8Array,
    waitMs: number,
    answer: OutcomeCallback,
  ): void {
    const route = this.#routeOf(principal, name)
    if ('ok' in route) {
      answer(route)
      return
    }
    const { method, canary } = route
    const isForCanary = canary !== undefined && Math.random() * 100 < canary.percent
    const { groups } = isForCanary ? canary : route
    const endMs = cachedNowMs() + waitMs
    callOneOf(groups, { method, body, endMs }, answer, (last) => {
      const leftMs = endMs - cachedNowMs() - RESTART_POLL_MS
      if (last !== undefined && leftMs > 0 && this.#isBehindRestart(groups)) {
        setTimeout(() => this.call(principal, name, body, leftMs, answer), RESTART_POLL_MS)
      } else answer(last ?? this.#noInstance(principal, name))
    })
  }

  /** Whether one of the instances runs on, but cannot be called until its node has restarted. */
  #isBehindRestart(groups: Groups): boolean {
    const restarting = this.#options.restarting()
    return groups.flat().some((it) => it instanceof RemoteInstance && it.node === restarting)
  }

  /** The same for callers to whom a promise matters little. */
  ask(
    principal: Principal,
    name: string,
    body: string | Uint8Array,
    waitMs: number,
  ): Promise<Outcome> {
    return new Promise((answer) => this.call(principal, name, body, waitMs, answer))
  }

  /**
   * Takes the calls of an instance over a connection of its own, and tells it which others are on
   * this machine.
   */
  accept(socket: Socket, principal: Principal): void {
    const link = acceptLink(socket, Buffer.alloc(0), {
      serve: (name, body, waitMs, answer) => this.call(principal, name, body, waitMs, answer),
      closed: () => this.#links.delete(link),
    })
    this.#links.set(link, {
      socket,
      blueprint: principal.instanceOf,
      announced: undefined,
      text: '',
    })
    this.#announce()
  }

  /** Takes no more calls; resolves when those under way were answered, or after a while. */
  async close(): Promise<void> {
    this.#isLeaving = true
    this.#peers.leave()
    for (const link of this.#links.keys()) link.leave()
    const endMs = performance.now() + ANSWER_MS
    while ((this.#links.size > 0 || this.#peers.serving > 0) && performance.now() < endMs) {
      await sleep(POLL_INTERVAL_MS)
    }
    for (const { socket } of this.#links.values()) socket.destroy()
    for (const instance of this.#instances.values()) instance.close()
  }

  /** A call of another node to an instance that it knows to be here: `<instance>/<method>`. */
  readonly #serveHere: Serve = (name, body, waitMs, answer) => {
    this.#currentNames()
    const cut = name.indexOf('/')
    const port = this.#ports.get(name.slice(0, cut))
    if (port === undefined) answer(unsent('no-instance', 'the instance has stopped'))
    else this.#at(port).call(name.slice(cut + 1), body, waitMs, answer)
  }

  #routeOf(principal: Principal, name: string): Route | Outcome {
    this.#currentNames()
    const { instanceOf = '' } = principal
    const known = this.#routes.get(instanceOf)?.get(name)
    if (known !== undefined) return known
    const cut = name.lastIndexOf('/')
    const [service, method] = [name.slice(0, cut), name.slice(cut + 1)]
    const inside = this.#options.inside(service, principal)
    if (inside !== undefined) return { method, groups: [[inside]] }
    if (!this.#options.isKnown()) return unsent('no-instance', 'this node is starting')
    const route =
      this.#serviceRoute(service, method, principal) ?? this.#sliceRoute(service, method, principal)
    if ('ok' in route) return route
    const routes = this.#routes.get(instanceOf) ?? new Map()
    // Callers may use any name for a method.
    if (routes.size < ROUTES_MAX) this.#routes.set(instanceOf, routes.set(name, route))
    return route
  }

  #serviceRoute(
    name: string,
    method: string,
    { instanceOf: caller }: Principal,
  ): Route | Outcome | undefined {
    const found = this.#names.findService(name, caller)
    const targetOf = found && this.#options.perBlueprint(found.service)
    if (found === undefined || targetOf === undefined) return undefined
    const blueprint = blueprintOfCall({ ...found, caller }, this.#view.records)
    if (!blueprint.ok) return { ...blueprint, mayRepeat: true }
    return { method, groups: [[targetOf(blueprint.value)]] }
  }

  #sliceRoute(name: string, method: string, { instanceOf }: Principal): Route | Outcome {
    const found = this.#names.find(name, instanceOf)
    if (!found.ok) return { ok: false, error: found.error, mayRepeat: true }
    const { instances, canary } = found.value
    const groups = this.#groupsOf(instances)
    const tried = this.#groupsOf(canary?.instances ?? [])
    // Each version takes over from the other.
    return {
      method,
      groups: [...groups, ...tried],
      ...(canary && { canary: { percent: canary.percent, groups: [...tried, ...groups] } }),
    }
  }

  #groupsOf(instances: Callee['instances']): Groups {
    const { self } = this.#options
    const here = instances.filter(({ node }) => node === self)
    const others = instances.filter(({ node }) => node !== self)
    return [
      here.map(({ port }) => this.#at(port)),
      others.map(({ node, id }) => this.#on(node, id)),
    ]
  }

  #noInstance({ instanceOf }: Principal, name: string): Outcome {
    const found = this.#names.find(name.slice(0, name.lastIndexOf('/')), instanceOf)
    if (!found.ok) return { ok: false, error: found.error, mayRepeat: true }
    const { blueprint, slice } = found.value
    const isService = blueprint === SERVICE_OWNER
    const see = `see: aether ${isService ? `logs ${shellWord(slice)}` : `blueprint status ${shellWord(blueprint)}`}`
    return unsent('no-instance', `no instance of ${slice} is healthy; ${see}`)
  }

  #currentNames(): CallNames {
    const view = this.#options.view()
    const isSame = view.records === this.#view.records && view.reports === this.#view.reports
    if (isSame) return this.#names
    this.#view = view
    this.#names = new CallNames(view, environmentsOf(view.records, this.#environments))
    this.#routes = new Map()
    const own = view.reports.find(({ node }) => node === this.#options.self)?.instances ?? []
    this.#ports = new Map(own.flatMap(({ id, port }) => (port > 0 ? [[id, port]] : [])))
    const ports = new Set(this.#ports.values())
    for (const [port, instance] of this.#instances) {
      if (ports.has(port)) continue
      instance.close()
      this.#instances.delete(port)
    }
    const ids = new Set(
      view.reports.flatMap(({ node, instances }) => instances.map(({ id }) => `${node} ${id}`)),
    )
    for (const key of this.#remote.keys()) if (!ids.has(key)) this.#remote.delete(key)
    return this.#names
  }

  #at(port: number): Instance {
    const known = this.#instances.get(port)
    if (known !== undefined) return known
    const instance = new Instance(port)
    this.#instances.set(port, instance)
    return instance
  }

  #on(node: NodeId, id: string): RemoteInstance {
    const key = `${node} ${id}`
    const known = this.#remote.get(key)
    if (known !== undefined) return known
    const instance = new RemoteInstance(this.#peers, node, id)
    this.#remote.set(key, instance)
    return instance
  }

  /** Announces to instances where others are, when that has changed. */
  #announce(): void {
    if (this.#links.size === 0 || this.#isLeaving) return
    const names = this.#currentNames()
    for (const [link, caller] of this.#links) {
      if (caller.announced === names) continue
      caller.announced = names
      const places = placesOf(names, caller.blueprint, this.#options)
      const text = JSON.stringify(places)
      if (text !== caller.text) link.sendPorts(places)
      caller.text = text
    }
  }
}

type Caller = {
  readonly socket: Socket
  readonly blueprint: string | undefined
  announced: CallNames | undefined
  text: string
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

  call(method: string, body: string | Uint8Array, waitMs: number, answer: OutcomeCallback): void {
    this.waiting++
    this.#peers.call(this.node, `${this.#id}/${method}`, body, waitMs, (outcome) => {
      this.waiting--
      answer(outcome)
    })
  }
}

/** Calls that are shared between two versions, or need an authenticated caller, go through the node. */
function placesOf(
  names: CallNames,
  caller: string | undefined,
  { self, perBlueprint }: CallsOptions,
): LocalPorts {
  const places: Record<string, readonly number[]> = {}
  for (const [name, { blueprint, slice, instances, canary }] of names.all(caller)) {
    if (canary !== undefined || (blueprint === SERVICE_OWNER && perBlueprint(slice))) continue
    const ports = instances.flatMap(({ node, port }) => (node === self ? port : []))
    if (ports.length > 0) places[name] = ports
  }
  return places
}

const NOTHING = { blueprints: new Map(), assignments: new Map(), services: new Map() }

/** The names that the instances of one blueprint use. */
const ROUTES_MAX = 1_000

/** A restart takes about two seconds. */
const RESTART_POLL_MS = 100

const POLL_INTERVAL_MS = 10

/** Longer calls are cut off when this node stops. */
const ANSWER_MS = 10_000
