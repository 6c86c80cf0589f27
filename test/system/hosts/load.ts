/** A client of each service at each node, one through the balancer, and a reader of each status. */
import { setTimeout as sleep } from 'node:timers/promises'
import { concurrently } from '../../../src/base/concurrently.ts'
import { streamFaults } from '../nemesis/service-verdict.ts'
import { BALANCER, NODES, type TestBed } from './bed.ts'
import { type Clients, failureOf, type Store } from './clients.ts'
import type { Attempt } from './outages.ts'

/** What one node said; no reason means `strength: full`. */
export type Status = { readonly node: string; readonly atMs: number; readonly reason?: string }

export const THROUGH_BALANCER = `artifacts via ${BALANCER}`

/** Each request is a process, and all hosts share the cores of one machine. */
const PAUSE_MS = 1_500

/** More than a packet, and for artifacts and objects more than is stored inside a record. */
const PADDED_BYTES = { stored: 100_000, sent: 3_000 }

export class Load {
  /** By service and machine, as in `cache via a`. */
  readonly attempts = new Map<string, Attempt[]>()
  readonly statuses: Status[] = []
  readonly #bed: TestBed
  readonly #clients: Clients
  readonly #stored: { readonly store: Store; readonly key: string }[] = []
  readonly #messages = new Map<string, number | undefined>()
  readonly #running: Promise<void>[] = []
  #keys = 0
  #isStopping = false

  constructor(bed: TestBed, clients: Clients) {
    this.#bed = bed
    this.#clients = clients
  }

  /** The number of acknowledged writes that have to last. A cache makes no such promise. */
  get acknowledged(): number {
    const offsets = [...this.#messages.values()]
    return this.#stored.length + offsets.filter((offset) => offset !== undefined).length
  }

  start(): void {
    const clients = this.#clients
    this.#send(THROUGH_BALANCER, (key) => this.#store(clients.artifacts, BALANCER, key))
    for (const via of NODES) {
      this.#send(`artifacts via ${via}`, (key) => this.#store(clients.artifacts, via, key))
      this.#send(`objects via ${via}`, (key) => this.#store(clients.objects, via, key))
      this.#send(`messages via ${via}`, (key) => this.#append(via, key))
      this.#send(`cache via ${via}`, (key) => clients.cache.write(via, key, sentFor(key)))
      this.#send(`routes via ${via}`, (key) => clients.echo(via, sentFor(key)))
      this.#repeat(async () => {
        const reason = await this.#bed.weaknessAt(via)
        this.statuses.push({ node: via, atMs: performance.now(), reason })
      })
    }
  }

  async stop(): Promise<void> {
    this.#isStopping = true
    await Promise.all(this.#running)
  }

  /** Reads all that was acknowledged, and resolves with what is wrong. */
  async losses(): Promise<string[]> {
    const losses: string[] = []
    await concurrently([...this.#stored.entries()], 4, async ([at, { store, key }]) => {
      const via = NODES[at % NODES.length]!
      const found = await store.read(via, key).catch(({ message }) => message)
      if (found !== storedFor(key)) losses.push(`${key} via ${via}: ${found.slice(0, 200)}`)
    })
    for (const via of NODES) {
      const found = await this.#clients.messages(via)
      const messages = found.map(({ offset, value }) => ({ offset, value: value.trimEnd() }))
      losses.push(...streamFaults(this.#messages, messages).map((it) => `via ${via}: ${it}`))
    }
    return losses
  }

  async #store(store: Store, via: string, key: string): Promise<void> {
    await store.write(via, key, storedFor(key))
    this.#stored.push({ store, key })
  }

  async #append(via: string, key: string): Promise<void> {
    this.#messages.set(key, undefined)
    this.#messages.set(key, await this.#clients.append(via, sentFor(key)))
  }

  #send(name: string, request: (key: string) => Promise<unknown>): void {
    const attempts: Attempt[] = []
    this.attempts.set(name, attempts)
    this.#repeat(async () => {
      const sentMs = performance.now()
      attempts.push({ sentMs, failure: await failureOf(request(`key-${++this.#keys}`)) })
    })
  }

  #repeat(work: () => Promise<void>): void {
    const run = async () => {
      while (!this.#isStopping) {
        await work()
        await sleep(PAUSE_MS)
      }
    }
    this.#running.push(run())
  }
}

function storedFor(key: string): string {
  return key.padEnd(PADDED_BYTES.stored)
}

function sentFor(key: string): string {
  return key.padEnd(PADDED_BYTES.sent)
}
