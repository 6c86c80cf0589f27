import { hash } from 'node:crypto'
import { describe, expect, test } from 'vitest'
import { BuildCaches } from '../../../src/maven/build-cache/build-caches.ts'
import { NamedFiles, parseEntryPath } from '../../../src/maven/build-cache/entry-path.ts'
import { readContent } from '../../../src/maven/store/content.ts'
import { TrashExpiry } from '../../../src/maven/write/trash/trash-expiry.ts'
import { large, openLifecycle } from '../lifecycle-fixture.ts'

const [KiB, MiB, GiB] = [2 ** 10, 2 ** 20, 2 ** 30]

const MODULE = 'v1.1/com.acme/app/0123456789abcdef'
const INFO = '<build><artifact><fileName>app.jar</fileName></artifact></build>'

const keyOf = (name) => hash('md5', String(name))
const outputOf = (name, bytes = 100 * KiB) => String(name).padEnd(bytes, '.')

/** The cache `c` of 1 MB beside a hosted repository, on a disk with much free space. */
async function open() {
  const opened = await openLifecycle()
  const { store, map, ...core } = opened
  const { repositories } = core
  const space = { freeBytes: 50 * GiB, totalBytes: 100 * GiB }
  const node = { isEvictor: true, shared: [] }
  const hosting = {
    freeSpace: async () => space,
    reclaim: {
      isAllowed: async () => node.isEvictor,
      freesDisk: async (digest) => !node.shared.includes(digest),
    },
  }
  const configure = (size) =>
    repositories.use(size ? [{ name: 'c', settings: { type: 'cache', size }, since: 1 }] : [])
  configure(MiB)
  const caches = new BuildCaches({
    map,
    blobs: store.blobs,
    metrics: { counter: () => () => {}, gauge() {} },
    hosting,
    store,
    repositories,
    uploadBytesMax: GiB,
  })
  const cache = () => repositories.caches.get('c')
  async function put(path, body, { isAnnounced = true } = {}) {
    const bytes = Buffer.from(body)
    const sizeBytes = isAnnounced ? bytes.length : undefined
    const open = async function* () {
      yield bytes
    }
    const stored = await caches.store(cache(), parseEntryPath(path), { sizeBytes, open })
    return stored.ok ? 'stored' : stored.error.kind
  }
  async function get(path) {
    const found = await caches.find(cache(), parseEntryPath(path))
    return found && Buffer.from((await readContent(store.blobs, found.source)).value).toString()
  }
  const fill = async (names) => {
    for (const name of names) expect(await put(keyOf(name), outputOf(name))).toBe('stored')
  }
  const present = async (names) => {
    const found = await Promise.all(names.map((name) => get(keyOf(name))))
    return names.filter((_, at) => found[at] !== undefined)
  }
  const poll = () => caches.eviction.poll(new AbortController().signal)
  return { ...opened, caches, hosting, space, node, configure, put, get, fill, present, poll }
}

const range = (from, to) => Array.from({ length: to - from + 1 }, (_, at) => from + at)

test('hits are shown once, also while they are being written', async () => {
  const { caches } = await open()
  for (let hits = 1; hits <= 30; hits++) {
    caches.counts.count('c', 'hit')
    const before = caches.figures('c')
    const flushed = caches.counts.flush()
    for (let turn = 1; turn < hits; turn++) await Promise.resolve()
    expect(await Promise.all([before, caches.figures('c')])).toMatchObject([{ hits }, { hits }])
    await flushed
  }
})

test('a hit of one cache is kept while the counts of another are being written', async () => {
  const { caches } = await open()
  for (const cache of ['other', 'c']) caches.counts.count(cache, 'hit')
  const flushed = caches.counts.flush()
  caches.counts.count('c', 'hit')
  await flushed
  expect(await caches.figures('c')).toMatchObject({ hits: 2 })
})

