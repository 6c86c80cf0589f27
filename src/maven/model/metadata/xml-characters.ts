import { type Metadata, withoutVersions } from './metadata.ts'

/**
 * Reports whether XML can represent the text. Of the characters that paths allow, XML forbids only
 * U+FFFE and U+FFFF.
 */
export function fitsXml(text: string | undefined): boolean {
  return text === undefined || !/[\uFFFE\uFFFF]/.test(text)
}

/**
 * Removes the entries that XML cannot represent. Returns undefined if the metadata's own
 * coordinates cannot be represented.
 */
export function withoutNonXmlEntries(metadata: Metadata): Metadata | undefined {
  const { groupId, artifactId, version, snapshotVersions, plugins } = metadata
  if (![groupId, artifactId, version].every(fitsXml)) return undefined
  return {
    ...withoutVersions(metadata, (each) => !fitsXml(each)),
    snapshotVersions: snapshotVersions.filter((each) => Object.values(each).every(fitsXml)),
    plugins: plugins.filter((each) => Object.values(each).every(fitsXml)),
  }
}
