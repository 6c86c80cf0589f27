import { ok, type Result } from '../../../base/result.ts'
import type { PluginPrefix } from '../file-fact.ts'
import {
  childOf,
  itemsOf,
  parseXml,
  textOf,
  textsOf,
  type XmlElement,
  type XmlRefusal,
} from '../xml.ts'
import type { Metadata, SnapshotBuild, SnapshotVersion } from './metadata.ts'

/** Parses an untrusted `maven-metadata.xml`, from a client's upload or another repository. */
export function parseMetadataHint(bytes: Uint8Array): Result<MetadataHint, XmlRefusal> {
  const document = parseXml(bytes, { root: 'metadata', bytesMax: METADATA_BYTES_MAX })
  return document.ok ? ok(extractMetadata(document.value)) : document
}

/** Extracts the metadata from the root element of a `maven-metadata.xml`. */
export function extractMetadata(metadata: XmlElement): MetadataHint {
  const versioning = childOf(metadata, 'versioning')
  const versions = childOf(versioning, 'versions')
  return {
    ...pick(metadata, ['groupId', 'artifactId', 'version']),
    ...pick(versioning, ['latest', 'release', 'lastUpdated']),
    versions: textsOf(versions, 'version'),
    ...parseSnapshot(versioning),
    snapshotVersions: itemsOf(versioning, 'snapshotVersions', 'snapshotVersion').flatMap(
      parseSnapshotVersion,
    ),
    plugins: itemsOf(metadata, 'plugins', 'plugin').flatMap(parsePlugin),
  }
}

/**
 * Metadata that is checked only for syntax. A client's statements are trusted only where the stored
 * records confirm them.
 */
export type MetadataHint = Metadata

/** Size limit. Metadata with 10,000 versions takes a third of it. */
export const METADATA_BYTES_MAX = 1_024 * 1_024

function pick<Name extends string>(
  element: XmlElement | undefined,
  names: readonly Name[],
): { readonly [name in Name]?: string } {
  const picked: { [name in Name]?: string } = {}
  for (const name of names) {
    const text = textOf(element, name)
    if (text !== undefined) picked[name] = text
  }
  return picked
}

/**
 * Parses `<snapshot>`. Ignores a build without a timestamp, which comes from a local repository.
 */
function parseSnapshot(versioning: XmlElement | undefined): { readonly snapshot?: SnapshotBuild } {
  const snapshot = childOf(versioning, 'snapshot')
  const timestamp = textOf(snapshot, 'timestamp')
  const buildNumber = textOf(snapshot, 'buildNumber') ?? '0'
  if (timestamp === undefined || !/^[0-9]{1,15}$/.test(buildNumber)) return {}
  return { snapshot: { timestamp, buildNumber: Number(buildNumber) } }
}

/** Parses a `<snapshotVersion>` into zero or one entries. The extension defaults to `jar`. */
export function parseSnapshotVersion(element: XmlElement): SnapshotVersion[] {
  const {
    extension = 'jar',
    value,
    updated = '',
  } = pick(element, ['extension', 'value', 'updated'])
  if (value === undefined) return []
  return [{ ...pick(element, ['classifier']), extension, value, updated }]
}

function parsePlugin(element: XmlElement): PluginPrefix[] {
  const { prefix, artifactId } = pick(element, ['prefix', 'artifactId'])
  if (prefix === undefined || artifactId === undefined) return []
  return [{ ...pick(element, ['name']), prefix, artifactId }]
}
