import { expect, test } from 'vitest'
import { parseSbomComponents } from '../../../../src/maven/advisories/archive/archive-facts.ts'

const LIBRARY = { type: 'library', group: 'org.lib', name: 'core', version: '1.0' }
const cycloneDx = (...components) =>
  JSON.stringify({ metadata: { component: { name: 'shop' } }, components })
const xml = (fields) =>
  `<bom><components><component type="library">${fields}</component></components></bom>`
const spdx = (...packages) =>
  JSON.stringify({
    documentDescribes: ['own'],
    packages: [{ SPDXID: 'own', name: 'shop' }, ...packages],
  })

test.each([
  cycloneDx(LIBRARY),
  cycloneDx({ type: 'container', name: 'image', components: [LIBRARY] }),
  xml(
    '<supplier><name>Lib</name></supplier><group>org.lib</group><name>core</name><version>1.0</version>',
  ),
])('a component without a package URL is known by its coordinates in %s', (sbom) => {
  expect(parseSbomComponents(Buffer.from(sbom))).toEqual({
    listed: [{ groupId: 'org.lib', artifactId: 'core', version: '1.0' }],
  })
})

test.each([
  cycloneDx({ ...LIBRARY, group: undefined }),
  cycloneDx({ ...LIBRARY, group: 'Vendor' }),
  cycloneDx({ ...LIBRARY, version: undefined }),
  xml('<name>core</name>'),
  spdx({ SPDXID: 'core', name: 'core', versionInfo: '1.0' }),
  'SPDXVersion: SPDX-2.3\nPackageName: core\nSPDXID: core\n',
])('a component with neither is a gap in %s', (sbom) => {
  expect(parseSbomComponents(Buffer.from(sbom)).fault).toBe(
    'lists 1 component without usable coordinates',
  )
})

test.each([
  cycloneDx({ name: 'left-pad', purl: 'pkg:npm/left-pad@1.0.0' }),
  cycloneDx({ type: 'file', name: 'README' }, { ...LIBRARY, scope: 'excluded' }),
  spdx(),
])('what is no Maven library at run time leaves no gap in %s', (sbom) => {
  expect(parseSbomComponents(Buffer.from(sbom))).toEqual({ listed: [] })
})

test('a truncated XML SBOM is damaged even if one of its lines starts with a brace', () => {
  const sbom = '<bom><components><component><description>\n{ "example": 1 }\n'
  expect(parseSbomComponents(Buffer.from(sbom)).fault).toBe('is damaged or is not an SBOM')
})

test.each([`\n  ${spdx()}`, '# A comment\nSPDXVersion: SPDX-2.3\n'])(
  'an SBOM may start after the first line in %j',
  (sbom) => {
    expect(parseSbomComponents(Buffer.from(sbom))).toEqual({ listed: [] })
  },
)

test('an SBOM with a million blank lines is parsed without a timeout', () => {
  const sbom = `<bom>${'\n'.repeat(1_000_000)}</bom>`
  expect(parseSbomComponents(Buffer.from(sbom))).toEqual({ listed: [] })
})
