import { type Metadata, withoutVersions } from './metadata.ts'

/** False for the two characters that a path can have and XML cannot. */
export function fitsXml(text: string | undefined): boolean {
  return text === undefined || !/[\uFFFE\uFFFF]/.test(text)
}

/** The metadata without what XML cannot name; undefined if that is its own subject. */
export function fittingXml(metadata: Metadata): Metadata | undefined {
  const { groupId, artifactId, version, snapshotVersions, plugins } = metadata
  if (![groupId, artifactId, version].every(fitsXml)) return undefined
  return {
    ...withoutVersions(metadata, (each) => !fitsXml(each)),
    snapshotVersions: snapshotVersions.filter((each) => Object.values(each).every(fitsXml)),
    plugins: plugins.filter((each) => Object.values(each).every(fitsXml)),
  }
}
