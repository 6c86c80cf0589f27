/** Three replicas of one partition, whose messages and disks do nothing before a test says so. */
import { expect } from 'vitest'
import { utf8 } from '../../../src/base/bytes.ts'
import type { NodeId, RequestId } from '../../../src/base/ids.ts'
import type { MapOperation, Version } from '../../../src/base/port.ts'
import type { Consistency } from '../../../src/cluster/map/quorum.ts'
import { BOUNDS } from '../../../src/cluster/map/replica/bound.ts'
import type { ClientReply, Witness } from '../../../src/cluster/map/replica/effect.ts'
import type { ReplicaMessage } from '../../../src/cluster/map/replica/message.ts'
import { ReplicaNode } from './replica-node.ts'

export const [a, b, c] = ['a', 'b', 'c'] as [NodeId, NodeId, NodeId]
export const bounds = { ...BOUNDS, inFlight: 3, outcomeTicks: 4, repeatTicks: 1 }

let nodes: ReadonlyMap<NodeId, ReplicaNode>
/** Sent and not delivered yet, oldest first. */
export const packets: { from: NodeId; to: NodeId; message: ReplicaMessage }[] = []
/** By client. */
export const answers = new Map<number, ClientReply['result']>()
let clientLast = 0

/** Begins anew, with empty disks. */
export function setUp(consistency: Consistency, limits = bounds): void {
  packets.length = 0
  answers.clear()
  clientLast = 0
  const options = { bounds: limits, consistency }
  nodes = new Map(
    [a, b, c].map((self) => [
      self,
      new ReplicaNode({ self, ...options }, ({ self: from }, effect) => {
        if (effect.kind === 'send') packets.push({ from, to: effect.to, message: effect.message })
        else if (effect.kind === 'reply') answers.set(effect.client, effect.result)
      }),
    ]),
  )
  for (const node of nodes.values()) node.start(undefined)
}

export function node(name: NodeId): ReplicaNode {
  const found = nodes.get(name)
  if (found === undefined) throw new Error(`no node ${name}`)
  return found
}

export function elect(primary: NodeId, epoch: number, told: readonly NodeId[] = [a, b, c]): void {
  const placement = { epoch, primary, replicas: [a, b, c] }
  for (const name of told) node(name).step({ kind: 'configure', placement })
}

/** Everything between these nodes is delivered and made durable; what is for others is lost. */
export function settle(among: readonly NodeId[] = [a, b, c]): void {
  const isBusy = () => packets.length > 0 || among.some((name) => node(name).queue.length > 0)
  while (isBusy()) settleOnce(among)
}

/** Only what is under way, not what comes of it. */
export function settleOnce(among: readonly NodeId[]): void {
  for (const { from, to, message } of packets.splice(0)) {
    if (among.includes(from) && among.includes(to)) {
      node(to).step({ kind: 'message', from, message })
    }
  }
  for (const name of among) {
    node(name).commit()
    node(name).notify()
    node(name).scan()
  }
}

export function write(name: NodeId, id: string, ...operations: MapOperation[]): number {
  const client = ++clientLast
  const requestId = id as RequestId
  const body = { space: 's', partitionKey: 'p', operations, requestId }
  node(name).step({ kind: 'write', client, write: body })
  return client
}

/** With what the partition had before the first attempt. */
export function attempt(name: NodeId, id: string, since: Version, operation: MapOperation): number {
  const client = ++clientLast
  const requestId = id as RequestId
  const body = { space: 's', partitionKey: 'p', operations: [operation], requestId, since }
  node(name).step({ kind: 'write', client, write: body })
  return client
}

export function read(name: NodeId, witness?: Witness): number {
  const client = ++clientLast
  const body = { space: 's', partitionKey: 'p', sortKey: 'x', witness }
  node(name).step({ kind: 'read', client, read: body })
  return client
}

export function put(sortKey: string, value = sortKey): MapOperation {
  return { kind: 'put', sortKey, value: utf8(value) }
}

export function outcome(client: number): unknown {
  const result = answers.get(client)
  return result?.ok ? `${result.value.epoch}/${result.value.seq}` : result?.error.kind
}

export function take(kind: ReplicaMessage['kind'], from: NodeId) {
  const place = packets.findIndex((packet) => packet.from === from && packet.message.kind === kind)
  const [packet] = packets.splice(place, 1)
  if (place === -1 || packet === undefined) throw new Error(`${from} has sent no ${kind}`)
  return packet
}

export function disksAreEqual(): void {
  for (const kind of ['01', '05'] as const) {
    expect(node(b).engine.dump(kind)).toEqual(node(a).engine.dump(kind))
    expect(node(c).engine.dump(kind)).toEqual(node(a).engine.dump(kind))
  }
}