describe('entries', () => {
  test('a replaced entry is counted once, and its blob is released', async () => {
    const { put, get, caches, hasBlob } = await open()
    for (const body of [outputOf('a'), 'small', 'other', outputOf('b'), outputOf('b')]) {
      expect(await put(keyOf(1), body)).toBe('stored')
      expect(await get(keyOf(1))).toBe(body)
      expect(await caches.figures('c')).toMatchObject({ entries: 1, usedBytes: body.length })
    }
    await put(keyOf(1), '')
    expect([await hasBlob(outputOf('a')), await hasBlob(outputOf('b'))]).toEqual([false, false])
  })

  test('concurrent uploads are all counted', async () => {
    const { put, caches } = await open()
    await Promise.all(range(1, 60).map((at) => put(keyOf(at % 40), 'ten bytes.')))
    expect(await caches.figures('c')).toMatchObject({ entries: 40, usedBytes: 400 })
  })

  test.each([true, false])('a file above a quarter of the size is refused', async (isAnnounced) => {
    const { put, caches } = await open()
    expect(await put(keyOf(1), outputOf(1, 257 * KiB), { isAnnounced })).toBe('too-large')
    expect(await caches.figures('c')).toMatchObject({ entries: 0 })
  })

  test('a module is served only with all the files that its build has named', async () => {
    const { put, get } = await open()
    const [jar, info] = [`${MODULE}/app.jar`, `${MODULE}/buildinfo.xml`]
    expect(await put(info, INFO)).toBe('invalid')
    await put(jar, 'first')
    expect([await get(info), await get(jar)]).toEqual([undefined, undefined])
    await put(info, INFO)
    await put(jar, 'first')
    expect([await get(info), await get(jar)]).toEqual([INFO, 'first'])
    await put(jar, 'second')
    expect([await get(info), await get(jar)]).toEqual([undefined, undefined])
  })

  test('a module with the most files is still evicted in one write', async () => {
    const { put, configure, poll, caches } = await open()
    const outcomes = []
    for (const at of range(1, 62)) outcomes.push(await put(`${MODULE}/${at}.zip`, 'x'))
    expect(outcomes.slice(-2)).toEqual(['stored', 'invalid'])
    configure(1)
    await poll()
    expect(await caches.figures('c')).toMatchObject({ entries: 0, usedBytes: 0 })
  })

  test('the names in buildinfo.xml are found wherever its pieces end', () => {
    const bytes = Buffer.from(`${INFO}<fileName>größe.zip</fileName>`)
    const named = new NamedFiles()
    for (const byte of bytes) named.add(Uint8Array.of(byte))
    expect([...named.names]).toEqual(['app.jar', 'größe.zip'])
  })

  test('an entry whose blob is gone is a miss, and is removed whole', async () => {
    const { put, get, caches, store, ...core } = await open()
    await put(`${MODULE}/app.jar`, outputOf('jar'))
    await put(`${MODULE}/buildinfo.xml`, INFO)
    const cache = core.repositories.caches.get('c')
    const { file } = await caches.find(cache, parseEntryPath(`${MODULE}/app.jar`))
    await store.blobs.release(file.sha256, file.reference)
    expect(await get(`${MODULE}/app.jar`)).toBeUndefined()
    expect(await get(`${MODULE}/buildinfo.xml`)).toBeUndefined()
  })
})

describe('eviction', () => {
  test('the least recently used entries go, a module whole', async () => {
    const { put, get, fill, present, poll, pass, hasBlob, caches } = await open()
    await put(`${MODULE}/app.jar`, outputOf('jar'))
    await put(`${MODULE}/buildinfo.xml`, INFO)
    await fill(range(1, 9))
    pass(2)
    await get(keyOf(1))
    await poll()
    expect(await caches.figures('c')).toMatchObject({ entries: 10 })
    pass(2)
    await fill([10, 11])
    await poll()
    expect(await present(range(1, 11))).toEqual([1, ...range(4, 11)])
    expect(await get(`${MODULE}/buildinfo.xml`)).toBeUndefined()
    expect(await hasBlob(outputOf('jar'))).toBe(false)
    expect(await caches.figures('c')).toMatchObject({ entries: 9, usedBytes: 900 * KiB })
  })

  test('only one node evicts', async () => {
    const { fill, poll, node, caches } = await open()
    node.isEvictor = false
    await fill(range(1, 11))
    await poll()
    expect(await caches.figures('c')).toMatchObject({ entries: 11 })
  })

  test('a deployed file with the bytes of an evicted entry stays', async () => {
    const { put, deploy, configure, poll, hasBlob } = await open()
    await put(keyOf(1), large('1'))
    await deploy('g:a:1', { jar: large('1') })
    configure(1)
    await poll()
    expect(await hasBlob(large('1'))).toBe(true)
  })

  test('a removed cache loses its entries, and its name is free only then', async () => {
    const { fill, configure, poll, caches, hasBlob } = await open()
    await fill([1, 2])
    configure(undefined)
    expect((await caches.checkUnused('c')).error.detail).toContain('2 entries of the removed')
    await poll()
    expect((await caches.checkUnused('c')).ok).toBe(true)
    expect(await hasBlob(outputOf(1))).toBe(false)
    expect((await caches.counts.caches()).value).toEqual([])
  })
})

describe('when disk space is short', () => {
  async function openWithTrash() {
    const opened = await open()
    const { store, hosting, caches, ...core } = opened
    await opened.deploy('g:a:1', { jar: large('1') })
    await opened.deploy('g:a:2')
    await opened.cleanUp({ keepVersions: 1 })
    await opened.fill(range(1, 5))
    const expiry = new TrashExpiry({
      trash: core.trash,
      caches: caches.eviction,
      clock: store,
      hosting,
      audit: async () => {},
      log: { warn: () => {} },
    })
    const trashAfterPoll = async () => {
      await opened.poll()
      await expiry.poll(() => false)
      return (await opened.admin('trash', {})).items.length
    }
    return { ...opened, trashAfterPoll }
  }

  test('the cache takes nothing, and gives way before the trash does', async () => {
    const { space, trashAfterPoll, present, put } = await openWithTrash()
    space.freeBytes = 5 * GiB - 120 * KiB
    expect([await trashAfterPoll(), await trashAfterPoll()]).toEqual([1, 1])
    expect(await present(range(1, 5))).toEqual([3, 4, 5])
    expect(await put(keyOf(6), 'x')).toBe('no-space')
    space.freeBytes = 5 * GiB - 550 * KiB
    expect(await trashAfterPoll()).toBe(1)
    expect(await present(range(1, 5))).toEqual([])
    expect(await trashAfterPoll()).toBe(0)
  })

  test('entries stay whose removal would free nothing', async () => {
    const { space, node, trashAfterPoll, present } = await openWithTrash()
    node.shared.push(hash('sha256', outputOf(1)))
    space.freeBytes = 5 * GiB - 10 * KiB
    await trashAfterPoll()
    expect(await present(range(1, 5))).toEqual([1, 3, 4, 5])
  })
})
