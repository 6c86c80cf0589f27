/** The contents of a version as a software bill of materials in CycloneDX 1.6. Pure. */
import type {
  Evidence,
  Licence,
  LicensedComponent,
  LicensedContents,
  Unidentified,
} from '../../../api-types/contents.ts'
import { describeDoubts } from '../../../api-types/contents-text.ts'
import { purlOf } from '../../../bundle-format/index.ts'
import { formatGav, type Gav } from '../../model/coordinates.ts'
import { parseGav } from './names.ts'

export type SbomOptions = {
  readonly timeMs: number
  /** Absent when nothing was checked. */
  readonly vulnerabilities?: readonly object[] | undefined
  /** Said of the whole document, by the names of their properties. */
  readonly notes: readonly (readonly [name: string, value: string])[]
}

/** The `bom-ref` of a component. */
export function referenceOf(gav: Gav): string {
  return purlOf({ ...gav, extension: 'jar' })
}

export function renderCycloneDx(contents: LicensedContents, options: SbomOptions) {
  const { components, unidentified } = contents
  const own = components.find(({ evidence }) => evidence === 'itself')
  const libraries = components.filter((it) => it !== own)
  const doubts = describeDoubts(contents)
  const notes = [...options.notes, ...doubts.map((doubt) => ['incomplete', doubt] as const)]
  return {
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    version: 1,
    metadata: {
      timestamp: new Date(options.timeMs).toISOString(),
      tools: { components: [{ type: 'application', name: 'Aether' }] },
      component: own && componentOf(own),
      properties: notes.map(([name, value]) => ({ name: `aether:${name}`, value })),
    },
    components: [...libraries.map(componentOf), ...unidentified.map(fileOf)],
    dependencies: own && dependenciesOf(own, libraries),
    // Classes that were copied under another name leave no trace, so no list is called complete.
    compositions: own && [
      { aggregate: doubts.length === 0 ? 'unknown' : 'incomplete', assemblies: [referenceOf(own)] },
    ],
    vulnerabilities: options.vulnerabilities,
  }
}

const TECHNIQUES: Readonly<Record<Evidence, string>> = {
  itself: 'manifest-analysis',
  'class-path': 'hash-comparison',
  checksum: 'hash-comparison',
  'pom.properties': 'manifest-analysis',
  'file-name': 'filename',
  sbom: 'attestation',
  dependency: 'manifest-analysis',
}

function componentOf(component: LicensedComponent): object {
  const { groupId, artifactId, version, evidence, chain, sha1, licenses } = component
  const purl = referenceOf(component)
  const confidence = evidence === 'file-name' ? 0.5 : 1
  const isPacked = evidence !== 'dependency' && chain.length > 0
  return {
    type: 'library',
    'bom-ref': purl,
    group: groupId,
    name: artifactId,
    version,
    hashes: hashesOf(sha1),
    licenses: licencesOf(licenses),
    purl,
    evidence: {
      identity: [
        {
          field: 'purl',
          methods: [{ technique: TECHNIQUES[evidence], confidence, value: evidence }],
        },
      ],
      occurrences: isPacked ? [{ location: chain.join('!/') }] : undefined,
    },
  }
}

function fileOf({ chain, sha1 }: Unidentified, at: number): object {
  return {
    type: 'file',
    'bom-ref': `unidentified-${at + 1}`,
    name: chain.join('!/'),
    description: 'Not identified, and so not checked.',
    hashes: hashesOf(sha1),
  }
}

function hashesOf(sha1: string | undefined) {
  return sha1 && [{ alg: 'SHA-1', content: sha1 }]
}

/** The schema takes a list of licences or one expression. Several in a POM are a choice. */
function licencesOf(licences: readonly Licence[]) {
  const ids = [...new Set(licences.map(({ spdx }) => spdx))]
  const hasException = ids.some((id) => id?.includes(' '))
  if (hasException && !ids.includes(undefined)) return [{ expression: ids.join(' OR ') }]
  const all = licences.map(({ name, spdx }) =>
    spdx === undefined || spdx.includes(' ') ? { name: spdx ?? name } : { id: spdx },
  )
  return all.length === 0 ? undefined : all.map((license) => ({ license }))
}

/** Each library hangs below the nearest one in its chain, as in Maven's resolved tree. */
function dependenciesOf(own: Gav, libraries: readonly LicensedComponent[]): object[] {
  const known = new Set(libraries.map(formatGav))
  const below = Map.groupBy(libraries, (library) => {
    const isAbove = (step: string) => known.has(step) && step !== formatGav(library)
    return (library.neededBy ?? library.chain).findLast(isAbove) ?? formatGav(own)
  })
  return Array.from(below, ([above, all]) => ({
    ref: referenceOf(parseGav(above)),
    dependsOn: all.map(referenceOf),
  }))
}
