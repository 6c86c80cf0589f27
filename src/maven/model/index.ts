/** The Maven rules that also run in a browser. */
export { artifactPath, formatGa, formatGav, type Gav, parseCoordinates } from './coordinates.ts'
export { METADATA_FILE, readLayout } from './layout.ts'
export { parseMetadataHint } from './metadata/metadata-hint.ts'
export { isPublicEverywhere, organisationOf } from './organisation.ts'
export { parsePom } from './pom.ts'
export { baseVersionOf, isSnapshot, sortVersions } from './version.ts'
export { childrenOf, decodeXml, parseXml, textOf } from './xml.ts'
