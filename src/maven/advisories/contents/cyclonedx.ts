/** Renders a version's contents as a CycloneDX 1.6 software bill of materials. */
import type {
  Evidence,
  LicensedComponent,
  LicensedContents,
  Unidentified,
} from '../../../api-types/contents.ts'
import { describeDoubts } from '../../../api-types/contents-text.ts'
import { cycloneDxDocument, cycloneDxHashes, cycloneDxLibrary } from '../../../base/cyclonedx.ts'
import { purlOf } from '../../../bundle-format/index.ts'
import { formatGav, type Gav, parseGav } from '../../model/coordinates.ts'

export type SbomOptions = {
  readonly timeMs: number
  /** Absent if the components were not checked against advisories. */
  readonly vulnerabilities?: readonly object[] | undefined
  /** Document-level properties. Each name gets the prefix `aether:`. */
  readonly notes: readonly (readonly [name: string, value: string])[]
}

/** Returns the `bom-ref` of a component. */
export function referenceOf(gav: Gav): string {
  return purlOf(gav)
}

export function renderCycloneDx(contents: LicensedContents, options: SbomOptions) {
  const { components, unidentified } = contents
  const own = components.find(({ evidence }) => evidence === 'itself')
  const libraries = components.filter((it) => it !== own)
  const doubts = describeDoubts(contents)
  const notes = [...options.notes, ...doubts.map((doubt) => ['incomplete', doubt] as const)]
  if (contents.worstGap !== undefined) notes.push(['worst-gap', contents.worstGap])
  const metadata = {
    component: own && componentOf(own, contents.file),
    properties: notes.map(([name, value]) => ({ name: `aether:${name}`, value })),
  }
  return cycloneDxDocument(options.timeMs, metadata, {
    components: [...libraries.map((it) => componentOf(it)), ...unidentified.map(fileOf)],
    dependencies: own && dependenciesOf(own, libraries),
    // Never claim `complete`: classes that were copied under another name cannot be detected.
    compositions: own && [
      { aggregate: doubts.length === 0 ? 'unknown' : 'incomplete', assemblies: [referenceOf(own)] },
    ],
    vulnerabilities: options.vulnerabilities,
  })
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

function componentOf(component: LicensedComponent, file?: LicensedContents['file']): object {
  const { evidence, chain, licenses: licences } = component
  const library = { ...component, ...file, licences }
  const confidence = evidence === 'file-name' ? 0.5 : 1
  const isBundled = evidence !== 'dependency' && chain.length > 0
  return {
    ...cycloneDxLibrary({ ...library, purl: purlOf(library) }),
    'bom-ref': referenceOf(component),
    evidence: {
      identity: [
        {
          field: 'purl',
          methods: [{ technique: TECHNIQUES[evidence], confidence, value: evidence }],
        },
      ],
      occurrences: isBundled ? [{ location: chain.join('!/') }] : undefined,
    },
  }
}

function fileOf({ chain, sha1 }: Unidentified, index: number): object {
  return {
    type: 'file',
    'bom-ref': `unidentified-${index + 1}`,
    name: chain.join('!/'),
    description: 'This file could not be identified, so it was not checked.',
    hashes: cycloneDxHashes({ sha1 }),
  }
}

/**
 * Builds the dependency graph. A library's parent is the nearest library in its chain, as in
 * Maven's resolved tree.
 */
function dependenciesOf(own: Gav, libraries: readonly LicensedComponent[]): object[] {
  const libraryNames = new Set(libraries.map(formatGav))
  const byParent = Map.groupBy(libraries, (library) => {
    const isAncestor = (step: string) => libraryNames.has(step) && step !== formatGav(library)
    return (library.neededBy ?? library.chain).findLast(isAncestor) ?? formatGav(own)
  })
  return Array.from(byParent, ([parent, all]) => ({
    ref: referenceOf(parseGav(parent)),
    dependsOn: all.map(referenceOf),
  }))
}
