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

/** A node that has missed three heartbeats is frozen, although its socket is open. */
const SILENT_MS = 3 * HEARTBEAT_MS

/** The view that the node pushes, and the reports for it. */
export class RemoteFeed implements Feed {
  readonly deletionClock = new ExtrapolatedClock({ nowMs: () => Date.now() }, systemClock)
  readonly #connection: NodeConnection
  readonly #log: Log
  readonly #listeners: ((view: ServiceView) => void)[] = []
  readonly #first = Promise.withResolvers<void>()
  #view: ServiceView | undefined
  /** By the SHA-256 of the token; made on first use after each change. */
  #owners: ReadonlyMap<string, TokenOwner> | undefined
  #report: ServiceReport = {}
  #heardMs = performance.now()
  #isConnected = false

  constructor(connection: NodeConnection, log: Log) {
    this.#connection = connection
    this.#log = log
    connection.handle('feed.update', async (update: FeedUpdate) => void this.#update(update))
    connection.onDisconnect(() => {
      if (this.disconnectedMs === 0) this.#heardMs = performance.now()
      this.#isConnected = false
    })
  }

  get disconnectedMs(): number {
    const silentMs = performance.now() - this.#heardMs
    return this.#isConnected && silentMs < SILENT_MS ? 0 : Math.max(1, silentMs)
  }

  async watch(listener: (view: ServiceView) => void): Promise<void> {
    this.#connection.announce('feed.subscribe', {})
    await this.#first.promise
    this.#listeners.push(listener)
    listener(this.#view as ServiceView)
  }

  report({ jobs, ...report }: ServiceReport): void {
    // Jobs come often, and go alone: during an upgrade the status of the older process must not
    // replace that of the newer again and again.
    if (jobs !== undefined) this.#connection.notify('feed.report', { jobs })
    if (Object.keys(report).length === 0) return
    const whole = { ...this.#report, ...report }
    this.#connection.announce('feed.report', whole)
    this.#report = whole
  }

  identify(token: string): TokenOwner | undefined {
    if (this.#view === undefined) return undefined
    this.#owners ??= ownersIn(this.#view)
    // By digest, so that the time of the look-up reveals nothing about the tokens.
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
    this.#heardMs = performance.now()
    this.#isConnected = true
    const before = this.#view ?? {}
    if (Object.keys(changed).length === 0 && fields.length === Object.keys(before).length) return
    const all: Readonly<Record<string, unknown>> = { ...before, ...changed }
    const view = Object.fromEntries(fields.map((field) => [field, all[field]])) as ServiceView
    this.#view = view
    this.#owners = undefined
    this.#first.resolve()
    for (const listener of this.#listeners) {
      try {
        listener(view)
      } catch (cause) {
        this.#log.error({ error: errorStack(cause) }, 'a feed listener failed')
      }
    }
  }
}

function ownersIn({ blueprints, tokens = [] }: ServiceView): ReadonlyMap<string, TokenOwner> {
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
