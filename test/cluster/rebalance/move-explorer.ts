/**
 * One partition that keeps moving between six nodes under a random schedule: the shipped replicas,
 * reports and steps, with new targets and failovers at any moment, a failure detector that errs,
 * nodes that read tables late or restart with older ones, crashes, and messages that are late or
 * lost. At the end everything heals, and the last move has to complete.
 */
import type { NodeId } from '../../../src/base/ids.ts'
import type { ReplicaEffect } from '../../../src/cluster/map/replica/effect.ts'
import type { ReplicaMessage } from '../../../src/cluster/map/replica/message.ts'
import {
  followsPartition,
  keepsPartition,
  type PartitionRow,
  type PartitionTable,
} from '../../../src/cluster/partition/index.ts'
import { MoveReporter } from '../../../src/cluster/rebalance/move-reporter.ts'
import { MoveReports } from '../../../src/cluster/rebalance/move-reports.ts'
import { advanceMoves } from '../../../src/cluster/rebalance/move-step.ts'
import { Random } from '../../system/sim/random.ts'
import { ReplicaClients } from '../map/replica-clients.ts'
import { SMALL } from '../map/replica-explorer.ts'
import { nameOf, ReplicaHistory } from '../map/replica-history.ts'
import { partition, ReplicaNode } from '../map/replica-node.ts'
import { removeCopy } from './remove-copy.ts'

/** Throws at the first property that does not hold; otherwise returns what has happened. */
export function exploreMoves(seed: number, events = 6_000) {
  return new MoveExplorer(seed).run(events)
}

const IDS = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6'] as NodeId[]

type Packet = { readonly from: NodeId; readonly to: NodeId; readonly message: ReplicaMessage }

class MoveExplorer {
  readonly #random: Random
  readonly #nodes: readonly ReplicaNode[]
  readonly #history = new ReplicaHistory()
  readonly #clients: ReplicaClients
  /** Every table so far; they have one row. */
  readonly #tables: PartitionTable[]
  /** The table that each node has read. */
  readonly #known = new Map<NodeId, PartitionTable>()
  readonly #reports = new MoveReports()
  /** The nodes that hold the partition's chunks. */
  readonly #withChunks: Set<NodeId>
  /** Nodes that count as down, rightly or not. */
  readonly #down = new Set<NodeId>()
  /** One side of a cut through the network. Its nodes read no tables either. */
  #cutOff = new Set<NodeId>()
  #packets: Packet[] = []
  readonly #late: Packet[] = []
  /** The epoch in which each node last began to serve. */
  readonly #served = new Map<NodeId, number>()
  /** For each read, the latest epoch in which anybody served when it asked. */
  #servedWhenAsked: number[] = [0]
  readonly #counts = { added: 0, removed: 0, completed: 0, deleted: 0, failovers: 0, crashes: 0 }

  constructor(seed: number) {
    this.#random = new Random(seed)
    this.#nodes = IDS.map(
      (self) =>
        new ReplicaNode({ self, bounds: SMALL, consistency: 'strong' }, (node, effect) =>
          this.#take(node, effect),
        ),
    )
    this.#clients = new ReplicaClients(this.#random.split('clients'), this.#history)
    const replicas = IDS.slice(0, this.#random.pick([1, 2, 3, 3, 3, 5]))
    this.#tables = [{ factor: 3, version: 1, rows: [{ replicas, primary: IDS[0]!, epoch: 1 }] }]
    this.#withChunks = new Set(replicas)
  }

  run(events: number) {
    for (const node of this.#nodes) this.#start(node, this.#table)
    for (let event = 0; event < events; event++) this.#happen()
    this.#heal()
    this.#checkEnd()
    return { ...this.#counts, ...this.#clients.counts }
  }

  get #table(): PartitionTable {
    return this.#tables.at(-1)!
  }

  get #row(): PartitionRow {
    return this.#table.rows[0]!
  }

