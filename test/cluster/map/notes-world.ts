/** One partition key on three nodes, of which the first leads, and access to their engines. */
import { randomUUID } from 'node:crypto'
import { expect, onTestFinished } from 'vitest'
import { hex, text, utf8 } from '../../../src/base/bytes.ts'
import { decodeEntry } from '../../../src/cluster/map/entry.ts'
import { entryKey, entryPrefix, partitionRange } from '../../../src/cluster/map/key.ts'
import { partitionOf } from '../../../src/cluster/map/partitioning.ts'
import { useVirtualTime } from '../../support/fixture/virtual-time.ts'
import { rot } from '../blob/blob-world.ts'
import { eventually } from './host-world.ts'
import { MapWorld } from './map-world.ts'

export const PARTITION = partitionOf('notes', 'p')

export function keyOf(sortKey: string): Uint8Array {
  return entryKey(entryPrefix(PARTITION, 'notes', 'p'), sortKey)
}

export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms))
}

export class NotesWorld {
  readonly nodes: MapWorld

  constructor(nodes: MapWorld) {
    this.nodes = nodes
  }

  /** In virtual time, until the test ends. */
  static async open(): Promise<NotesWorld> {
    useVirtualTime()
    const world = new NotesWorld(await MapWorld.open({ tickMs: 100 }))
    onTestFinished(() => world.nodes.stop())
    await world.write({ first: 'first' })
    world.nodes.closeTable()
    return world
  }

  space(node = 1) {
    return this.nodes.map(node).space('notes')
  }

  /** Undefined deletes. Returns the version. */
  async write(values: Record<string, string | undefined>, node = 1) {
    const operations = Object.entries(values).map(([sortKey, value]) =>
      value === undefined
        ? { kind: 'delete', sortKey }
        : { kind: 'put', sortKey, value: utf8(value) },
    )
    const written = await this.space(node).write('p', operations, { requestId: randomUUID() })
    expect(written).toMatchObject({ ok: true })
    return written.value.version
  }

  /** What a node's engine has: null for a tombstone. */
  stored(node: number, sortKey: string): string | null | undefined {
    const bytes = this.nodes.engine(node).get(keyOf(sortKey))
    const value = bytes && decodeEntry(bytes).value
    return bytes && (value === undefined ? null : text(value))
  }

  async entries(node: number): Promise<string[]> {
    const { start: gte, end: lt } = partitionRange(PARTITION)
    const found = await this.nodes.engine(node).scan({ gte, lt, limit: 1e6 })
    return found.map(({ key, value }) => `${hex(key)} ${hex(value)}`)
  }

  /** Waits until all nodes have the entries of the first. */
  converged(): Promise<void> {
    return eventually(async () => {
      for (const node of [2, 3]) expect(await this.entries(node)).toEqual(await this.entries(1))
    })
  }

  /** The engine loses the key, or goes back to `earlier` bytes, without the map's knowledge. */
  async lose(node: number, key: Uint8Array, earlier?: Uint8Array): Promise<void> {
    const operation = earlier ? { kind: 'put', key, value: earlier } : { kind: 'delete', key }
    await this.nodes.engine(node).commit([operation])
  }

  /** Damages the node's file of values from 1 KiB on; by default the first of them. */
  async rot(node: number, position = 100): Promise<void> {
    const disk = this.nodes.disk(node)
    const [name] = await disk.list('/data/values')
    await rot(disk, `/data/values/${name}`, position)
  }

  /** Empties the caches. */
  async restart(): Promise<void> {
    await this.nodes.stop()
    await this.nodes.start()
  }
}
