import { expect, onTestFinished, test } from 'vitest'
import { LocalCheck } from '../../../src/cluster/verify/local-check.driver.ts'
import { blobOf, inPieces } from '../../support/conformance/blob-store.ts'
import { BlobWorld } from '../blob/blob-world.ts'

const PATIENT = { timeout: 20_000, interval: 10 }
const blob = blobOf(1, 70_000)

/** Three nodes, with a check on the third. */
async function open() {
  const world = await BlobWorld.open({ maintenance: true, waitMs: 2_000, arrivalMs: 1_000 })
  onTestFinished(() => world.close())
  const { maintenance, placement } = world.node('n3')
  const nodes = [...world.nodes.values()]
  await expect.poll(() => nodes.every((node) => node.maintenance.isIndexed), PATIENT).toBe(true)
  const check = new LocalCheck({ maintenance, placement, records: world.map.repair, report() {} })
  return {
    world,
    check,
    async run() {
      check.start(new AbortController().signal)
      await check.ended()
    },
    async putWithoutThird() {
      for (const name of ['n1', 'n2']) world.network.cut(name, 'n3')
      expect((await world.node('n1').store.put(inPieces(blob.bytes, 50_000))).ok).toBe(true)
    },
  }
}

test('a check waits for a chunk whose reference has just arrived', async () => {
  const { world, check, run, putWithoutThird } = await open()
  await putWithoutThird()
  world.network.heal('n2', 'n3')
  await run()
  expect(await world.heldBy('n3')).toEqual([blob.digest])
  expect(check.progress).toMatchObject({ state: 'done', missingChunks: 0, problems: [] })
})

test('a check reports such a chunk if it cannot be fetched', async () => {
  const { check, run, putWithoutThird } = await open()
  await putWithoutThird()
  await run()
  expect(check.progress).toMatchObject({ state: 'done', missingChunks: 1 })
})

test('a finished check does not report a chunk that is missing later', async () => {
  const { world, check, run, putWithoutThird } = await open()
  await run()
  await putWithoutThird()
  await expect.poll(() => world.node('n3').maintenance.repair.totals.missing, PATIENT).toBe(1)
  expect(check.progress).toMatchObject({ state: 'done', missingChunks: 0 })
})
