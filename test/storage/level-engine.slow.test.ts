import { mkdir, mkdtemp, readdir, rm, truncate } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Level } from 'level'
import { afterEach, describe, expect, test } from 'vitest'
import { utf8 } from '../../src/base/bytes.ts'
import { AetherError } from '../../src/base/fault.ts'
import { localDisk } from '../../src/storage/disk.ts'
import { type Engine, isTruncated } from '../../src/storage/engine.ts'
import { FailStop } from '../../src/storage/fail-stop.ts'
import { SpaceGuard } from '../../src/storage/free-space.ts'
import { openLevelStore } from '../../src/storage/level.disk.ts'
import { openLevelEngine } from '../../src/storage/level-engine.ts'
import { sealValue } from '../../src/storage/sealed-value.ts'
import { engineConformance } from '../support/conformance/engine.ts'
import { DiskTwin, failure } from '../support/twin/disk.ts'
import { openEngineTwin } from '../support/twin/engine.ts'

describe('the level engine', () => {
  const directories: string[] = []
  const directoryOf = new Map<Engine, string>()
  afterEach(async () => {
    for (const path of directories.splice(0)) await rm(path, { recursive: true })
  })

  async function temporaryDirectory(): Promise<string> {
    const directory = await mkdtemp(join(tmpdir(), 'aether-level-'))
    directories.push(directory)
    await mkdir(join(directory, 'engine'))
    await mkdir(join(directory, 'values'))
    return join(directory, 'engine')
  }

  async function openAt(directory: string): Promise<Engine> {
    const engine = await openLevelEngine({
      disk: localDisk,
      directory,
      valueDirectory: join(directory, '..', 'values'),
      space: new SpaceGuard(localDisk, join(directory, '..')),
      failStop: new FailStop(),
      openStore: openLevelStore,
    })
    directoryOf.set(engine, directory)
    return engine
  }

  engineConformance({
    open: async () => openAt(await temporaryDirectory()),
    reopen: async (engine) => {
      await engine.close()
      return openAt(directoryOf.get(engine) as string)
    },
  })

  test('a damaged large value does not make a part of a range look like all of it', async () => {
    const directory = await temporaryDirectory()
    const values = join(directory, '..', 'values')
    const put = (key: string) =>
      ({ kind: 'put', key: utf8(key), value: new Uint8Array(20_000).fill(7) }) as const
    const before = await openAt(directory)
    await before.commit([put('a')])
    await before.close()
    const damaged = await readdir(values)
    const engine = await openAt(directory)
    await engine.commit(['b', 'c', 'd'].map(put))
    for (const name of damaged) await truncate(join(values, name))

    const range = { gte: utf8('a'), lt: utf8('z'), limit: 10, bytesMax: 30_000 }
    const found = await engine.scan({ ...range, includesDamaged: true })
    await engine.close()
    expect(found.map(({ value }) => value.length)).toEqual([0, 20_000, 20_000])
    expect(isTruncated(range, found)).toBe(true)
  })

  test('refuses a directory that is in use', async () => {
    const directory = await temporaryDirectory()
    const engine = await openAt(directory)
    await expect(openAt(directory)).rejects.toMatchObject({
      name: 'AetherError',
      code: 'data-directory-in-use',
    })
    await engine.close()
  })

  test('reads large values of versions that kept them in LevelDB, and keeps new ones outside', async () => {
    const directory = await temporaryDirectory()
    const raw = new Level<Uint8Array, Uint8Array>(directory, {
      keyEncoding: 'view',
      valueEncoding: 'view',
    })
    const [key, value] = [utf8('a'), new Uint8Array(20_000).fill(7)]
    await raw.put(key, sealValue(key, value))
    await raw.close()

    const engine = await openAt(directory)
    expect(Buffer.from(engine.get(key) ?? []).equals(value)).toBe(true)
    expect(await readdir(join(directory, '..', 'values'))).toEqual([])
    await engine.commit([{ kind: 'put', key, value }])
    expect(Buffer.from(engine.get(key) ?? []).equals(value)).toBe(true)
    expect(await readdir(join(directory, '..', 'values'))).toEqual(['1-0'])
    await engine.close()
  })

  test('refuses to return a value that is damaged, or of a newer format', async () => {
    const directory = await temporaryDirectory()
    let engine = await openAt(directory)
    await engine.commit([{ kind: 'put', key: utf8('a'), value: utf8('value') }])
    await engine.close()

    const raw = new Level<Uint8Array, Uint8Array>(directory, {
      keyEncoding: 'view',
      valueEncoding: 'view',
    })
    const sealed = (await raw.get(utf8('a'))) as Uint8Array
    await raw.put(utf8('moved'), sealed)
    await raw.put(utf8('short'), new Uint8Array(3))
    sealed[7] = (sealed[7] as number) ^ 1
    await raw.put(utf8('a'), sealed)
    await raw.close()

    engine = await openAt(directory)
    for (const key of ['a', 'moved', 'short']) {
      expect(() => engine.get(utf8(key))).toThrow(
        expect.objectContaining({ code: 'data-damaged' }) as Error,
      )
    }
    await expect(engine.scan({ gte: utf8('a'), lt: utf8('b'), limit: 1 })).rejects.toMatchObject({
      code: 'data-damaged',
    })
    await engine.close()
  })
})

