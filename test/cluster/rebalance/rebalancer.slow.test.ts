import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  decodeTable,
  encodeTable,
  followsPartition,
  formTable,
  keepsPartition,
  plan,
  ROLES_TICK_MS,
} from '../../../src/cluster/partition/index.ts'
import { Moves } from '../../../src/cluster/rebalance/index.ts'
import { decodeMoveReport } from '../../../src/cluster/rebalance/move-report.ts'
import { COPYING_MAX } from '../../../src/cluster/rebalance/move-step.ts'
import { BUSY_STEPS_PER_MEMBER } from '../../../src/cluster/rebalance/rebalancer.ts'

const MB = 2 ** 20
const GB = 2 ** 30
const REPLACE_AFTER_MS = 8_000

/** Nodes whose data follows every table at once, unless they are `stalled`; n1 writes the tables. */
class Cluster {
  readonly nodes = new Map()
  readonly conditions = new Map()
  readonly stalled = new Set()
  readonly freeBytes = new Map()
  readonly tables = []
  zones = {}
  isEnabled = true
  hasQuorum = true
  isBusy = false
  sent = 0

  constructor(count: number) {
    for (let at = 1; at <= count; at++) this.add(`n${at}`)
    this.commit(formTable(3, plan({ members: this.candidates, factor: 3 })))
  }

  get table() {
    return this.tables.at(-1)
  }

  get candidates() {
    return [...this.conditions.keys()].map((id) => ({ id, zone: this.zones[id] }))
  }

  add(self: string): void {
    const moves = new Moves({
      self,
      replaceAfterMs: REPLACE_AFTER_MS,
      isEnabled: () => this.isEnabled,
      isBusy: () => this.isBusy,
      send: (to, report) => {
        this.sent++
        for (const id of to) this.nodes.get(id).receive(self, report)
      },
      report() {},
    })
    moves.start({
      hasRecords: () => !this.stalled.has(self),
      isEventualPending: () => false,
      chunks: () => ({ bytes: 8 * MB, missingBytes: 0, isComplete: true }),
      disk: () => ({ freeBytes: this.freeBytes.get(self) ?? 80 * GB, totalBytes: 100 * GB }),
    })
    if (this.table) moves.follow(this.table)
    this.nodes.set(self, moves)
    this.conditions.set(self, 'steady')
  }

  commit(table): void {
    this.tables.push({ ...table, version: this.tables.length + 1 })
    for (const moves of this.nodes.values()) moves.follow(this.table)
  }

  drain(...ids: string[]): void {
    this.commit({ ...this.table, excluded: new Map(ids.map((id) => [id, 'draining'])) })
  }

  run(seconds: number): void {
    for (let tick = 1; tick <= (seconds * 1_000) / ROLES_TICK_MS; tick++) {
      for (const [id, condition] of this.conditions) {
        if (condition !== 'down') this.nodes.get(id).tick(this.conditions, this.hasQuorum)
      }
      if (tick % 5 !== 0 || !this.hasQuorum) continue
      const next = this.nodes.get('n1').next(this.table, this.candidates, this.conditions)
      if (next !== undefined) this.commit(next)
    }
  }

  /** Runs until the moves that are due have ended. */
  settle(): void {
    this.run(3)
    for (let seconds = 0; seconds < 60 && this.status(); seconds++) this.run(1)
    expect(this.status()).toBeUndefined()
  }

  status() {
    return this.nodes.get('n1').status()
  }

  shares(): number[] {
    const held = (id) => this.table.rows.filter((row) => keepsPartition(row, id)).length
    return [...this.nodes.keys()].map(held)
  }
}

test('a replica moves as a learner, is added, and then the old one is removed, an epoch each', () => {
  const cluster = new Cluster(3)
  cluster.add('n4')
  cluster.drain('n3')
  cluster.settle()
  const words = (ids = []) => ids.toSorted().join('')
  const steps = cluster.tables.map(({ rows: [{ epoch, replicas, learners, former }] }) =>
    [epoch, words(replicas), words(learners), words(former)].join(),
  )
  expect([...new Set(steps)]).toEqual([
    '1,n1n2n3,,',
    '2,n1n2n3,n4,',
    '3,n1n2n3n4,,',
    '4,n1n2n4,,n3',
    '4,n1n2n4,,',
  ])
  for (const { rows } of cluster.tables) {
    expect(rows.filter(({ learners }) => learners).length).toBeLessThanOrEqual(COPYING_MAX)
  }
  const moving = cluster.tables[5]
  expect(decodeTable(encodeTable(moving))).toEqual({ ok: true, value: moving })
  expect(encodeTable(moving)).toMatch(/^2\n3 6 2=draining\n/)
})

test('while builds run, a planned move takes few steps a second, and still ends', () => {
  const cluster = new Cluster(3)
  cluster.isBusy = true
  cluster.add('n4')
  cluster.run(10)
  const epochs = cluster.table.rows.reduce((sum, { epoch }) => sum + epoch - 1, 0)
  expect(epochs).toBeGreaterThan(0)
  expect(epochs).toBeLessThanOrEqual(10 * 4 * BUSY_STEPS_PER_MEMBER)
  cluster.settle()
  expect(cluster.shares()[3] / 768).toBeCloseTo(1, 1)
})

