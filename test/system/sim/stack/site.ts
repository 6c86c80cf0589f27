/** The machines of a simulated cluster, and what their nodes say of it. */
import { describeWeakness } from '../../../../src/api-types/cluster-strength.ts'
import type { NodeId } from '../../../../src/base/ids.ts'
import type { ClusterStatus } from '../../../../src/cluster/membership/index.ts'
import type { PartitionTable } from '../../../../src/cluster/partition/index.ts'
import { fail, type Property } from '../property.ts'
import type { Random } from '../random.ts'
import { SECOND, type World } from '../world.ts'
import { Machine, PORT } from './machine.ts'
import { sleep } from './runtime.ts'
import { VirtualNetwork } from './sockets.ts'

/** Several times what the slowest recovery takes: a new member that gets its share. */
const PATIENCE_SECONDS = 90

const POLL_MS = 250

export class Site {
  readonly world: World
  readonly network: VirtualNetwork
  /** The machines whose nodes are members, or are to become ones. */
  machines: readonly Machine[]
  #addresses = 0

  constructor(world: World, founders: number) {
    this.world = world
    this.network = new VirtualNetwork(world.random.split('network'))
    const ids = Array.from({ length: founders }, (_, at) => `n${at + 1}` as NodeId)
    const addresses = ids.map(() => this.#nextAddress())
    const peers = new Map(ids.map((id, at) => [id, `${addresses[at]}:${PORT}`]))
    const { network } = this
    this.machines = ids.map(
      (id, at) =>
        new Machine({ world, network, id, address: addresses[at]!, peers, isJoining: false }),
    )
  }

  /** A machine with an empty disk, whose node asks one or more members to add it. */
  newMachine(id: NodeId, random: Random, address = this.#nextAddress()): Machine {
    const { world, network } = this
    const others = random.shuffled(this.machines.filter((it) => it.id !== id))
    const contacts = others.slice(0, random.pick([1, others.length]))
    const peers = new Map(contacts.map((it) => [it.id, `${it.address}:${PORT}`]))
    return new Machine({ world, network, id, address, peers, isJoining: true })
  }

  /** A machine with an empty disk, and settings that name no peers. */
  machineWithoutPeers(): Machine {
    const { world, network } = this
    const address = this.#nextAddress()
    const id = `n${this.#addresses}` as NodeId
    return new Machine({
      world,
      network,
      id,
      address,
      peers: new Map(),
      isJoining: false,
      needsEnrollment: true,
    })
  }

  /** The newest table that a node has. */
  get table(): PartitionTable | undefined {
    const tables = this.machines.flatMap(({ cluster }) => cluster?.partitions.table ?? [])
    return tables.toSorted((a, b) => a.version - b.version).at(-1)
  }

  /** Undefined while the node is down. */
  statusAt(machine: Machine): ClusterStatus | undefined {
    return machine.ask(({ members }) => members.status())
  }

  /** Waits until every node is ready, says `strength: full`, and nothing moves. */
  untilFullStrength(): Promise<void> {
    return this.until('full-strength', () => {
      const reasons = this.machines.flatMap((machine) => {
        const reason = this.#weaknessAt(machine)
        return reason === undefined ? [] : `${machine.id}: ${reason}`
      })
      return reasons.length === 0 ? undefined : reasons.join('; ')
    })
  }

  /** Waits until `reasonToWait` gives none; the property is violated if that takes too long. */
  async until(
    property: Property,
    reasonToWait: () => string | undefined | Promise<string | undefined>,
  ): Promise<void> {
    const deadlineUs = this.world.now + PATIENCE_SECONDS * SECOND
    for (let reason = await reasonToWait(); reason !== undefined; reason = await reasonToWait()) {
      if (this.world.now > deadlineUs) fail(property, `after ${PATIENCE_SECONDS} s, ${reason}`)
      await sleep(POLL_MS)
    }
  }

  #weaknessAt(machine: Machine): string | undefined {
    const status = this.statusAt(machine)
    if (status === undefined) return machine.fault?.message ?? 'it has not started'
    if (status.members.length !== this.machines.length) return 'it knows other members'
    const moves = status.partitions?.moves && 'partitions move'
    return machine.notReadyReason() ?? describeWeakness(status) ?? moves
  }

  #nextAddress(): string {
    return `127.0.0.${++this.#addresses}`
  }
}
