import { hash } from 'node:crypto'
import type { Feed, Log, ServiceReport, ServiceView, TokenOwner } from 'aether/slice'
import { ExtrapolatedClock } from '../../../base/deletion-clock.ts'
import { ok } from '../../../base/result.ts'
import { systemClock } from '../../../base/system-clock.driver.ts'
import { errorStack } from '../../../base/text.ts'
import { createPrincipal } from '../../principal.ts'
import { HEARTBEAT_MS, TOKEN_LENGTH_MAX } from '../protocol.ts'
import type { FeedUpdate } from '../replies.ts'
import type { NodeConnection } from './connection.tcp.ts'

/** Silence after which the node is considered frozen, even if its socket is still open. */
const SILENT_MS = 3 * HEARTBEAT_MS

/** Receives the views that the node pushes, and sends the service's reports to the node. */
export class RemoteFeed implements Feed {
  readonly deletionClock = new ExtrapolatedClock({ nowMs: () => Date.now() }, systemClock)
  readonly #connection: NodeConnection
  readonly #log: Log
  readonly #listeners: ((view: ServiceView) => void)[] = []
  readonly #firstView = Promise.withResolvers<void>()
  #view: ServiceView | undefined
  /** Token owners by the token's SHA-256. Built lazily after each view change. */
  #owners: ReadonlyMap<string, TokenOwner> | undefined
  #report: ServiceReport = {}
  #lastContactMs = performance.now()
  #isConnected = false

  constructor(connection: NodeConnection, log: Log) {
    this.#connection = connection
    this.#log = log
    connection.handle('feed.update', async (update: FeedUpdate) => void this.#update(update))
    connection.onDisconnect(() => {
      // If the node was already silent, the outage began before the socket closed.
      const wasResponsive = this.disconnectedMs === 0
      if (wasResponsive) this.#lastContactMs = performance.now()
      this.#isConnected = false
    })
  }

  get disconnectedMs(): number {
    const silentMs = performance.now() - this.#lastContactMs
    if (this.#isConnected && silentMs < SILENT_MS) return 0
    // Return at least 1, because 0 means connected.
    return Math.max(1, silentMs)
  }

  async watch(listener: (view: ServiceView) => void): Promise<void> {
    this.#connection.announce('feed.subscribe', {})
    await this.#firstView.promise
    this.#listeners.push(listener)
    listener(this.#view as ServiceView)
  }

  report({ jobs, ...report }: ServiceReport): void {
    // Job statuses are frequent, so they are sent separately. Otherwise, during an upgrade, the old
    // process would keep overwriting the status of the new process.
    if (jobs !== undefined) this.#connection.notify('feed.report', { jobs })
    if (Object.keys(report).length === 0) return
    const merged = { ...this.#report, ...report }
    this.#connection.announce('feed.report', merged)
    this.#report = merged
  }

  identify(token: string): TokenOwner | undefined {
    if (this.#view === undefined) return undefined
    this.#owners ??= indexTokenOwners(this.#view)
    // Look up by digest, so that the timing reveals nothing about the tokens.
    return this.#owners.get(hash('sha256', token, 'hex'))
  }

  async verify(token: string): ReturnType<Feed['verify']> {
    if (token.length > TOKEN_LENGTH_MAX) return ok(undefined)
    const { json } = await this.#connection.call('token.verify', { token })
    if (!json.ok) return json
    return ok(json.value && { ...json.value, principal: createPrincipal(json.value.principal) })
  }

  #update({ fields, changed, time }: FeedUpdate): void {
    const wallMs = Date.now()
    this.deletionClock.set(time ?? { wallMs, reachedMs: wallMs, stampMs: wallMs })
    this.#lastContactMs = performance.now()
    this.#isConnected = true
    const before = this.#view ?? {}
    const isUnchanged =
      Object.keys(changed).length === 0 && fields.length === Object.keys(before).length
    if (isUnchanged) return
    const all: Readonly<Record<string, unknown>> = { ...before, ...changed }
    const view = Object.fromEntries(fields.map((field) => [field, all[field]])) as ServiceView
    this.#view = view
    this.#owners = undefined
    this.#firstView.resolve()
    for (const listener of this.#listeners) {
      try {
        listener(view)
      } catch (cause) {
        this.#log.error({ error: errorStack(cause) }, 'a feed listener failed')
      }
    }
  }
}

function indexTokenOwners({
  blueprints,
  tokens = [],
}: ServiceView): ReadonlyMap<string, TokenOwner> {
  const owners = new Map<string, TokenOwner>()
  for (const { sha256, name, blueprint } of tokens) {
    if (blueprint === undefined) owners.set(sha256, { kind: 'administrator', name })
    else owners.set(sha256, { kind: 'release', name, blueprint })
  }
  for (const [blueprint, { tokenSha256 }] of Object.entries(blueprints)) {
    owners.set(tokenSha256, { kind: 'application', blueprint })
  }
  return owners
}
