/**
 * The bundle format, which carries files into air-gapped networks. It performs no I/O, and is
 * shared by the server and the command line.
 */
export { Frame, frameHead, inBlocks } from './frame.ts'
export {
  ADVISORIES,
  ANSWERS_BYTES_MAX,
  FORMAT_WITH_ADVISORIES,
  type Listed,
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
  SIGNATURE,
  SITE_NAME,
  type VersionList,
  type Withdrawn,
} from './manifest.ts'
export { type About, type Component, type Licence, purlOf, renderSbom } from './sbom.ts'
export {
  countersign,
  readPublicKey,
  readSigningKey,
  type SigningKey,
  signersOf,
  signManifest,
} from './signature.ts'
export { centralDirectory, localHeader, type ZipEntry } from './stored-zip.ts'