describe('the engine twin', () => {
  const disks = new Map<Engine, DiskTwin>()

  async function openOn(disk: DiskTwin): Promise<Engine> {
    const { engine } = await openEngineTwin(disk)
    disks.set(engine, disk)
    return engine
  }

  engineConformance({
    open: () => openOn(new DiskTwin()),
    reopen: async (engine) => {
      await engine.close()
      return openOn((disks.get(engine) as DiskTwin).crash())
    },
  })

  const operation = { kind: 'put', key: utf8('a'), value: new Uint8Array(1_000) } as const

  test('a failed sync is final', async () => {
    let isBroken = false
    const disk = new DiskTwin({
      before: ({ kind, path }) => {
        if (isBroken && kind === 'datasync') throw failure('EIO', path)
      },
    })
    const { engine, failStop } = await openEngineTwin(disk)
    await engine.commit([operation])
    isBroken = true
    const commits = [engine.commit([operation]), engine.commit([operation])]
    for (const commit of commits)
      await expect(commit).rejects.toMatchObject({ code: 'disk-failed' })
    isBroken = false
    await expect(engine.commit([operation])).rejects.toMatchObject({ code: 'disk-failed' })
    expect(await failStop.failed).toBeInstanceOf(AetherError)
    expect(engine.get(operation.key)).toBeDefined()
    await engine.close()
  })

  test('what waits behind a failed sync is not written, even if the disk has recovered', async () => {
    const reached = Promise.withResolvers<void>()
    const gate = Promise.withResolvers<void>()
    let syncs = 0
    const disk = new DiskTwin({
      before: async ({ kind, path }) => {
        if (kind !== 'datasync' || !path.includes('log') || syncs++ > 0) return
        reached.resolve()
        await gate.promise
        throw failure('EIO', path)
      },
    })
    const { engine } = await openEngineTwin(disk)
    const failing = engine.commit([operation])
    await reached.promise
    const waiting = engine.commit([operation])
    gate.resolve()
    await expect(failing).rejects.toMatchObject({ code: 'disk-failed' })
    await expect(waiting).rejects.toMatchObject({ code: 'disk-failed' })
    expect(syncs).toBe(1)
    await engine.close()
  })

  test('refuses commits before the disk is full, and takes them again when there is room', async () => {
    const disk = new DiskTwin({ capacityBytes: 100_000 })
    const { engine, failStop } = await openEngineTwin(disk)
    let isFull = false
    for (let i = 0; i < 200 && !isFull; i++) {
      const outcome = await engine.commit([operation])
      isFull = !outcome.ok
      if (isFull) expect(outcome).toEqual({ ok: false, error: { kind: 'no-space' } })
    }
    expect(isFull).toBe(true)
    expect((await disk.freeSpace()).freeBytes).toBeGreaterThan(0)
    disk.capacityBytes = 200_000
    expect(await engine.commit([operation])).toEqual({ ok: true })
    expect(() => failStop.check()).not.toThrow()
    await engine.close()
  })

  test('a disk that it has filled takes deletions, and then values again', async () => {
    const disk = new DiskTwin({ capacityBytes: 2_000_000 })
    const { engine } = await openEngineTwin(disk, { valueFileBytes: 64_000 })
    const keys: Uint8Array[] = []
    for (let sizeBytes = 5_000; sizeBytes >= 1_024;) {
      const key = utf8(`${keys.length}`)
      const value = new Uint8Array(sizeBytes)
      if ((await engine.commit([{ kind: 'put', key, value }])).ok) keys.push(key)
      else sizeBytes /= 2
    }
    // Each deletion leaves a note of its own, and each file of values has some that stay.
    const note = { kind: 'put', value: new Uint8Array(100) } as const
    for (const key of keys.filter((_, i) => i % 4 > 0)) {
      const deletion = [
        { kind: 'delete', key },
        { ...note, key: utf8(`-${key}`) },
      ] as const
      expect(await engine.commit(deletion)).toEqual({ ok: true })
    }
    const large = { kind: 'put', key: utf8('large'), value: new Uint8Array(200_000) } as const
    await expect.poll(() => engine.commit([large])).toEqual({ ok: true })
    await engine.close()
  })
})
