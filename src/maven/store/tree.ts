import { boundedMap } from '../../base/bounded-map.ts'
import { text, utf8 } from '../../base/bytes.ts'
import type { Version } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { scanPages } from '../../base/scan.ts'
import { compareWriteVersions, isSameVersion } from '../../base/write-version.ts'
import type { PluginPrefix } from '../model/file-fact.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import { parentOf } from '../model/selector.ts'
import { budgeted } from './heap-budget.ts'
import { partitionKeyOf } from './partition-key.ts'
import type { ArtifactStore, Entry } from './store.ts'

/** Size of the cache of plugin lists, and of the cache of existing directory entries. */
const CACHE_ENTRIES_MAX = 20_000

/**
 * Key prefix of a group's plugins, which are stored beside its subdirectories. Directory names
 * contain no colon, so the keys cannot collide.
 */
const PLUGIN_PREFIX = 'plugin:'

/** Entries per page: few enough that finding the first child of a huge directory is cheap. */
const PAGE_ENTRIES = 100

/** Value of a directory entry, which consists only of its key. */
const EMPTY_VALUE = new Uint8Array()

/**
 * The directory tree down to the artifacts, in the map space `tree`. The partition key
 * `repository/directory` has one entry `name/` per subdirectory. Files, and the version directories
 * of Maven's layout, are listed from their records instead. An entry is written before the first
 * file below it and outlives the files, so no removal can race with an upload. Callers must
 * therefore expect empty directories. Entries are removed only together with a finished stage.
 */
export class Tree {
  readonly #store: ArtifactStore
  /**
   * Directory entries that are known to exist. Only a removed stage leaves stale entries here, and
   * it accepts no further uploads.
   */
  readonly #existing = boundedMap<string, true>(budgeted('directories', CACHE_ENTRIES_MAX))
  /** Writes in flight. The files of a new directory arrive together, and share one write. */
  readonly #adding = new Map<string, Promise<Result<void, Refusal>>>()
  /** Cached plugin lists. Most are empty, but every metadata request needs one. */
  readonly #plugins = boundedMap<string, CachedPlugins>(budgeted('directories', CACHE_ENTRIES_MAX))

  constructor(store: ArtifactStore) {
    this.#store = store
  }

