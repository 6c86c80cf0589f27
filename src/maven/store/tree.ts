import { boundedMap } from '../../base/bounded-map.ts'
import { text, utf8 } from '../../base/bytes.ts'
import type { Version } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { scanPages } from '../../base/scan.ts'
import { compareWriteVersions, isSameVersion } from '../../base/write-version.ts'
import type { PluginPrefix } from '../model/file-fact.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import { parentOf } from '../model/selector.ts'
import { partitionKeyOf } from './partition-key.ts'
import type { ArtifactStore, Entry } from './store.ts'

/** Cached: entries that are known to exist (none is ever removed), and lists of plugins. */
const KNOWN_MAX = 20_000

/** Plugin prefixes of a group are kept beside its children; no file name contains a colon. */
const PLUGIN_PREFIX = 'plugin:'

/**
 * Read at a time: the files of a version fit, and a directory of thousands is not read to find its
 * first child.
 */
const PAGE_ENTRIES = 100

/** Entries have no value, only a key. */
const NOTHING = new Uint8Array()

/**
 * The directories above the artifacts, in the space `tree`: partition key `repository/directory`,
 * one entry `name/` for each directory below it. The files of a directory are listed from the
 * records. Entries are written before the first file below them and never removed, so no removal
 * can race with an upload; listings leave out directories without files.
 */
export class Tree {
  readonly #store: ArtifactStore
  readonly #known = boundedMap<string, true>(KNOWN_MAX)
  /** The files of a new directory come together, and share the write of its entry. */
  readonly #adding = new Map<string, Promise<Result<void, Refusal>>>()
  /** Most directories have none, and every request for metadata needs to know. */
  readonly #plugins = boundedMap<string, KnownPlugins>(KNOWN_MAX)

  constructor(store: ArtifactStore) {
    this.#store = store
  }

  /** Makes a directory findable from the root; durable when it resolves. Idempotent. */
  async add(repository: string, directory: string): Promise<Result<void, Refusal>> {
    const missing: Promise<Result<void, Refusal>>[] = []
    let above = ''
    for (const name of directory.split('/')) {
      const parent = partitionKeyOf(repository, above)
      const sortKey = `${name}/`
      const entry = nameOf(parent, sortKey)
      if (name !== '' && !this.#known.has(entry)) {
        missing.push(this.#adding.get(entry) ?? this.#beginToAdd(parent, sortKey))
      }
      above = above === '' ? name : `${above}/${name}`
    }
    for (const added of await Promise.all(missing)) if (!added.ok) return added
    return ok(undefined)
  }

  /** Whether there ever was a file below a directory. Much cheaper than reading its files. */
  async has(repository: string, directory: string): Promise<Result<boolean, Refusal>> {
    const slash = directory.lastIndexOf('/')
    const parent = partitionKeyOf(repository, directory.slice(0, Math.max(0, slash)))
    const found = await this.#store.tree.get(parent, `${directory.slice(slash + 1)}/`)
    return found.ok ? ok(found.value !== undefined) : err(storeRefusal(found.error))
  }

  /**
   * The names of the first `limit` directories below a directory (`''` is the root), in the order
   * of their bytes.
   */
  async directories(
    repository: string,
    directory: string,
    limit = Number.POSITIVE_INFINITY,
  ): Promise<Result<string[], Refusal>> {
    const names: string[] = []
    const listed = await this.#each(partitionKeyOf(repository, directory), '', ({ sortKey }) => {
      if (sortKey.endsWith('/')) names.push(sortKey.slice(0, -1))
      return names.length >= limit
    })
    return listed.ok ? ok(names) : listed
  }

  /** The same as far as they are asked for, beginning behind the directory `name`. */
  async *directoriesAfter(
    repository: string,
    directory: string,
    name: string | undefined,
  ): AsyncGenerator<Result<string, Refusal>> {
    const options = { limit: PAGE_ENTRIES, ...(name !== undefined && { after: `${name}/` }) }
    for await (const page of scanPages(
      this.#store.tree,
      partitionKeyOf(repository, directory),
      '',
      options,
    )) {
      if (!page.ok) return yield err(storeRefusal(page.error))
      for (const { sortKey } of page.value)
        if (sortKey.endsWith('/')) yield ok(sortKey.slice(0, -1))
    }
  }

  /** The plugins of a group. If several have the same prefix, the last one deployed has it. */
  async plugins(
    repository: string,
    directory: string,
  ): Promise<Result<readonly PluginPrefix[], Refusal>> {
    const partitionKey = partitionKeyOf(repository, directory)
    const version = await this.#store.tree.version(partitionKey)
    if (!version.ok) return err(storeRefusal(version.error))
    const known = this.#plugins.get(partitionKey)
    if (known !== undefined && isSameVersion(known.version, version.value)) return ok(known.plugins)
    const entries: Entry[] = []
    const listed = await this.#each(partitionKey, PLUGIN_PREFIX, (entry) => {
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
    if (plugins.value.some((known) => JSON.stringify(known) === value)) return ok(undefined)
    const sortKey = PLUGIN_PREFIX + plugin.artifactId
    return this.#put(partitionKeyOf(repository, directory), sortKey, utf8(value))
  }

  /** The prefix of the artifact in `artifactDirectory`; undefined unless it is a plugin. */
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

  #beginToAdd(partitionKey: string, sortKey: string): Promise<Result<void, Refusal>> {
    const name = nameOf(partitionKey, sortKey)
    const added = this.#addChild(partitionKey, sortKey).finally(() => this.#adding.delete(name))
    this.#adding.set(name, added)
    return added
  }

  async #addChild(partitionKey: string, sortKey: string): Promise<Result<void, Refusal>> {
    const found = await this.#store.tree.get(partitionKey, sortKey)
    if (!found.ok) return err(storeRefusal(found.error))
    if (found.value === undefined) {
      const added = await this.#put(partitionKey, sortKey, NOTHING)
      if (!added.ok) return added
    }
    this.#known.set(nameOf(partitionKey, sortKey), true)
    return ok(undefined)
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
  async #each(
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

type KnownPlugins = { readonly version: Version; readonly plugins: readonly PluginPrefix[] }

function nameOf(partitionKey: string, sortKey: string): string {
  return `${partitionKey}/${sortKey}`
}

function pluginKeyOf(repository: string, artifactDirectory: string) {
  const sortKey = PLUGIN_PREFIX + artifactDirectory.slice(artifactDirectory.lastIndexOf('/') + 1)
  return { partitionKey: partitionKeyOf(repository, parentOf(artifactDirectory)), sortKey }
}
