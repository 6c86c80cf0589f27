/** The part of the Maven rules that clients of a repository need too. The service itself is loaded from its jar. */
export {
  CHECKSUM_ALGORITHMS,
  type ChecksumAlgorithm,
  checksumExtension,
  parseChecksumFile,
} from './checksum.ts'
export {
  artifactPath,
  type Coordinates,
  formatCoordinates,
  parseCoordinates,
} from './coordinates.ts'
export { METADATA_FILE, parseLayout } from './layout.ts'
export { parseMetadataHint } from './metadata-hint.ts'
export { renderMetadata } from './metadata-xml.ts'
export { checkPath, encodePath } from './path.ts'
export { escapeXml, type PomFacts, parsePom, synthesizePom } from './pom.ts'
export { baseVersionOf, isSnapshot, sortVersions } from './version.ts'
export { parseVersionRange, type VersionRange } from './version-range.ts'
export { childrenOf, decodeXml, parseXml, textOf, textsOf, type XmlElement } from './xml.ts'
