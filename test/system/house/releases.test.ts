/** Checks the table of releases, from which the upgrade tests start. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import manifest from '../../../package.json' with { type: 'json' }
import { ALL_TESTS, HEAVY_TIER } from '../../../scripts/testing/suites.ts'
import { PREVIOUS_RELEASE } from '../../../src/base/previous-release.ts'
import { FLOOR_LEVEL } from '../../../src/cluster/feature.ts'
import { RELEASES } from '../../support/fixture/released.ts'

const ROOT = join(import.meta.dirname, '../../..')

test('test/support/fixture/released.ts names every earlier release of the changelog', () => {
  const changelog = readFileSync(join(ROOT, 'CHANGELOG.md'), 'utf8')
  const dated = changelog.match(/(?<=^## )\S+(?= - \d)/gm) ?? []
  const earlier = dated.filter((version) => version !== manifest.version).reverse()
  expect(RELEASES.map(({ version }) => version)).toEqual(earlier)
})

test('the floor is the previous release', () => {
  expect(RELEASES.at(-1)).toMatchObject({ version: PREVIOUS_RELEASE, level: FLOOR_LEVEL })
})

test('the samples of releases include no program', () => {
  expect(globSync('test/**/aether-*.tgz', { cwd: ROOT })).toEqual([])
})

test('only heavy tests run an old program', () => {
  const files = globSync(ALL_TESTS, { cwd: ROOT, exclude: HEAVY_TIER })
  const runsOldProgram = (file) =>
    /(unpackReleased|built)Program\(/.test(readFileSync(join(ROOT, file), 'utf8'))
  expect(files).not.toEqual([])
  expect(files.filter(runsOldProgram)).toEqual([])
})
