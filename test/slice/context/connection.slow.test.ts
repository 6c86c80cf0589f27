import { once } from 'node:events'
import * as fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { requestUpgrade } from '../../../src/slice/calls/upgrade.http.ts'
import { Channel, encode } from '../../../src/slice/context/channel.tcp.ts'
import { CONTEXT_MOUNT, CONTEXT_PROTOCOL } from '../../../src/slice/context/index.ts'
import { REQUESTS } from '../../../src/slice/context/requests.ts'
import { blobOf, inPieces } from '../../support/conformance/blob-store.ts'
import { rounds } from '../../support/fixture/seed.ts'
import { ContextNode, newWrite, putValue } from './fixture.ts'

const MIB = 1_024 ** 2

let node: ContextNode
beforeEach(async () => {
  node = await ContextNode.open()
})
afterEach(() => node.close())

describe('when the node restarts', () => {
  test('every write takes effect once, and none fails', async () => {
    const space = node.client().map.space('log')
    let isRestarting = true
    const writers = Array.from({ length: 8 }, async () => {
      const written = []
      do written.push(await putValue(space, 'k', 'v'))
      while (isRestarting)
      return written
    })
    for (const _ of [1, 2]) {
      await space.version('p')
      await node.restart()
    }
    isRestarting = false
    const written = (await Promise.all(writers)).flat()
    expect(written.filter(({ ok }) => !ok)).toEqual([])
    // A write that was made twice would be the predecessor of another, and nobody's answer.
    const versions = new Set(written.map(({ value }) => JSON.stringify(value.version)))
    const unknown = written.filter(({ value }) => !versions.has(JSON.stringify(value.previous)))
    expect(unknown).toHaveLength(1)
  })

  test('a watch goes on without a gap', async () => {
    const { control } = node.client()
    const put = (value) =>
      node.inside.control.write([{ kind: 'put', key: 'service/flags/k', value }], newWrite())
    const watch = control.watch('k', 0)[Symbol.asyncIterator]()
    await put('1')
    expect((await watch.next()).value.value).toBe('1')
    const later = Promise.all([watch.next(), watch.next()])
    await node.stop()
    await put('2')
    await node.start()
    await put('3')
    expect((await later).map(({ value }) => value.value)).toEqual(['2', '3'])
  })

  test('a reader goes on where it was', async () => {
    const { blobs } = node.client()
    const { bytes, digest } = blobOf(1, 4 * MIB)
    await blobs.put(inPieces(bytes, MIB))
    const reader = (await blobs.get(digest, { start: 7, end: 4 * MIB - 7 })).value
    const pieces = []
    for (let piece = await reader.next(); piece.value; piece = await reader.next()) {
      if (pieces.push(Buffer.from(piece.value)) === 1) await node.restart()
    }
    reader.close()
    expect(Buffer.concat(pieces).equals(bytes.subarray(7, -7))).toBe(true)
  })

  test('an upload in progress is finished first', async () => {
    const { bytes, digest } = blobOf(1, 2 * MIB)
    let restarted: Promise<void>
    async function* source() {
      yield bytes.subarray(0, MIB)
      restarted = node.restart()
      yield bytes.subarray(MIB)
    }
    const { blobs } = node.client()
    expect(await blobs.put(source())).toMatchObject({ ok: true })
    await restarted
    expect(await blobs.stat(digest)).toMatchObject({ ok: true })
  })
})

describe('when the connection is lost', () => {
  test('a read is sent again, and a write is of unknown outcome until it is repeated', async () => {
    const space = node.client().map.space('values')
    await putValue(space, 'a', '1')
    node.freeze()
    const options = newWrite()
    const [read, written] = [space.get('p', 'a'), putValue(space, 'b', '2', options)]
    node.cut()
    expect(await written).toMatchObject({ error: { kind: 'outcome-unknown' } })
    expect(await read).toMatchObject({ value: { value: Uint8Array.of(0x31) } })
    expect(await putValue(space, 'b', '2', options)).toMatchObject({ ok: true })
  })

  test('a small blob is put again, with the same reference', async () => {
    const { blobs } = node.client()
    const { bytes, digest } = blobOf(1, 1_000)
    const store = node.inside.blobs
    const put = store.put.bind(store)
    store.put = async (...given) => {
      const stored = await put(...given)
      store.put = put
      node.cut()
      return stored
    }
    const { reference } = (await blobs.put(inPieces(bytes, 500))).value
    expect(await store.references(digest)).toEqual({ ok: true, value: [reference] })
  })

  test('a large upload is unavailable, and its source is stopped', async () => {
    let isStopped = false
    async function* source() {
      try {
        yield new Uint8Array(MIB)
        node.cut()
        for (;;) yield new Uint8Array(MIB)
      } finally {
        isStopped = true
      }
    }
    expect(await node.client().blobs.put(source())).toMatchObject({
      error: { kind: 'unavailable' },
    })
    await expect.poll(() => isStopped).toBe(true)
  })

  test('calls give up after a while, and a write that was never sent has not happened', async () => {
    await node.stop()
    const space = node.client('flags', { waitMs: 20 }).map.space('values')
    const unavailable = { error: { kind: 'unavailable', reason: 'the node is not responding' } }
    expect(await space.get('p', 'k')).toMatchObject(unavailable)
    expect(await putValue(space, 'k', 'v')).toMatchObject(unavailable)
    await node.start()
    expect((await node.client().map.space('values').get('p', 'k')).value).toBeUndefined()
  })
})

