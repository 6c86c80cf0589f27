/** Checks the table of releases, from which the upgrade tests start. */
import { readFileSync, realpathSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import manifest from '../../../package.json' with { type: 'json' }
import {
  PREVIOUS_RELEASE,
  RELEASES,
  unpackReleasedProgram,
} from '../../support/fixture/released.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

test('test/support/fixture/released.ts names every earlier release of the changelog', () => {
  const changelog = readFileSync(join(import.meta.dirname, '../../../CHANGELOG.md'), 'utf8')
  const dated = changelog.match(/(?<=^## )\S+(?= - \d)/gm) ?? []
  const earlier = dated.filter((version) => version !== manifest.version).reverse()
  expect(RELEASES.map(({ version }) => version)).toEqual(earlier)
})

test('the previous release runs with its own storage and serialization packages', () => {
  const root = realpathSync(unpackReleasedProgram(PREVIOUS_RELEASE, temporaryDirectory()))
  const read = (path) => JSON.parse(readFileSync(join(root, path), 'utf8'))
  const { components } = read('dist/sbom/aether.cdx.json')
  const importers = {
    level: 'dist/cli/main.js',
    msgpackr: 'dist/cli/main.js',
    'classic-level': 'node_modules/level/index.js',
  }
  for (const [name, importer] of Object.entries(importers)) {
    const folder = `node_modules/${name}/`
    const { resolve } = createRequire(realpathSync(join(root, importer)))
    expect(resolve(name)).toContain(join(root, folder))
    const released = components.find((component) => component.name === name)
    expect(read(`${folder}package.json`).version).toBe(released.version)
  }
})