  /** Adds a directory and all its ancestors, durably. Idempotent. */
  async add(repository: string, directory: string): Promise<Result<void, Refusal>> {
    const additions: Promise<Result<void, Refusal>>[] = []
    let parentPath = ''
    for (const name of directory.split('/')) {
      const parent = partitionKeyOf(repository, parentPath)
      const sortKey = `${name}/`
      const entry = cacheKeyOf(parent, sortKey)
      if (name !== '' && !this.#existing.has(entry)) {
        additions.push(this.#adding.get(entry) ?? this.#startAdding(parent, sortKey))
      }
      parentPath = parentPath === '' ? name : `${parentPath}/${name}`
    }
    for (const added of await Promise.all(additions)) if (!added.ok) return added
    return ok(undefined)
  }

  /**
   * Reports whether the tree has the directory, even if its files have been deleted. This is much
   * cheaper than reading its files.
   */
  async has(repository: string, directory: string): Promise<Result<boolean, Refusal>> {
    const parent = partitionKeyOf(repository, parentOf(directory))
    const found = await this.#store.tree.get(parent, `${lastSegmentOf(directory)}/`)
    return found.ok ? ok(found.value !== undefined) : err(storeRefusal(found.error))
  }

  /**
   * Returns the names of the first `limit` subdirectories, in the byte order of their `name/` keys.
   * `''` is the root.
   */
  async directories(
    repository: string,
    directory: string,
    limit = Number.POSITIVE_INFINITY,
  ): Promise<Result<string[], Refusal>> {
    const names: string[] = []
    const partitionKey = partitionKeyOf(repository, directory)
    const listed = await this.#visitUntil(partitionKey, '', ({ sortKey }) => {
      if (sortKey.endsWith('/')) names.push(sortKey.slice(0, -1))
      return names.length >= limit
    })
    return listed.ok ? ok(names) : listed
  }

  /** Yields the subdirectory names that follow `name`, and reads pages on demand. */
  async *directoriesAfter(
    repository: string,
    directory: string,
    name: string | undefined,
  ): AsyncGenerator<Result<string, Refusal>> {
    const options = { limit: PAGE_ENTRIES, ...(name !== undefined && { after: `${name}/` }) }
    const partitionKey = partitionKeyOf(repository, directory)
    for await (const page of scanPages(this.#store.tree, partitionKey, '', options)) {
      if (!page.ok) return yield err(storeRefusal(page.error))
      for (const { sortKey } of page.value) {
        if (sortKey.endsWith('/')) yield ok(sortKey.slice(0, -1))
      }
    }
  }

  /**
   * Returns the plugins of a group. If several have the same prefix, the last deployed plugin wins.
   */
  async plugins(
    repository: string,
    directory: string,
  ): Promise<Result<readonly PluginPrefix[], Refusal>> {
    const partitionKey = partitionKeyOf(repository, directory)
    const version = await this.#store.tree.version(partitionKey)
    if (!version.ok) return err(storeRefusal(version.error))
    const cached = this.#plugins.get(partitionKey)
    if (cached !== undefined && isSameVersion(cached.version, version.value))
      return ok(cached.plugins)
    const entries: Entry[] = []
    const listed = await this.#visitUntil(partitionKey, PLUGIN_PREFIX, (entry) => {
      entries.push(entry)
      return undefined
    })
    if (!listed.ok) return listed
    entries.sort((a, b) => compareWriteVersions(a.version, b.version))
    const byPrefix = new Map(
      entries.map(({ value }) => {
        const plugin = JSON.parse(text(value)) as PluginPrefix
        return [plugin.prefix, plugin]
      }),
    )
    const plugins = [...byPrefix.values()]
    this.#plugins.set(partitionKey, { version: version.value, plugins })
    return ok(plugins)
  }

  async addPlugin(
    repository: string,
    directory: string,
    plugin: PluginPrefix,
  ): Promise<Result<void, Refusal>> {
    const plugins = await this.plugins(repository, directory)
    if (!plugins.ok) return plugins
    const value = JSON.stringify(plugin)
    if (plugins.value.some((listed) => JSON.stringify(listed) === value)) return ok(undefined)
    const sortKey = PLUGIN_PREFIX + plugin.artifactId
    return this.#put(partitionKeyOf(repository, directory), sortKey, utf8(value))
  }

  /** Returns the plugin prefix of an artifact, or undefined if it is not a plugin. */
  async plugin(
    repository: string,
    artifactDirectory: string,
  ): Promise<Result<PluginPrefix | undefined, Refusal>> {
    const { partitionKey, sortKey } = pluginKeyOf(repository, artifactDirectory)
    const found = await this.#store.tree.get(partitionKey, sortKey)
    if (!found.ok) return err(storeRefusal(found.error))
    return ok(found.value && (JSON.parse(text(found.value.value)) as PluginPrefix))
  }

  /** Frees the prefix of an artifact, if it is a plugin. */
  async removePlugin(
    repository: string,
    artifactDirectory: string,
  ): Promise<Result<void, Refusal>> {
    const { partitionKey, sortKey } = pluginKeyOf(repository, artifactDirectory)
    const found = await this.#store.tree.get(partitionKey, sortKey)
    if (!found.ok) return err(storeRefusal(found.error))
    if (found.value === undefined) return ok(undefined)
    const operation = { kind: 'delete', sortKey } as const
    const written = await this.#store.write(this.#store.tree, partitionKey, [operation])
    return written.ok ? ok(undefined) : err(storeRefusal(written.error))
  }

  #startAdding(partitionKey: string, sortKey: string): Promise<Result<void, Refusal>> {
    const name = cacheKeyOf(partitionKey, sortKey)
    const added = this.#addChild(partitionKey, sortKey).finally(() => this.#adding.delete(name))
    this.#adding.set(name, added)
    return added
  }

  async #addChild(partitionKey: string, sortKey: string): Promise<Result<void, Refusal>> {
    const entry = { sortKey, value: EMPTY_VALUE }
    const created = await this.#store.tryCreate(this.#store.tree, partitionKey, entry)
    if (!created.ok) return created
    if (!created.value) {
      const added = await this.#putUnlessStored(partitionKey, sortKey)
      if (!added.ok) return added
    }
    this.#existing.set(cacheKeyOf(partitionKey, sortKey), true)
    return ok(undefined)
  }

  async #putUnlessStored(partitionKey: string, sortKey: string): Promise<Result<void, Refusal>> {
    const found = await this.#store.tree.get(partitionKey, sortKey)
    if (!found.ok) return err(storeRefusal(found.error))
    return found.value ? ok(undefined) : this.#put(partitionKey, sortKey, EMPTY_VALUE)
  }

  async #put(
    partitionKey: string,
    sortKey: string,
    value: Uint8Array,
  ): Promise<Result<void, Refusal>> {
    const operation = { kind: 'put', sortKey, value } as const
    const written = await this.#store.write(this.#store.tree, partitionKey, [operation])
    return written.ok ? ok(undefined) : err(storeRefusal(written.error))
  }

  /** Visits entries in order until `visit` returns true. */
  async #visitUntil(
    partitionKey: string,
    prefix: string,
    visit: (entry: Entry) => boolean | undefined,
  ): Promise<Result<void, Refusal>> {
    const options = { limit: PAGE_ENTRIES }
    for await (const page of scanPages(this.#store.tree, partitionKey, prefix, options)) {
      if (!page.ok) return err(storeRefusal(page.error))
      if (page.value.some(visit)) break
    }
    return ok(undefined)
  }
}

type CachedPlugins = { readonly version: Version; readonly plugins: readonly PluginPrefix[] }

function cacheKeyOf(partitionKey: string, sortKey: string): string {
  return `${partitionKey}/${sortKey}`
}

function lastSegmentOf(directory: string): string {
  return directory.slice(directory.lastIndexOf('/') + 1)
}

function pluginKeyOf(repository: string, artifactDirectory: string) {
  const sortKey = PLUGIN_PREFIX + lastSegmentOf(artifactDirectory)
  return { partitionKey: partitionKeyOf(repository, parentOf(artifactDirectory)), sortKey }
}
