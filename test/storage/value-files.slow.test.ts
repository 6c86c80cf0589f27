import { describe, expect, test } from 'vitest'
import { utf8 } from '../../src/base/bytes.ts'
import type { Engine, EngineOperation } from '../../src/storage/engine.ts'
import { openValueFiles } from '../../src/storage/value-files.ts'
import { SEED } from '../support/fixture/seed.ts'
import { DiskTwin, failure } from '../support/twin/disk.ts'
import { openEngineTwin } from '../support/twin/engine.ts'
import { seededRandom } from '../support/twin/random.ts'

const FILE_BYTES = 10_000

/** A value that is kept in a file; no two are equal. */
function large(text: string): Uint8Array {
  return utf8(`${text} `.repeat(2_000)).subarray(0, 2_000)
}

function put(key: string, value: Uint8Array): EngineOperation {
  return { kind: 'put', key: utf8(key), value }
}

async function open(disk = new DiskTwin()) {
  return openEngineTwin(disk, { valueFileBytes: FILE_BYTES })
}

/** Lets a collection that a commit has begun come to its end. */
async function settle(disk: DiskTwin): Promise<readonly string[]> {
  let before: readonly string[] = []
  for (let quiet = 0; quiet < 3;) {
    await new Promise((resolve) => setImmediate(resolve))
    const now = await disk.list('/values')
    quiet = now.join() === before.join() ? quiet + 1 : 0
    before = now
  }
  return before
}

describe('the files of large values', () => {
  async function files(disk = new DiskTwin()) {
    await disk.makeDirectory('/values')
    return { disk, files: await openValueFiles({ disk, directory: '/values', fileBytes: 100 }) }
  }

  test('give back what was appended, at once and in the background', async () => {
    const { files: values } = await files()
    const pointers = await values.append([utf8('one'), utf8('two')])
    const [third] = await values.append([utf8('three')])
    const read = pointers.map((pointer) => Buffer.from(values.read(pointer)).toString())
    expect(read).toEqual(['one', 'two'])
    expect(Buffer.from(await values.load(third as never)).toString()).toBe('three')
  })

  test('refuse a directory that holds what they have not written', async () => {
    const { disk, files: values } = await files()
    await values.close()
    await (await disk.open('/values/notes.txt', 'create')).close()
    await expect(files(disk)).rejects.toMatchObject({ code: 'data-directory-foreign' })
  })

  test('are followed by the next one when they are long enough, and after a restart', async () => {
    const { disk, files: values } = await files()
    for (let i = 0; i < 5; i++) await values.append([new Uint8Array(60)])
    expect(await disk.list('/values')).toEqual(['1-0', '2-0', '3-0'])
    await values.close()
    const { files: again } = await files(disk)
    const [pointer] = await again.append([utf8('later')])
    expect(pointer).toMatchObject({ file: 4, position: 0 })
  })

  test('reveal a value that has rotted, and a file that is gone', async () => {
    const { disk, files: values } = await files()
    const [pointer] = await values.append([utf8('value')])
    const damaged = expect.objectContaining({ code: 'data-damaged' }) as Error
    expect(() => values.read({ ...(pointer as never as object), checksum: 1 } as never)).toThrow(
      damaged,
    )
    await expect(values.load({ ...(pointer as object), sizeBytes: 9 } as never)).rejects.toThrow(
      damaged,
    )
    await disk.unlink('/values/1-0')
    const { files: again } = await files(disk)
    expect(() => again.read(pointer as never)).toThrow(damaged)
  })

  test('write after a write that found no space as if it had not been', async () => {
    let isFull = false
    const disk = new DiskTwin({
      before: ({ kind, path }) => {
        if (isFull && kind === 'write') throw failure('ENOSPC', path)
      },
    })
    const { files: values } = await files(disk)
    const [first] = await values.append([utf8('first')])
    isFull = true
    await expect(values.append([utf8('none')])).rejects.toMatchObject({ code: 'ENOSPC' })
    isFull = false
    const [second] = await values.append([utf8('second')])
    expect(Buffer.from(values.read(first as never)).toString()).toBe('first')
    expect(Buffer.from(values.read(second as never)).toString()).toBe('second')
  })
})

