import { readFileSync } from 'node:fs'
import { afterAll, expect, test } from 'vitest'
import { type Nexus, startNexus } from '../../support/fixture/nexus.ts'
import { rounds, seeds } from '../../support/fixture/seed.ts'
import { compare, DIFFERENCES } from './differences.ts'
import { recordedSequences } from './recording.ts'
import { runOnAether, runOnNexus } from './run.ts'
import { sequenceOf } from './steps.ts'

const PAGE = new URL('../../../docs/reference/details/migrate-from-nexus.md', import.meta.url)

test('a group responds as Nexus did, except for the listed differences', async () => {
  const compared = recordedSequences().map(async ({ seed, steps, seenOnNexus }) => {
    const differences = compare(steps, seenOnNexus, await runOnAether(steps))
    return differences.map((difference) => ({ seed, ...difference }))
  })
  const differences = (await Promise.all(compared)).flat()
  expect(differences.filter(({ row }) => row === undefined)).toEqual([])
  expect(new Set(differences.map(({ row }) => row))).toEqual(new Set(Object.keys(DIFFERENCES)))
})

let nexus: Promise<Nexus> | undefined
afterAll(async () => (await nexus)?.stop())

// Only new seeds need a running Nexus. Most of their time is spent in pauses between retries.
test.concurrent.each(seeds(rounds(0, 12)))(
  'a group responds as a running Nexus does with seed %i, except for the listed differences',
  // The time includes the download of Nexus.
  { timeout: 25 * 60_000 },
  async (seed) => {
    nexus ??= startNexus()
    const steps = await sequenceOf(seed)
    const seen = await Promise.all([
      runOnNexus(await nexus, `s${seed}-`, steps),
      runOnAether(steps),
    ])
    expect(compare(steps, ...seen).filter(({ row }) => row === undefined)).toEqual([])
  },
)

test('the migration page lists exactly the differences that the comparison accepts', () => {
  const [, section] = readFileSync(PAGE, 'utf8').split('## Where a group differs from Nexus')
  const [table] = section.match(/(^\|.*\n)+/m)
  const [_head, _rule, ...rows] = table.trim().split('\n')
  expect(rows.map((row) => row.split('|')[1].trim())).toEqual(Object.keys(DIFFERENCES))
})
