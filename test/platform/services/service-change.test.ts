/** The change of a service from one version to the next, interrupted anywhere. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { BlobReference, Digest, NodeId } from '../../../src/base/ids.ts'
import type { InstanceHealth } from '../../../src/platform/blueprint/index.ts'
import {
  nextUpgradeStep,
  type UpgradeContext,
  versionsOn,
  withNext,
  withNodeRolledBack,
  withNodeUpgraded,
} from '../../../src/platform/services/service-change.ts'
import type { ServiceRecord, ServiceVersion } from '../../../src/platform/state/records.ts'

const NODES = ['n1', 'n2', 'n3'] as NodeId[]

function versionOf(version: string): ServiceVersion {
  const [digest, reference] = [version as Digest, version as BlobReference]
  return { version, jar: { artifact: '', digest, reference, sizeBytes: 1 } }
}

const [ONE, TWO, BAD] = ['1', '2', 'bad'].map(versionOf) as [
  ServiceVersion,
  ServiceVersion,
  ServiceVersion,
]

/** Nodes with a process for each version that they are to run; one of a bad version crashes. */
class World {
  record: ServiceRecord
  readonly up = new Set(NODES)

  constructor(isInside: boolean) {
    this.record = { isInside, current: ONE }
  }

  desired(version: ServiceVersion): void {
    this.record = withNext(this.record, version)
  }

  /** What the lowest voter does every moment. */
  step(): void {
    this.record = nextUpgradeStep(this.record, this.#environment()) ?? this.record
  }

  /** What a node does that was asked to restart; a version may be bad for one of them only. */
  restart(node: NodeId, isBadHere = false): void {
    const { next } = this.record
    if (next === undefined) return
    const isBad = next.version === BAD.version || isBadHere
    this.record = isBad
      ? withNodeRolledBack(this.record, node, 'no')
      : withNodeUpgraded(this.record, node)
  }

  running(): readonly string[] {
    return NODES.map((node) =>
      versionsOn(node, this.record)
        .map((it) => it.version)
        .join('+'),
    )
  }

  #environment(): UpgradeContext {
    return {
      members: NODES.map((id) => ({ id, isUp: this.up.has(id) })),
      isRequired: true,
      healthOf: (node, digest): InstanceHealth | undefined => {
        const isRunning = versionsOn(node, this.record).some(({ jar }) => jar.digest === digest)
        if (!isRunning || !this.up.has(node)) return undefined
        const isBad = digest === BAD.jar.digest
        return { build: digest, state: isBad ? 'failed' : 'healthy', restarts: 0, reason: 'no' }
      },
    }
  }
}

test('a process is replaced on one node after the other, beside the one that serves', () => {
  const world = new World(false)
  world.desired(TWO)
  const seen: string[] = []
  for (let step = 0; step < 8; step++) {
    seen.push(world.running().join(' '))
    world.step()
  }
  expect([...new Set(seen)]).toEqual([
    '1 1 1',
    '1+2 1 1',
    '2 1 1',
    '2 1+2 1',
    '2 2 1',
    '2 2 1+2',
    '2 2 2',
  ])
  expect(world.record).toEqual({ isInside: false, current: TWO, left: ['1'] })
})

test.each([
  ['inside the nodes', true],
  ['in processes', false],
])('a bad version %s is tried on one node and taken back there', (_, isInside) => {
  const world = new World(isInside)
  world.desired(BAD)
  if (isInside) world.restart(NODES[0] as NodeId)
  for (let step = 0; step < 8; step++) world.step()
  expect(world.running()).toEqual(['1', '1', '1'])
  expect(world.record.failure).toEqual({ version: 'bad', node: 'n1', reason: 'no' })
})

test('where one node cannot take a version, the others keep it until somebody asks again', () => {
  const world = new World(true)
  world.desired(TWO)
  for (const node of NODES) world.restart(node, node === 'n3')
  world.step()
  expect(world.running()).toEqual(['2', '2', '1'])
  world.desired(TWO)
  expect(world.record.failure).toBeUndefined()
  world.restart('n3' as NodeId)
  world.step()
  expect(world.record.current).toEqual(TWO)
})

test('a node that is down holds no process back, and has the new version when it returns', () => {
  const world = new World(false)
  world.up.delete('n2' as NodeId)
  world.desired(TWO)
  for (let step = 0; step < 8; step++) world.step()
  expect(world.running()).toEqual(['2', '2', '2'])
})

test('nobody leaves what serves, whatever happens in between, and in the end all run one version', async () => {
  const event = fc.oneof(
    fc.constant({ kind: 'step' } as const),
    fc.record({ kind: fc.constant('wish' as const), version: fc.constantFrom(ONE, TWO, BAD) }),
    fc.record({ kind: fc.constant('restart' as const), node: fc.constantFrom(...NODES) }),
    fc.record({ kind: fc.constant('power' as const), node: fc.constantFrom(...NODES) }),
  )
  await fc.assert(
    fc.property(fc.boolean(), fc.array(event, { maxLength: 40 }), (isInside, events) => {
      const world = new World(isInside)
      for (const it of events) {
        if (it.kind === 'step') world.step()
        else if (it.kind === 'wish') world.desired(it.version)
        else if (it.kind === 'restart' && isInside) world.restart(it.node)
        else if (it.kind === 'power' && !world.up.delete(it.node)) world.up.add(it.node)
        for (const versions of world.running()) expect(versions).not.toBe('bad')
      }
      for (const node of NODES) world.up.add(node)
      world.desired(TWO)
      for (const node of isInside ? NODES : []) world.restart(node)
      for (let step = 0; step < 12; step++) world.step()
      expect(world.running()).toEqual(['2', '2', '2'])
    }),
  )
})

test('a node keeps the current version until the next one has stayed healthy', () => {
  const record = { isInside: false, current: ONE, next: { ...TWO, nodes: [], trying: NODES[0] } }
  const after = (health) =>
    nextUpgradeStep(record, {
      members: NODES.map((id) => ({ id, isUp: true })),
      isRequired: true,
      healthOf: () => ({ build: '2', state: 'healthy', restarts: 0, ...health }),
    })
  expect(after({ healthyMs: 1_000 })).toBeUndefined()
  expect(after({ healthyMs: 3_000 })?.next?.nodes).toEqual(['n1'])
  expect(after({ state: 'unhealthy' })?.failure).toMatchObject({ version: '2', node: 'n1' })
})
