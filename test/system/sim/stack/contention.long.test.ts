/** Writers on three whole nodes contend for the same entries, while responses are lost. */
import { expect, test } from 'vitest'
import { utf8 } from '../../../../src/base/bytes.ts'
import { INLINE_BLOB_BYTES_MAX } from '../../../../src/cluster/blob/manifest.ts'
import { rounds, seeds } from '../../../support/fixture/seed.ts'
import { Random } from '../random.ts'
import { World } from '../world.ts'
import { runVirtually, sleep } from './runtime.ts'
import { Site } from './site.ts'
import { problemOf } from './workload.ts'

const KEYS = Array.from({ length: 12 }, (_, at) => `key ${at}`)

async function onThreeNodes(seed: number, scenario: (site: Site) => Promise<void>) {
  const site = new Site(new World(new Random(seed)), 3)
  await runVirtually(site.world, site.network, async () => {
    for (const machine of site.machines) machine.start()
    await site.untilFullStrength()
    await scenario(site)
  })
}

/**
 * Creates or deletes the contended entry a few times. Each write also stores a receipt, whose
 * version shows whether and when it was last applied.
 */
async function contend({ map }, key: string, writer: string) {
  const space = map.space('contended')
  const writes = []
  for (let turn = 0; turn < 6; turn++) {
    const found = await space.get(key, 'entry')
    if (!found.ok) continue
    const requestId = `${key} ${writer} ${turn}`
    const receipt = { kind: 'put', sortKey: requestId, value: utf8('applied') }
    const change = found.value
      ? { kind: 'delete', sortKey: 'entry', condition: found.value.version }
      : { ...receipt, sortKey: 'entry', condition: 'absent' }
    // A second application would fail on its own receipt, and be reported as a conflict.
    const operations = [change, turn % 2 ? receipt : { ...receipt, condition: 'absent' }]
    writes.push({ key, requestId, result: await space.write(key, operations, { requestId }) })
  }
  return writes
}

test.each(seeds(rounds(2, 8)))('no write is applied twice or after it failed, seed %i', (seed) =>
  onThreeNodes(seed, async (site) => {
    const random = new Random(seed)
    const writes = []
    for (let round = 0; round < 4; round++) {
      const writing = site.machines.flatMap((machine) =>
        KEYS.map((key) => machine.call((node) => contend(node, key, `${machine.id} ${round}`))),
      )
      await sleep(random.pick([2, 5, 10, 20]))
      const victim = random.pick(site.machines)
      if (round % 2 === 0) victim.process.pause()
      else site.network.isolated.add(victim.address)
      await sleep(random.pick([2_200, 5_000]))
      if (round % 2 === 0) victim.process.resume()
      site.network.isolated.clear()
      writes.push(...(await Promise.all(writing)).flat())
      await site.untilFullStrength()
    }
    for (const { key, requestId, result } of writes) {
      if (result.error?.kind === 'outcome-unknown') continue
      const found = await site.machines[0].call(({ map }) =>
        map.space('contended').get(key, requestId),
      )
      expect(found.ok && found.value?.version, requestId).toEqual(result.value?.version)
    }
    expect(writes.some(({ result }) => result.error?.isConflict)).toBe(true)
  }),
)

test.each(['known', 'new'])('two nodes store the same %s blobs while the third is paused', (age) =>
  onThreeNodes(seeds(1)[0], async ({ machines: [paused, ...healthy] }) => {
    // The small blobs have no chunks, so their first write is the manifest.
    const contents = KEYS.map((key) => Buffer.from(key))
    contents.push(...KEYS.map((key) => Buffer.alloc(INLINE_BLOB_BYTES_MAX + 1, key)))
    const storeAll = (machine) =>
      machine.call(({ blobs }) => Promise.all(contents.map((bytes) => blobs.put(once(bytes)))))
    if (age === 'known') await storeAll(paused)
    paused.process.pause()
    const stored = (await Promise.all(healthy.map(storeAll))).flat()
    expect(stored.filter(({ ok }) => !ok)).toEqual([])
    paused.process.resume()
    await sleep(10_000)
    for (const { value } of stored) {
      expect(await paused.call((node) => problemOf(node, { kind: 'blob', ...value }))).toBe('none')
    }
  }),
)

async function* once(bytes: Uint8Array) {
  yield bytes
}