describe('the collection of garbage', () => {
  async function expectState(engine: Engine, state: ReadonlyMap<string, string>): Promise<void> {
    const entries = await engine.scan({ gte: utf8(''), lt: utf8('\u{10ffff}'), limit: 10_000 })
    const found = entries.map(({ key, value }) => [
      Buffer.from(key).toString(),
      Buffer.from(value).toString().split(' ', 1)[0],
    ])
    expect(found).toEqual([...state].sort(([a], [b]) => (a < b ? -1 : 1)))
  }

  test('gives back the space of values that were replaced or deleted', async () => {
    const { engine, disk } = await open()
    for (let i = 0; i < 200; i++) await engine.commit([put(`k${i % 7}`, large(`${i}`))])
    await engine.commit([{ kind: 'delete', key: utf8('k3') }])
    const left = await settle(disk)
    expect(left.length).toBeLessThan(12)
    const state = new Map<string, string>()
    for (let i = 193; i < 200; i++) if (i % 7 !== 3) state.set(`k${i % 7}`, `${i}`)
    await expectState(engine, state)
  })

  test('keeps files that live', async () => {
    const { engine, disk } = await open()
    for (let i = 0; i < 60; i++) await engine.commit([put(`k${i}`, large(`${i}`))])
    expect((await settle(disk)).length).toBeGreaterThanOrEqual(12)
    await expectState(engine, new Map(Array.from({ length: 60 }, (_, i) => [`k${i}`, `${i}`])))
  })

  /** Each group of five keys fills a file. */
  async function fill(engine: Engine, groups: readonly string[]): Promise<Map<string, string>> {
    const state = new Map<string, string>()
    for (const [index, keys] of groups.entries()) {
      for (const key of keys) state.set(key, `${key}${index}`)
      await engine.commit([...keys].map((key) => put(key, large(`${key}${index}`))))
    }
    return state
  }

  /** An engine whose disk has room for `roomBytes` beside the reserve of an eighth. */
  async function nearlyFull(groups: readonly string[], roomBytes: number) {
    const { engine: before, disk } = await open()
    const state = await fill(before, groups)
    await before.close()
    const { freeBytes, totalBytes } = await disk.freeSpace()
    disk.capacityBytes = Math.ceil(((totalBytes - freeBytes + roomBytes) * 8) / 7)
    const { engine } = await open(disk)
    return { engine, disk, state }
  }

  const noSpace = { ok: false, error: { kind: 'no-space' } }

  test('removes what is all garbage when a write finds the disk full', async () => {
    const { engine, disk, state } = await nearlyFull(['abcde', 'abcxy', 'abcde'], 0)
    expect(await engine.commit([put('new', large('new'))])).toEqual(noSpace)
    expect(await settle(disk)).not.toContain('1-0')
    expect(await engine.commit([put('new', large('new'))])).toEqual({ ok: true })
    await expectState(engine, state.set('new', 'new'))
  })

  test('empties one file after the other when there is no room to do it at once', async () => {
    const { engine, disk, state } = await nearlyFull(['acfgh', 'bdfgh', 'fghij'], 5_500)
    expect(await engine.commit([put('new', new Uint8Array(6_000))])).toEqual(noSpace)
    expect(await settle(disk)).toEqual(['3-0', '4-0'])
    await expectState(engine, state)
  })

  test('removes what it has emptied when the disk fills up meanwhile, and soon tries again', async () => {
    let writesLeft = Number.POSITIVE_INFINITY
    const disk = new DiskTwin({
      before: ({ kind, path }) => {
        const isRefused = kind === 'write' && path.startsWith('/values') && writesLeft-- <= 0
        if (isRefused) throw failure('ENOSPC', path)
      },
    })
    const { engine } = await open(disk)
    // Of two values that live one can be moved, after the last group.
    writesLeft = 5
    const state = await fill(engine, ['abcdx', 'abcdy', 'abcde', 'fghij'])
    expect(await settle(disk)).toEqual(['2-0', '3-0', '4-0', '5-0'])
    writesLeft = Number.POSITIVE_INFINITY
    for (let i = 0; i < 3; i++) await engine.commit([put('small', utf8('small'))])
    expect(await settle(disk)).toEqual(['3-0', '4-0', '5-0'])
    await expectState(engine, state.set('small', 'small'))
  })

  test('keeps the file of a value that lives and is damaged, and stops nobody', async () => {
    const { engine, disk } = await open()
    await engine.commit(['a', 'b', 'damaged', 'c', 'd'].map((key) => put(key, large(key))))
    const file = await disk.open('/values/1-0', 'read')
    await file.write(utf8('?'), 5_000)
    for (let i = 0; i < 100; i++) {
      expect(await engine.commit([put(`${'abcd'[i % 4]}`, large(`${i}`))])).toEqual({ ok: true })
    }
    expect(await settle(disk)).toContain('1-0')
    expect(() => engine.get(utf8('damaged'))).toThrow('file 1 is damaged at byte 4000')
    expect(engine.get(utf8('d'))).toEqual(large('99'))
  })

  test('loses nothing to writes, scans and crashes that come in between', async () => {
    const seed = SEED
    for (let round = 0; round < 60; round++) {
      const random = seededRandom(seed + round)
      const state = new Map<string, string>()
      const disk = new DiskTwin({ seed: seed + round })
      disk.haltAfter(100 + Math.floor(random() * 500))
      const life = async (): Promise<void> => {
        const { engine } = await open(disk)
        let writing: Promise<unknown> = Promise.resolve()
        for (let i = 0; ; i++) {
          const writes = Array.from({ length: 1 + Math.floor(random() * 4) }, (_, at) => {
            const key = `k${Math.floor(random() * 20)}`
            const value = `${i}.${at}`
            return { key, value }
          })
          const scan =
            random() < 0.3 ? engine.scan({ gte: utf8('k'), lt: utf8('l'), limit: 99 }) : []
          const before = writing
          writing = Promise.all(
            writes.map(async ({ key, value }) => {
              const done = await engine.commit([put(key, large(value))])
              if (done.ok) state.set(key, value)
            }),
          )
          await before
          await scan
        }
      }
      await Promise.race([life(), disk.halted])
      const { engine } = await open(random() < 0.5 ? disk.crash() : disk.kill())
      for (const [key, value] of state) {
        const found =
          Buffer.from(engine.get(utf8(key)) ?? [])
            .toString()
            .split(' ', 1)[0] ?? ''
        // What was being written when the machine stopped may be there.
        const isNewer = Number(found.split('.')[0]) >= Number(value.split('.')[0])
        expect(isNewer, `replay with seed ${seed + round}: ${key} is ${found}, was ${value}`).toBe(
          true,
        )
      }
    }
  })
})

test('the files of replaced values stay until a snapshot that has them is released', async () => {
  const { engine, disk } = await open()
  await engine.commit([put('a', large('first'))])
  const snapshot = engine.snapshot({ gte: utf8('a'), lt: utf8('b') })
  for (let round = 0; round < 100; round++) await engine.commit([put('a', large(`${round}`))])
  expect(await settle(disk)).toContain('1-0')
  const [found] = (await snapshot.scan({ gte: utf8('a'), lt: utf8('b'), limit: 1 })) ?? []
  expect(found?.value).toEqual(large('first'))
  snapshot.release()
  expect(await settle(disk)).not.toContain('1-0')
  await engine.close()
})