test('the memory of a piece is given back when the next one is asked for', async () => {
  const { blobs } = node.client()
  const { bytes, digest } = blobOf(1, 2 * MIB)
  await blobs.put(inPieces(bytes, MIB))
  const reader = (await blobs.get(digest)).value
  const first = (await reader.next()).value
  expect(bytes.subarray(0, MIB).equals(first)).toBe(true)
  const second = (await reader.next()).value
  expect([first.length, second.length]).toEqual([0, MIB])
  reader.close()
  expect(second.length).toBe(0)
})

describe('back-pressure', () => {
  test('calls beyond the window wait for their turn, and those beyond the queue are refused', async () => {
    const space = node.client().map.space('values')
    await space.version('p')
    // Each may bring 4 MiB, so the window has room for 15.
    const pages = await Promise.all(Array.from({ length: 100 }, () => space.scan('p', '')))
    expect(pages.every(({ ok }) => ok)).toBe(true)
    expect(node.warnings).toEqual([])

    node.freeze()
    const value = new Uint8Array(256 * 1_024)
    const write = () => space.write('p', [{ kind: 'put', sortKey: 'k', value }], newWrite())
    const writes = Array.from({ length: 520 }, write)
    expect(await writes.at(-1)).toMatchObject({
      error: { kind: 'unavailable', reason: expect.stringContaining('too many pending requests') },
    })
  })

  test('the source of an upload is not read while the node does not take it', async () => {
    const { blobs, map } = node.client()
    await map.space('values').version('p')
    const resume = node.freeze()
    let taken = 0
    async function* source() {
      for (; taken < 16; taken++) yield new Uint8Array(MIB / 4)
    }
    const stored = blobs.put(source())
    await node.client('other').map.space('values').version('p')
    expect(taken).toBeLessThanOrEqual(4)
    resume()
    expect(await stored).toMatchObject({ value: { sizeBytes: 4 * MIB } })
  })
})

describe('a client with mistakes', () => {
  async function connect() {
    const headers = { Authorization: 'Bearer service.faulty' }
    const target = { url: node.url, method: 'GET', path: CONTEXT_MOUNT, headers }
    const { socket, head: first } = await requestUpgrade(target, CONTEXT_PROTOCOL)
    const channel = new Channel(socket, first, { serve: async () => {}, closed() {} })
    return { socket, channel }
  }

  test('loses its connection when it ignores the window', async () => {
    const { channel } = await connect()
    const json = { space: 'a', isEventual: false, partitionKey: 'p', prefix: '', options: {} }
    const scans = Array.from({ length: 100 }, () => channel.call('map.scan', encode({ json })))
    expect(await scans.at(-1)).toBeUndefined()
    expect(node.warnings).toMatchObject([{ service: 'faulty' }])
  })

  test('gets an error for each wrong request, and can go on', async () => {
    const { channel } = await connect()
    const names = ['constructor', ...Object.keys(REQUESTS).filter((it) => it !== 'control.changes')]
    const field = fc.oneof(fc.jsonValue({ maxDepth: 1 }), fc.nat(3), fc.constant('a'.repeat(64)))
    const fields = 'space isEventual partitionKey sortKey digest reader start key prefix call'
    const json = fc.record(Object.fromEntries(fields.split(' ').map((name) => [name, field])))
    await fc.assert(
      fc.property(fc.constantFrom(...names), json, async (name, json) => {
        expect(await channel.call(name, encode({ json })).catch((cause) => cause)).toBeDefined()
      }),
      { numRuns: rounds(200, 1_500) },
    )
    const revision = await channel.call('control.revision', encode({ json: {} }))
    expect(revision.json).toEqual({ ok: true, value: 0 })
  })

  test('loses only its own connection when it sends no frames', async () => {
    const space = node.client().map.space('values')
    await fc.assert(
      fc.property(fc.uint8Array({ minLength: 1, maxLength: 60 }), async (bytes) => {
        const { socket } = await connect()
        socket.end(Buffer.concat([Buffer.of(0, 0, 0, bytes.length), bytes]))
        await once(socket, 'close')
      }),
      { numRuns: rounds(15, 100) },
    )
    expect(await putValue(space, 'k', 'v')).toMatchObject({ ok: true })
  })
})
