import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { compare, DIFFERENCES } from './differences.ts'
import { recordedSequences } from './recording.ts'
import { runOnAether } from './run.ts'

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

test('the migration page lists exactly the differences that the comparison accepts', () => {
  const [, section] = readFileSync(PAGE, 'utf8').split('## Where a group differs from Nexus')
  const [table] = section.match(/(^\|.*\n)+/m)
  const [_head, _rule, ...rows] = table.trim().split('\n')
  expect(rows.map((row) => row.split('|')[1].trim())).toEqual(Object.keys(DIFFERENCES))
})