test('copies that are missing are made at full speed, also while builds run', () => {
  const cluster = new Cluster(1)
  cluster.isBusy = true
  for (const id of ['n2', 'n3']) cluster.add(id)
  cluster.run(10)
  expect(cluster.table.rows.every(({ replicas }) => replicas.length === 3)).toBe(true)
})

test('one node grows to three, gets five copies on six, and shrinks to one', () => {
  const cluster = new Cluster(1)
  for (const id of ['n2', 'n3']) cluster.add(id)
  cluster.settle()
  expect(cluster.shares()).toEqual([1_024, 1_024, 1_024])
  for (const id of ['n4', 'n5', 'n6']) cluster.add(id)
  cluster.commit({ ...cluster.table, factor: 5 })
  cluster.settle()
  for (const share of cluster.shares()) expect(share / 853).toBeCloseTo(1, 1)
  cluster.drain('n1', 'n2', 'n3', 'n4', 'n5')
  cluster.settle()
  expect(cluster.shares()).toEqual([0, 0, 0, 0, 0, 1_024])
})

test('nothing is sent or moved below the floor', () => {
  const cluster = new Cluster(3)
  cluster.isEnabled = false
  cluster.add('n4')
  cluster.run(20)
  expect([cluster.tables.length, cluster.sent]).toEqual([1, 0])
})

test('a member is replaced after `replace_after` with a quorum, and is welcome back', () => {
  const cluster = new Cluster(4)
  cluster.conditions.set('n4', 'down')
  cluster.hasQuorum = false
  cluster.run(20)
  cluster.hasQuorum = true
  cluster.run(7)
  expect(cluster.tables.length).toBe(1)
  failOver(cluster, 'n4')
  cluster.settle()
  expect(cluster.shares()).toEqual([1_024, 1_024, 1_024, 0])
  cluster.conditions.set('n4', 'steady')
  cluster.settle()
  expect(cluster.shares()[3] / 768).toBeCloseTo(1, 1)
})

test('a member that nobody can replace keeps its place, and holds up the drain of another', () => {
  const cluster = new Cluster(3)
  cluster.conditions.set('n3', 'down')
  failOver(cluster, 'n3')
  cluster.run(12)
  expect([cluster.shares(), cluster.status()]).toEqual([[1_024, 1_024, 1_024], undefined])
  cluster.drain('n2')
  cluster.run(12)
  expect(cluster.table.rows.every(({ replicas }) => replicas.includes('n2'))).toBe(true)
  cluster.conditions.delete('n3')
  cluster.settle()
  expect(cluster.shares()).toEqual([1_024, 0, 0])
})

test('a drain that is cancelled before anything has moved leaves the data where it is', () => {
  const cluster = new Cluster(5)
  const before = cluster.shares()
  for (const id of cluster.nodes.keys()) cluster.stalled.add(id)
  cluster.drain('n2')
  cluster.run(3)
  cluster.drain()
  cluster.run(1)
  expect(cluster.status().partitions).toBeLessThan(2.5 * COPYING_MAX)
  cluster.stalled.clear()
  cluster.settle()
  expect(cluster.shares()[1] / before[1]).toBeGreaterThan(0.9)
})

test('a filling disk gives data away once, and waits for the space to come back', () => {
  const cluster = new Cluster(4)
  const [, before] = cluster.shares()
  cluster.freeBytes.set('n2', 1 * GB)
  cluster.run(10)
  cluster.settle()
  cluster.run(30)
  expect(before - cluster.shares()[1]).toBe((2 * GB) / (8 * MB))
})

test('the status says what moves, how fast, and for how long', () => {
  const cluster = new Cluster(3)
  cluster.add('n4')
  cluster.drain('n3')
  cluster.run(0.2)
  expect(cluster.status()).toEqual({
    partitions: 1_024,
    copying: 0,
    bytesLeft: 8 * GB,
    bytesPerSecond: 0,
    secondsLeft: undefined,
    nodes: [
      { node: 'n3', incoming: 0, outgoing: 1_024 },
      { node: 'n4', incoming: 1_024, outgoing: 0 },
    ],
  })
  cluster.run(2)
  const { bytesLeft, bytesPerSecond, secondsLeft } = cluster.status()
  expect(bytesLeft).toBeLessThan(8 * GB)
  expect(bytesPerSecond).toBeGreaterThan(GB)
  cluster.run(secondsLeft + 1)
  expect(cluster.table.rows.some((row) => followsPartition(row, 'n3'))).toBe(false)
})

test('other bytes are no report', async () => {
  await fc.assert(fc.property(fc.uint8Array(), (bytes) => decodeMoveReport(bytes) === undefined))
})

function failOver(cluster: Cluster, from: string): void {
  const rows = cluster.table.rows.map((row) => {
    if (row.primary !== from) return row
    return { ...row, primary: row.replicas.find((id) => id !== from), epoch: row.epoch + 1 }
  })
  cluster.commit({ ...cluster.table, rows })
}

test('majorities leave the smaller zone', () => {
  const cluster = new Cluster(5)
  cluster.zones = { n1: 'east', n2: 'east', n3: 'east', n4: 'west', n5: 'west' }
  cluster.nodes.get('n1').setVoters([...cluster.nodes.keys()])
  const inWest = () =>
    cluster.table.rows.filter(({ replicas }) => replicas.includes('n4') && replicas.includes('n5'))
  expect(inWest()).not.toEqual([])
  cluster.settle()
  expect(inWest()).toEqual([])
})
