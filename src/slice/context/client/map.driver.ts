import { assert } from '../../../base/assert.ts'
import {
  type DistributedMap,
  KEY_BYTES_MAX,
  type MapOperation,
  type MapSpace,
  type ScanOptions,
  type SpaceOptions,
  type WriteOptions,
} from '../../../base/port.ts'
import { ok } from '../../../base/result.ts'
import { valueReader } from '../protocol.ts'
import type { NodeConnection } from './connection.tcp.ts'

/** A service's spaces in the map, accessed through its node. */
export class RemoteMap implements DistributedMap {
  readonly #connection: NodeConnection
  readonly #spaces = new Map<string, RemoteSpace>()

  constructor(connection: NodeConnection) {
    this.#connection = connection
  }

  space(name: string, { consistency = 'strong' }: SpaceOptions = {}): MapSpace {
    assert(/^[a-z0-9-]+$/.test(name), `invalid space name: ${name}`)
    const isEventual = consistency === 'eventual'
    const space = this.#spaces.get(name) ?? new RemoteSpace(this.#connection, name, isEventual)
    assert(
      space.isEventual === isEventual,
      `cannot open the map namespace ${name} with ${consistency} consistency: the namespace is already open with a different consistency`,
    )
    this.#spaces.set(name, space)
    return space
  }
}

class RemoteSpace implements MapSpace {
  readonly isEventual: boolean
  readonly #connection: NodeConnection
  readonly #name: string

  constructor(connection: NodeConnection, name: string, isEventual: boolean) {
    this.#connection = connection
    this.#name = name
    this.isEventual = isEventual
  }

  async get(partitionKey: string, sortKey: string): ReturnType<MapSpace['get']> {
    const request = { ...this.#partition(partitionKey), sortKey }
    const { json, bytes } = await this.#connection.call('map.get', request)
    if (!json.ok) return json
    if (json.value === undefined) return ok(undefined)
    return ok({ value: valueReader(bytes)(json.value.sizeBytes), version: json.value.version })
  }

  /** Validates the keys and returns undefined, because this process holds no replica. */
  peek(...keys: readonly string[]): undefined {
    for (const key of keys) {
      assert(Buffer.byteLength(key) <= KEY_BYTES_MAX, `the key exceeds ${KEY_BYTES_MAX} bytes`)
    }
  }

  async scan(
    partitionKey: string,
    prefix: string,
    options: ScanOptions = {},
  ): ReturnType<MapSpace['scan']> {
    const request = { ...this.#partition(partitionKey), prefix, options }
    const { json, bytes } = await this.#connection.call('map.scan', request)
    if (!json.ok) return json
    const nextValue = valueReader(bytes)
    const entries = json.value.entries.map(({ sortKey, version, sizeBytes }) => {
      return { sortKey, version, value: nextValue(sizeBytes) }
    })
    return ok({ entries, next: json.value.next, version: json.value.version })
  }

  async version(partitionKey: string): ReturnType<MapSpace['version']> {
    const request = this.#partition(partitionKey)
    return (await this.#connection.call('map.version', request)).json
  }

  async write(
    partitionKey: string,
    operations: readonly MapOperation[],
    { requestId }: WriteOptions,
  ): ReturnType<MapSpace['write']> {
    const bytes: Uint8Array[] = []
    const wireOperations = operations.map((operation) => {
      if (operation.kind !== 'put') return operation
      const { value, ...put } = operation
      assert(value instanceof Uint8Array, 'the value must be a Uint8Array')
      bytes.push(value)
      return { ...put, sizeBytes: value.length }
    })
    const request = { ...this.#partition(partitionKey), operations: wireOperations, requestId }
    const { json } = await this.#connection.call('map.write', request, { bytes })
    return json
  }

  #partition(partitionKey: string) {
    return { space: this.#name, isEventual: this.isEventual, partitionKey }
  }
}
