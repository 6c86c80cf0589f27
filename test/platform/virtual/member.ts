import { TICK_MS } from '../../../src/cluster/control/consensus.driver.ts'
import { ControlMachine } from '../../../src/cluster/control/machine.ts'
import { ReplicatedControlStore } from '../../../src/cluster/control/replicated-store.ts'
import { Detector } from '../../../src/cluster/membership/detector.ts'
import { ROLES_TICK_MS } from '../../../src/cluster/partition/index.ts'
import { type Effect, type Input, type LogRecord, Rabia } from '../../../src/cluster/rabia/index.ts'
import { Channels } from '../../../src/cluster/wire/index.ts'
import { rosterOf } from '../../cluster/control/roster.ts'
import type { ProcessClock } from '../../support/twin/clock.ts'

export const NODES = ['n1', 'n2', 'n3']

/** The other nodes, as one of them reaches them. */
export type Peers = {
  /** Calls `arrive` in the process of `to`, if the network has it so. False without a connection. */
  send(to: string, arrive: (peer: VirtualMember) => void): boolean
  isConnected(to: string): boolean
  /** Whether its machine answers that nothing listens on its port. */
  isRefusing(to: string): boolean
}

/** What the platform needs of a node's process: the real consensus and failure detector. */
export class VirtualMember {
  readonly id: string
  readonly clock: ProcessClock
  readonly control: ReplicatedControlStore
  readonly network: Channels
  readonly #peers: Peers
  readonly #log: LogRecord[]
  readonly #rabia: Rabia
  readonly #detector: Detector
  #tickedMs: number

  /** `log` is its disk. */
  constructor(id: string, boot: string, clock: ProcessClock, peers: Peers, log: LogRecord[]) {
    this.id = id
    this.clock = clock
    this.#peers = peers
    this.#log = log
    const machine = new ControlMachine(rosterOf(NODES))
    this.#rabia = new Rabia({ self: id, cluster: 'test', boot, machine })
    const input = (it: Input) => clock.after(0, () => this.#agree(it))
    this.control = new ReplicatedControlStore({ node: id, boot, machine, input })
    this.network = new Channels(() => ({
      isConnected: peers.isConnected,
      send: (to, channel, payload) => {
        const copy = new Uint8Array(payload)
        return this.#send(to, (peer) => peer.network.receive(id, channel, copy))
      },
    }))
    this.#detector = new Detector(id)
    this.#detector.step({ kind: 'members', members: NODES, voters: NODES })
    for (const record of log) this.#rabia.step({ kind: 'replay', record })
    input({ kind: 'start' })
    this.#tickedMs = clock.nowMs()
    clock.every(ROLES_TICK_MS, () => this.#tick())
  }

  /** As the partition table would have them. */
  draining: ReadonlySet<string> = new Set()

  status() {
    const members = this.#detector.health().map((health) => ({
      ...health,
      role: 'voter',
      isDraining: this.draining.has(health.id),
    }))
    return { self: this.id, members, hasQuorum: NODES.some(this.#peers.isConnected) }
  }

  downMs(id: string) {
    return this.#detector.downMs(id)
  }

  /** Only the failure detector learns of it: two of three voters are a quorum either way. */
  remove(id: string): void {
    const members = NODES.filter((other) => other !== id)
    this.#detect({ kind: 'members', members, voters: members })
  }

  connected(peer: string): void {
    this.#agree({ kind: 'connected', peer })
    this.#detect({ kind: 'connected', peer })
  }

  #tick(): void {
    for (let ms = 0; ms < ROLES_TICK_MS; ms += TICK_MS) {
      this.#agree({ kind: 'tick' })
      this.control.tick()
    }
    for (const peer of NODES.filter(this.#peers.isRefusing)) this.#detect({ kind: 'refused', peer })
    this.#detect({ kind: 'tick', elapsedMs: this.clock.nowMs() - this.#tickedMs })
    this.#tickedMs = this.clock.nowMs()
  }

  #detect(input): void {
    for (const { kind, to, heartbeat } of this.#detector.step(input)) {
      if (kind !== 'send') continue
      for (const id of to) {
        this.#send(id, (peer) => peer.#detect({ kind: 'heartbeat', from: this.id, heartbeat }))
      }
    }
  }

  #agree(input: Input): void {
    for (const effect of this.#rabia.step(input)) this.#perform(effect)
  }

  #perform(effect: Effect): void {
    this.control.take(effect)
    if (effect.kind === 'send') {
      const input = { kind: 'message', from: this.id, message: effect.message }
      for (const id of effect.to) this.#send(id, (peer) => peer.#agree(input))
    } else if (effect.kind === 'persist') {
      this.clock.after(1, () => {
        this.#log.push(...effect.records)
        this.#agree({ kind: 'persisted', token: effect.token })
      })
    }
  }

  #send(to: string, arrive: (peer: VirtualMember) => void): boolean {
    return this.#peers.send(to, (peer) => {
      peer.#detect({ kind: 'heard', from: this.id })
      arrive(peer)
    })
  }
}
