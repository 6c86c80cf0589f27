/** The Maven rules that repository clients also need. The service itself is loaded from its jar. */

export { takeInventory } from './advisories/archive/inventory.ts'
export { type Archive, readEntryText } from './compare/archive.ts'
export { readClasses } from './compare/classes/jar-classes.ts'
export { fetchClosure } from './dependencies/closure/closure.ts'
export type { ClosureRepository } from './dependencies/closure/closure-files.ts'
export { type Dependency, dependencyOn } from './dependencies/dependency.ts'
export { EffectivePoms } from './dependencies/effective-poms.ts'
export { parseTransferList } from './dependencies/lists/list.ts'
export { formatMarks } from './dependencies/lists/site-list.ts'
export {
  extensionsOf,
  formatEntry,
  type Project,
  type ProjectContext,
  type TransferList,
  type Wanted,
} from './dependencies/lists/wanted.ts'
export { isValidGav, type PomSource } from './dependencies/pom-source.ts'
export { artifactIn, declarationsOf } from './dependencies/project/declarations.ts'
export {
  type DefaultVersions,
  defaultPluginsOf,
  ProjectNeeds,
} from './dependencies/project/project-needs.ts'
export { collectFacts, explainInputOf, type LookUp } from './diagnosis/facts.ts'
export { reasonsFor } from './diagnosis/reasons.ts'
export { isArchetypeCatalog } from './model/archetype-catalog.ts'
export {
  CHECKSUM_ALGORITHMS,
  type ChecksumAlgorithm,
  checksumExtension,
  parseChecksumFile,
} from './model/checksum.ts'
export {
  artifactPath,
  type Coordinates,
  formatCoordinates,
  formatGa,
  formatGav,
  type Gav,
  parseCoordinates,
} from './model/coordinates.ts'
export { METADATA_FILE, parseLayout } from './model/layout.ts'
export { isImmutable } from './model/media-type.ts'
export type { Metadata } from './model/metadata/metadata.ts'
export { parseMetadataHint } from './model/metadata/metadata-hint.ts'
export { renderMetadata } from './model/metadata/metadata-xml.ts'
export { isSameOrganisation, organisationOf } from './model/organisation.ts'
export { checkPath, encodePath } from './model/path.ts'
export {
  escapeXml,
  GAV_ELEMENTS,
  gavOf,
  MODULE_ELEMENTS,
  modulesOf,
  type PomFacts,
  parsePom,
  propertiesOf,
  synthesizePom,
  tryReadPom,
} from './model/pom.ts'
export { repositoryNameFor } from './model/repository-name.ts'
export { parseSelector } from './model/selector.ts'
export { baseVersionOf, isSnapshot, sortVersions } from './model/version.ts'
export { parseVersionRange, type VersionRange } from './model/version-range.ts'
export {
  childOf,
  childrenOf,
  decodeXml,
  elementsAt,
  itemsOf,
  parseXml,
  textOf,
  textsOf,
  type XmlElement,
} from './model/xml.ts'
export { groupIdOfDirectory, groupIdOfFile } from './policy/access/group-id.ts'
export { blockReason, parseBlockTarget } from './policy/blocks/blocks.ts'
export {
  allowsSkipping,
  classify,
  hasCredentials,
  isRateLimit,
  retryAfterMsOf,
} from './proxy/classification.ts'
export { resumedBody } from './proxy/resumed-body.ts'
export { DIRECTORY_LIMITS } from './read/jar/stored-jar.ts'
export { hasRules } from './repositories/cleanup-rules.ts'
export { RepositorySchema, validateRepository } from './repositories/settings.ts'
export { type BackupFile, filesAmong, isEntryOf } from './store/backup-files.ts'
export { type CheckedFiles, checkSalvagedFiles, fileOfEntry } from './store/salvage.ts'
