import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Nexus, startNexus } from '../../../fixture/nexus.ts'

let nexus: Nexus

beforeAll(async () => {
  nexus = await startNexus()
}, 10 * 60_000)

afterAll(() => nexus.stop())

test('Nexus starts without repositories', async () => {
  expect(await nexus.api('GET', '/v1/repositories')).toEqual([])
})
