import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { neededPackages, ROOT } from '../../../scripts/packages.ts'

const read = (path) => readFileSync(join(ROOT, path), 'utf8')

test('the SBOM lists every bundled or installed package', () => {
  const { components } = JSON.parse(read('dist/sbom/aether.cdx.json'))
  const listed = components.map(({ name, version }) => `${name} ${version}`)
  const bundled = globSync('dist/*/LICENSES', { cwd: ROOT }).flatMap(
    (path) => read(path).match(/^[@a-z]\S* \d+\.\d+\.\d+$/gm) ?? [],
  )
  const installed = [...neededPackages()].map(
    ([path, { version }]) => `${path.split('node_modules/').at(-1)} ${version}`,
  )
  const expected = [...bundled, ...installed]
  expect(bundled.length).toBeGreaterThan(80)
  expect(expected.filter((name) => !listed.includes(name))).toEqual([])
  expect(listed).toContainEqual(expect.stringMatching(/^ae-cvss-calculator /))
  expect(listed).not.toContainEqual(expect.stringMatching(/^vitest /))
})

test('the SBOM lists LevelDB and Snappy, and has a serial number', () => {
  const { components, serialNumber } = JSON.parse(read('dist/sbom/aether.cdx.json'))
  const purls = components.map(({ purl }) => purl)
  expect(purls).toContain('pkg:github/google/leveldb@v1.20')
  expect(purls).toContain('pkg:github/google/snappy@1.1.7')
  expect(serialNumber).toMatch(/^urn:uuid:[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/)
})
