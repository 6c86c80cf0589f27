/**
 * Builds CycloneDX 1.6 documents for the SBOMs of artifact versions and bundles. Performs no I/O.
 */
import { sha256Hex } from './hash.ts'

/**
 * A licence from a POM. `spdx` is an SPDX expression, and is absent if the POM's wording is
 * ambiguous.
 */
export type Licence = {
  readonly name?: string | undefined
  readonly url?: string | undefined
  readonly spdx?: string | undefined
}

type Checksums = { readonly sha1?: string | undefined; readonly sha256?: string | undefined }

type Library = Checksums & {
  readonly groupId: string
  readonly artifactId: string
  readonly version: string
  readonly purl: string
  readonly licences: readonly Licence[]
}

/**
 * Builds a document. `sections` holds the top-level fields after the metadata, such as
 * `components`.
 */
export function cycloneDxDocument<Metadata extends object, Sections extends object>(
  timeMs: number,
  metadata: Metadata,
  sections: Sections,
) {
  return {
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    serialNumber: cycloneDxSerialNumber([timeMs, metadata, sections]),
    version: 1,
    metadata: {
      timestamp: new Date(timeMs).toISOString(),
      tools: { components: [{ type: 'application', name: 'Aether' }] },
      ...metadata,
    },
    ...sections,
  }
}

/**
 * Derives a version 8 UUID from the content, so that different documents get different serial
 * numbers.
 */
export function cycloneDxSerialNumber(content: unknown): string {
  const digest = sha256Hex(JSON.stringify(content))
  return digest.replace(/(.{8})(.{4})(.{3})(.{3})(.{12}).*/, 'urn:uuid:$1-$2-8$3-8$4-$5')
}

export function cycloneDxLibrary(library: Library): object {
  const { groupId, artifactId, version, purl, licences } = library
  return {
    type: 'library',
    'bom-ref': purl,
    group: groupId,
    name: artifactId,
    version,
    hashes: cycloneDxHashes(library),
    licenses: licences.length === 0 ? undefined : licenceChoice(licences),
    purl,
  }
}

export function cycloneDxHashes({ sha1, sha256 }: Checksums): object[] | undefined {
  const all = [
    { alg: 'SHA-256', content: sha256 },
    { alg: 'SHA-1', content: sha1 },
  ]
  const present = all.filter(({ content }) => content)
  return present.length > 0 ? present : undefined
}

/**
 * Builds the `licenses` field, which is either a list of licences or one expression. Several
 * licences in a POM are alternatives.
 */
function licenceChoice(licences: readonly Licence[]): object[] {
  const ids = [...new Set(licences.map(({ spdx }) => spdx))]
  // An SPDX value with a space, such as `GPL-2.0-only WITH Classpath-exception-2.0`, is not an id.
  const hasExpression = ids.some((id) => id?.includes(' '))
  const areAllIdentified = !ids.includes(undefined)
  if (hasExpression && areAllIdentified) return [{ expression: ids.join(' OR ') }]
  return licences.map(({ name, url, spdx }) => {
    const isId = spdx !== undefined && !spdx.includes(' ')
    if (isId) return { license: { id: spdx, url } }
    return { license: { name: spdx ?? name ?? url ?? 'unknown', url } }
  })
}