  #rowAt({ self }: ReplicaNode): PartitionRow {
    return this.#known.get(self)!.rows[0]!
  }

  #happen(): void {
    const random = this.#random
    const node = random.pick(this.#nodes)
    const chance = random.next()
    if (chance < 0.0005) this.#failOver()
    else if (chance < 0.001) this.#retarget()
    else if (chance < 0.005) this.#cut()
    else if (chance < 0.006) this.#crash(node)
    else if (chance < 0.02) this.#restart(node)
    else if (chance < 0.05) this.#advance()
    else if (chance < 0.12) this.#readTable(node)
    else if (chance < 0.2) this.#report(node)
    else if (chance < 0.23) this.#tendCopy(node)
    else if (chance < 0.28) node.step({ kind: 'tick' })
    else if (chance < 0.305) this.#ask()
    else if (chance < 0.31) this.#deliver(random.pick(this.#late))
    else if (chance < 0.6) this.#useDisk()
    else {
      const [packet] = this.#packets.splice(random.int(0, Math.min(this.#packets.length, 8) - 1), 1)
      if (packet !== undefined && random.chance(0.05)) this.#late.push(packet)
      if (!random.chance(0.02)) this.#deliver(packet)
    }
  }

  #commitRow(row: PartitionRow): void {
    this.#tables.push({ factor: 3, version: this.#table.version + 1, rows: [row] })
    // The nodes that are left behind go on in the old row for as long as they can.
    if (this.#random.chance(0.15)) this.#cut()
  }

  #failOver(): void {
    const row = this.#row
    this.#counts.failovers++
    this.#commitRow({ ...row, primary: this.#random.pick(row.replicas), epoch: row.epoch + 1 })
  }

  #retarget(): void {
    const target = this.#random.shuffled(IDS).slice(0, this.#random.pick([1, 2, 3, 3, 3, 5]))
    this.#commitRow({ ...this.#row, target })
  }

  /** Often the side of the primary, which may then be replaced. */
  #cut(): void {
    const random = this.#random
    this.#cutOff = new Set()
    this.#down.clear()
    if (random.chance(0.5)) return
    const { primary, replicas } = this.#tables.at(-random.int(1, 2))?.rows[0] ?? this.#row
    this.#cutOff = new Set(random.shuffled(replicas).slice(0, random.int(1, 2)))
    if (random.chance(0.5)) this.#cutOff.add(primary)
    if (random.chance(0.8)) for (const id of this.#cutOff) this.#down.add(id)
    const others = this.#row.replicas.filter((id) => !this.#cutOff.has(id))
    if (others.length === 0 || !this.#down.has(this.#row.primary)) return
    const row = { ...this.#row, primary: random.pick(others), epoch: this.#row.epoch + 1 }
    this.#tables.push({ factor: 3, version: this.#table.version + 1, rows: [row] })
  }

  #advance(): void {
    const { version, rows } = this.#table
    const before = this.#row
    if (before.target === undefined) {
      this.#retarget()
      return
    }
    const [row] =
      advanceMoves(rows, {
        conditionOf: (id) => (this.#down.has(id) ? 'down' : 'steady'),
        isGone: () => false,
        isReady: (index, id) => this.#reports.isReady(version, index, id),
        isEventualCopied: () => true,
        // Shrinking a row of two must be safe whoever votes.
        soleVoter: this.#down.size > 0 ? before.primary : undefined,
      }) ?? []
    if (row === undefined) return
    this.#checkStep(before, row)
    this.#commitRow(row)
  }

  /** No step lowers the number of good copies among the replicas. */
  #checkStep(before: PartitionRow, row: PartitionRow): void {
    const added = row.replicas.filter((id) => !before.replicas.includes(id))
    const removed = before.replicas.filter((id) => !row.replicas.includes(id))
    const isLive = (id: NodeId) => !this.#down.has(id)
    const checked = row.target === undefined || removed.some(isLive) ? row.replicas : added
    const lacking = checked.find((id) => !this.#withChunks.has(id))
    if (lacking !== undefined) throw new Error(`copies: ${lacking} lacks the chunks`)
    this.#counts.added += added.length
    this.#counts.removed += removed.length
    if (row.target === undefined) this.#counts.completed++
  }

  #readTable(node: ReplicaNode): void {
    if (node.replica === undefined || this.#cutOff.has(node.self)) return
    this.#known.set(node.self, this.#table)
    node.step({ kind: 'configure', placement: this.#row })
  }

  /** Reports travel apart from the replicas' messages, and pass every cut. */
  #report({ self, replica }: ReplicaNode): void {
    if (replica === undefined) return
    const reporter = new MoveReporter(self, {
      hasRecords: () => replica.hasReachedEpoch,
      isEventualPending: () => false,
      chunks: () => ({ bytes: 1, missingBytes: 0, isComplete: this.#withChunks.has(self) }),
      disk: () => undefined,
    })
    this.#reports.add(self, reporter.tick(this.#known.get(self)!)!)
  }

  /** Fetches the chunks of a partition that it follows, or deletes the copy of one that has gone. */
  #tendCopy(node: ReplicaNode): void {
    if (node.replica === undefined) return
    const row = this.#rowAt(node)
    if (followsPartition(row, node.self)) this.#withChunks.add(node.self)
    if (keepsPartition(row, node.self) || !node.replica.isDurable) return
    const isInterrupted = this.#random.chance(0.2)
    const options = { partition, retained: SMALL.retained, isInterrupted }
    if (!removeCopy(node.engine, row, options)) return
    if (this.#row.replicas.includes(node.self)) {
      throw new Error(`copies: the replica ${node.self} has deleted its copy`)
    }
    if (this.#row.former?.includes(node.self)) {
      throw new Error(`copies: ${node.self} has deleted its copy before the move was complete`)
    }
    if (!followsPartition(this.#row, node.self)) this.#withChunks.delete(node.self)
    this.#counts.deleted++
    node.stop()
    this.#start(node, this.#known.get(node.self)!)
  }

  #crash(node: ReplicaNode): void {
    this.#counts.crashes++
    node.stop()
    this.#clients.lose(node)
  }

  /** A crash may take the last tables that the node had read. */
  #restart(node: ReplicaNode): void {
    if (node.replica !== undefined) return
    const { version } = this.#known.get(node.self)!
    this.#start(node, this.#tables[Math.max(0, version - this.#random.pick([1, 1, 2, 4, 9]))]!)
    this.#tendCopy(node)
  }

  #start(node: ReplicaNode, table: PartitionTable): void {
    this.#known.set(node.self, table)
    node.start(table.rows[0])
  }

  #ask(): void {
    const serving = this.#nodes.filter(({ isServing }) => isServing)
    if (serving.length === 0) return
    const node = this.#random.pick(serving)
    const step = node.step.bind(node)
    node.step = (input) => {
      if (input.kind === 'read')
        this.#servedWhenAsked[input.client] = Math.max(...this.#served.values())
      step(input)
    }
    this.#clients.ask(node)
    delete node.step
  }

  #useDisk(): void {
    const busy = this.#nodes.filter((it) => it.queue.length + it.durable.length + it.scans.length)
    if (busy.length === 0) return
    const node = this.#random.pick(busy)
    if (node.queue.length > 0 && this.#random.chance(0.5)) this.#commit(node)
    else if (node.durable.length > 0) node.notify()
    else node.scan()
  }

  #commit(node: ReplicaNode): void {
    if (node.queue.length === 0) return
    node.commit()
    this.#history.observe(node.engine)
  }

  /** As the host does, a node ignores messages about a partition that its table puts elsewhere. */
  #deliver(packet: Packet | undefined): void {
    if (packet === undefined) return
    const { from, to, message } = packet
    const node = this.#nodes.find(({ self }) => self === to)!
    if (this.#cutOff.has(from) !== this.#cutOff.has(to)) return
    if (followsPartition(this.#rowAt(node), to)) node.step({ kind: 'message', from, message })
  }

  #take(node: ReplicaNode, effect: ReplicaEffect): void {
    if (effect.kind === 'send') {
      this.#packets.push({ from: node.self, to: effect.to, message: effect.message })
    } else if (effect.kind === 'reply') {
      const isDeposed = this.#served.get(node.self)! < this.#servedWhenAsked[effect.client]!
      if (effect.result.ok && isDeposed) {
        throw new Error(`single primary: ${node.self} answers after a later primary has begun`)
      }
      this.#clients.reply(effect)
    } else if (effect.kind === 'role' && effect.role === 'primary') {
      this.#served.set(node.self, effect.epoch)
      this.#checkHasAll(node, effect.epoch)
    }
  }

  #checkHasAll({ self, engine }: ReplicaNode, epoch = Infinity): void {
    this.#history.checkEntries(engine)
    const has = new Map(this.#history.of(engine).map((it) => [nameOf(it.version), it.requestId]))
    for (const { version, requestId } of this.#clients.acknowledgedUpTo(epoch)) {
      if (has.get(nameOf(version)) !== requestId) {
        throw new Error(`durability: ${self} lacks ${requestId} at ${nameOf(version)}`)
      }
    }
  }

  #heal(): void {
    for (let round = 0; round < 200; round++) {
      this.#cutOff = new Set()
      this.#down.clear()
      for (const node of this.#nodes) {
        this.#restart(node)
        this.#readTable(node)
        this.#tendCopy(node)
        node.step({ kind: 'tick' })
      }
      this.#settle()
      for (const node of this.#nodes) this.#report(node)
      if (this.#row.target !== undefined) this.#advance()
      else if (round > 40 && this.#clients.waiting === 0 && this.#isLevel()) return
    }
    throw new Error(`progress: ${JSON.stringify(this.#row)}`)
  }

  #settle(): void {
    const isBusy = (it: ReplicaNode) => it.queue.length + it.durable.length + it.scans.length > 0
    while (this.#packets.length > 0 || this.#nodes.some(isBusy)) {
      for (const packet of this.#packets.splice(0)) this.#deliver(packet)
      for (const node of this.#nodes) {
        this.#commit(node)
        node.notify()
        node.scan()
      }
    }
  }

  /** The replicas are equal, and the other nodes have nothing left. */
  #isLevel(): boolean {
    const { replicas, primary } = this.#row
    const contentOf = ({ engine }: ReplicaNode) =>
      [...engine.dump('01'), ...engine.dump('05')].join()
    const leader = this.#nodes.find(({ self }) => self === primary)!
    const expected = ({ self }: ReplicaNode) => (replicas.includes(self) ? contentOf(leader) : '')
    return leader.isServing && this.#nodes.every((node) => contentOf(node) === expected(node))
  }

  #checkEnd(): void {
    this.#checkHasAll(this.#nodes.find(({ self }) => self === this.#row.primary)!)
    this.#clients.check()
  }
}
