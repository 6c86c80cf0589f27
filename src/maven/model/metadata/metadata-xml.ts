import { Builder } from 'xml2js'
import { utf8 } from '../../../base/bytes.ts'
import type { Metadata } from './metadata.ts'

/** Renders a `maven-metadata.xml`. Equal metadata always gives equal bytes. */
export function renderMetadata(metadata: Metadata): Uint8Array {
  const { groupId, artifactId, version, plugins } = metadata
  const root = definedFields({
    // Model 1.1.0 introduced `snapshotVersions`, and Maven writes the attribute only with them.
    $: metadata.snapshotVersions.length > 0 ? { modelVersion: '1.1.0' } : undefined,
    groupId,
    artifactId,
    version,
    versioning: versioningOf(metadata),
    plugins: plugins.length > 0 ? { plugin: plugins.map(pluginOf) } : undefined,
  })
  const document = builder.buildObject({ metadata: root })
  const xml = document.replace(VERSIONS, (list) =>
    list.replaceAll(VERSION_SEPARATOR, SEPARATOR_TAGS),
  )
  return utf8(`${xml}\n`)
}

/**
 * Separator for the version list. xml2js, the project's required XML writer, takes microseconds per
 * element, so thousands of versions would delay every request. The versions are therefore checked
 * and escaped as one string, and the separators are then replaced with tags. No path, and hence no
 * version, contains a tab.
 */
const VERSION_SEPARATOR = '\t'
const SEPARATOR_TAGS = '</version>\n      <version>'
const VERSIONS = /<versions>[^<]*<version>[^<]*/

const builder = new Builder({
  xmldec: { version: '1.0', encoding: 'UTF-8' },
  renderOpts: { pretty: true, indent: '  ', newline: '\n' },
})

function versioningOf(metadata: Metadata): object | undefined {
  const { latest, release, lastUpdated, versions, snapshot, snapshotVersions } = metadata
  const versioning = definedFields({
    latest,
    release,
    snapshot: snapshot && { timestamp: snapshot.timestamp, buildNumber: snapshot.buildNumber },
    versions: versions.length > 0 ? { version: versions.join(VERSION_SEPARATOR) } : undefined,
    lastUpdated,
    snapshotVersions:
      snapshotVersions.length > 0
        ? { snapshotVersion: snapshotVersions.map(snapshotVersionOf) }
        : undefined,
  })
  return Object.keys(versioning).length > 0 ? versioning : undefined
}

function snapshotVersionOf({
  classifier,
  extension,
  value,
  updated,
}: Metadata['snapshotVersions'][number]): object {
  return definedFields({ classifier, extension, value, updated: updated || undefined })
}

function pluginOf({ name, prefix, artifactId }: Metadata['plugins'][number]): object {
  return definedFields({ name, prefix, artifactId })
}

/** Drops the undefined fields. The key order, which becomes the element order, is preserved. */
function definedFields(fields: { readonly [name: string]: unknown }): object {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined))
}
