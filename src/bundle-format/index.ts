/**
 * The bundle format, which carries files into air-gapped networks. It performs no I/O, and is
 * shared by the server and the command line.
 */
export { inBlocks } from './blocks.ts'
export { Frame, frameHead } from './frame.ts'
export {
  ADVISORIES,
  ANSWERS_BYTES_MAX,
  FORMAT_WITH_ADVISORIES,
  MANIFEST,
  MANIFEST_BYTES_MAX,
  type Manifest,
  NOTICE,
  nameOf,
  PART_FILES_MAX,
  type PartAdvisories,
  type PartFile,
  type PluginName,
  parseManifest,
  parseSet,
  renderSet,
  SBOM,
  SET,
  type SetEntry,
  SIGNATURE,
  SITE_NAME,
  type VersionList,
  type WithdrawnFile,
} from './manifest.ts'
export { type Component, type Licence, type PomMetadata, purlOf, renderSbom } from './sbom.ts'
export {
  countersign,
  readPublicKey,
  readSigningKey,
  type SigningKey,
  signManifest,
  verifySigners,
} from './signature.ts'
export { centralDirectory, localHeader, type ZipEntry } from './stored-zip.ts'
