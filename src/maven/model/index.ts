/** The Maven rules that also run in a browser. */
export { artifactPath, formatGa, formatGav, type Gav, parseCoordinates } from './coordinates.ts'
export { METADATA_FILE, readLayout } from './layout.ts'
export { parseMetadataHint } from './metadata/metadata-hint.ts'
export { isOfLargePublisher } from './name-root.ts'
export { parentOf, parsePom, tryReadPom } from './pom.ts'
export { baseVersionOf, isSnapshot } from './version.ts'
export { decodeXml, textOf } from './xml.ts'
