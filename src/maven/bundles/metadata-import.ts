import { streamOf } from '../../base/bytes.ts'
import { ok, type Result } from '../../base/result.ts'
import type { Manifest, PluginName } from '../../bundle-format/index.ts'
import { METADATA_FILE } from '../model/layout.ts'
import { type Metadata, mergeMetadata } from '../model/metadata/metadata.ts'
import { parseMetadataHint } from '../model/metadata/metadata-hint.ts'
import { renderMetadata } from '../model/metadata/metadata-xml.ts'
import type { Refusal } from '../model/refusal.ts'
import type { CacheImport } from '../proxy/index.ts'
import type { Repositories } from '../repositories/repository.ts'
import { readContent } from '../store/content.ts'
import { partitionKeyOf } from '../store/partition-key.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Deployer } from '../write/deploy/deployer.ts'
import { serverActor } from '../write/entry-points.ts'

type MetadataImportParts = {
  readonly repositories: Repositories
  readonly store: ArtifactStore
  readonly deployer: Deployer
  readonly cacheImport: CacheImport
}

type Addition = {
  readonly repository: string
  readonly directory: string
  readonly metadata: Metadata
}

const EMPTY: Metadata = { versions: [], snapshotVersions: [], plugins: [] }

/**
 * Imports the `maven-metadata.xml` content of a part: plugin prefixes (such as `dependency` in `mvn
 * dependency:tree`), and the version lists that recorded builds received.
 */
export class MetadataImport {
  readonly #parts: MetadataImportParts

  constructor(parts: MetadataImportParts) {
    this.#parts = parts
  }

  /**
   * Merges the part's metadata into its repositories. It only adds, so the order of parts does not
   * matter.
   */
  async importFrom({ plugins, versions: lists = [] }: Manifest): Promise<Result<void, Refusal>> {
    const versionAdditions = lists.map(({ repository, path, versions }) => {
      return { repository, directory: path, metadata: { ...EMPTY, versions } }
    })
    const additions = [...pluginPrefixAdditions(plugins), ...versionAdditions]
    for (const { repository, directory, metadata } of additions) {
      const found = this.#parts.repositories.find(repository)
      if (!found.ok || found.value.type === 'group') continue
      const path = `${directory}/${METADATA_FILE}`
      if (found.value.type === 'proxy') {
        const merged = await this.#mergeIntoCopy({ repository, directory, metadata })
        if (!merged.ok) return merged
        continue
      }
      const bytes = renderMetadata(metadata)
      const request = { repository: found.value, path, actor: serverActor('server') }
      const upload = await this.#parts.deployer.begin({ ...request, sizeBytes: bytes.length })
      if (!upload.ok) return upload
      const stored = await upload.value.receive(streamOf([bytes]))
      if (!stored.ok) return stored
    }
    return ok(undefined)
  }

  /**
   * Merges into a proxy's cached upstream metadata, which is all the metadata that an offline proxy
   * has.
   */
  async #mergeIntoCopy(addition: Addition): Promise<Result<void, Refusal>> {
    const { repository, directory, metadata } = addition
    const { store, cacheImport } = this.#parts
    const path = `${directory}/${METADATA_FILE}`
    const place = { partitionKey: partitionKeyOf(repository, directory), path }
    const copy = await store.file(place)
    if (!copy.ok) return copy
    let existing = EMPTY
    if (copy.value !== undefined) {
      const source = await store.readSource(place, copy.value)
      if (!source.ok) return source
      const bytes = await readContent(store.blobs, source.value)
      if (!bytes.ok) return bytes
      const parsed = parseMetadataHint(bytes.value)
      if (parsed.ok) existing = parsed.value
    }
    const merged = mergeMetadata([existing, metadata]) ?? metadata
    // Make the result just new enough to replace the cached copy, so that an online proxy still
    // refreshes it.
    const checkedMs = (copy.value?.record.origin?.checkedMs ?? 0) + 1
    const imported = await cacheImport.take(
      { actor: serverActor('server'), repository, path, sums: {}, origin: { checkedMs } },
      () => streamOf([renderMetadata(merged)]),
    )
    return imported.ok ? ok(undefined) : imported
  }
}

function pluginPrefixAdditions(all: readonly PluginName[]): readonly Addition[] {
  const groups = Map.groupBy(all, ({ repository, groupId }) => `${repository}/${groupId}`)
  return [...groups.values()].map((group) => {
    const [{ repository, groupId }] = group as [PluginName]
    const plugins = group.map(({ artifactId, prefix, name }) => {
      return { artifactId, prefix, ...(name === undefined ? {} : { name }) }
    })
    return { repository, directory: groupId.replaceAll('.', '/'), metadata: { ...EMPTY, plugins } }
  })
}
