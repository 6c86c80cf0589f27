import { err, ok, type Result } from '../../base/result.ts'
import { compareText } from '../../base/text.ts'
import { showUpstreamUrl } from '../../base/upstream-url.ts'
import { nameOf, type PartFile, type PluginName } from '../../bundle-format/index.ts'
import { isArchetypeCatalog } from '../model/archetype-catalog.ts'
import { type MetadataPath, parseLayout } from '../model/layout.ts'
import { parseMetadataHint } from '../model/metadata/metadata-hint.ts'
import type { Refusal } from '../model/refusal.ts'
import type { Reader } from '../read/reader.ts'
import type { Repositories, Repository } from '../repositories/repository.ts'
import type { FoundFile } from '../store/found-file.ts'
import type { Origin } from '../store/record.ts'
import { pomPathOf, type SiteAnswers } from './site-answers.ts'
import { parseName, type Site } from './site-store.ts'

type SiteInventoryParts = {
  readonly repositories: Repositories
  readonly reader: Reader
  readonly answers: SiteAnswers
}

/** Concurrent file lookups, each of which may fetch from an upstream. */
const LOOKUPS_MAX = 8

/** A wanted file that is available. */
export type AvailableFile = {
  readonly kind: 'file'
  readonly file: PartFile
  readonly found: FoundFile
}

/** The plugin prefixes from the wanted metadata of a groupId. */
type Prefixes = { readonly kind: 'plugins'; readonly plugins: readonly PluginName[] }

/** The lookup result for a file that the site generates itself. */
const NOTHING_TO_EXPORT: Prefixes = { kind: 'plugins', plugins: [] }

/** The result of looking up all files that a site wants. */
export type Inventory = {
  readonly present: readonly AvailableFile[]
  /** Wanted files that no repository can supply. */
  readonly gone: readonly string[]
  readonly plugins: readonly PluginName[]
}

/** Finds the files that belong into a site's bundles. */
export class SiteInventory {
  readonly #parts: SiteInventoryParts

  constructor(parts: SiteInventoryParts) {
    this.#parts = parts
  }

  /**
   * Looks up all files that the site wants, and fetches evicted proxy files again. The result is
   * not cached for the next part, because any rule may have changed by then.
   */
  async take(site: string, { wanted }: Site): Promise<Result<Inventory, Refusal>> {
    const present = new Map<string, AvailableFile>()
    const gone: string[] = []
    const prefixes: PluginName[] = []
    const recorded = new Set(wanted)
    const poms = new Set<string>()
    for await (const { name, found } of this.#lookUpAll(wanted)) {
      if (!found.ok) {
        if (!PERMANENT_ERRORS.has(found.error.kind)) return found
        gone.push(name)
      } else if (found.value.kind === 'plugins') {
        prefixes.push(...found.value.plugins)
      } else {
        present.set(nameOf(found.value.file), found.value)
        const { repository, path } = parseName(name)
        const pom = pomPathOf(path)
        if (pom !== undefined) poms.add(`${repository}/${pom}`)
      }
    }
    // Gradle can request a jar without its POM, but the next project may need that POM.
    for await (const { name, found } of this.#lookUpAll(
      [...poms].filter((pom) => !recorded.has(pom)),
    )) {
      if (found.ok && found.value.kind === 'file')
        present.set(nameOf(found.value.file), found.value)
      const noted = found.ok ? found : await this.#noteMissingPom(site, name, found.error)
      if (!noted.ok) return noted
    }
    const sorted = [...present].sort(([a], [b]) => compareText(a, b)).map(([, found]) => found)
    return ok({ present: sorted, gone, plugins: pluginsAmong(sorted, prefixes) })
  }

  /** Records that a POM does not exist. An outage is an error, unless that is known already. */
  async #noteMissingPom(
    site: string,
    name: string,
    cause: Refusal,
  ): Promise<Result<unknown, Refusal>> {
    const { answers } = this.#parts
    const { path } = parseName(name)
    const isKnown = await answers.isAbsent(site, path)
    if (!isKnown.ok || isKnown.value) return isKnown
    if (cause.kind === 'not-found') return answers.noteAbsent(site, path)
    return PERMANENT_ERRORS.has(cause.kind) ? ok(undefined) : err(cause)
  }

  async *#lookUpAll(all: readonly string[]) {
    for (let at = 0; at < all.length; at += LOOKUPS_MAX) {
      const names = all.slice(at, at + LOOKUPS_MAX)
      yield* await Promise.all(
        names.map(async (name) => ({ name, found: await this.#lookUp(name) })),
      )
    }
  }

  /** Looks up a wanted file. For a metadata file, returns its plugin prefixes instead. */
  async #lookUp(name: string): Promise<Result<AvailableFile | Prefixes, Refusal>> {
    const wanted = parseName(name)
    const repository = this.#parts.repositories.find(wanted.repository)
    if (!repository.ok) return repository
    const layout = parseLayout(wanted.path)
    if (layout.kind === 'checksum') return ok(NOTHING_TO_EXPORT)
    if (layout.kind === 'metadata') return this.#readPrefixes(repository.value, layout)
    const found = await this.#parts.reader.file(repository.value, layout, 'uncounted')
    // The site generates its own catalog of hosted archetypes.
    const isGenerated = isArchetypeCatalog(layout) && !found.ok && found.error.kind === 'not-found'
    if (isGenerated) return ok(NOTHING_TO_EXPORT)
    if (!found.ok) return found
    // A SNAPSHOT build may inherit the file from an earlier build, which the site does not have, so
    // export the file under the requested path.
    const isSnapshotBuild = layout.kind === 'artifact' && layout.snapshot?.kind === 'timestamped'
    const file = { ...partFileOf(found.value), ...(isSnapshotBuild && { path: layout.path }) }
    return ok({ kind: 'file', file, found: found.value })
  }

  async #readPrefixes(
    repository: Repository,
    layout: MetadataPath,
  ): Promise<Result<Prefixes, Refusal>> {
    const generated = await this.#parts.reader.metadata(repository, layout)
    if (!generated.ok) return generated
    const metadata = parseMetadataHint(generated.value.bytes)
    const groupId = layout.directory.replaceAll('/', '.')
    const plugins = metadata.ok ? metadata.value.plugins : []
    return ok({
      kind: 'plugins',
      plugins: plugins.map((plugin) => ({ ...plugin, repository: repository.name, groupId })),
    })
  }
}

/**
 * Errors that mean a file is permanently unavailable. After any other error, a retry may succeed.
 */
export const PERMANENT_ERRORS: ReadonlySet<Refusal['kind']> = new Set([
  'not-found',
  'withheld',
  'blocked',
])

function partFileOf({ repository, place, stored }: FoundFile): PartFile {
  const { sizeBytes, timeMs, publisher, sums, origin } = stored.record
  return {
    repository,
    path: place.path,
    sizeBytes,
    sha256: sums.sha256,
    sha1: sums.sha1,
    timeMs,
    publisher,
    ...(origin && { origin: exportedOrigin(origin) }),
  }
}

/** Returns what anyone who handles a bundle may see. The path of a URL may contain a key. */
function exportedOrigin({ url, checkedMs, etag, lastModified }: Origin): PartFile['origin'] {
  return { url: showUpstreamUrl(url), checkedMs, etag, lastModified }
}

/**
 * Returns the plugins whose artifacts are among the files, each with the repository that holds it.
 */
function pluginsAmong(
  present: readonly AvailableFile[],
  prefixes: readonly PluginName[],
): readonly PluginName[] {
  const repositories = new Map(
    present.map(({ file, found }) => [
      parseLayout(found.place.path).artifactDirectory,
      file.repository,
    ]),
  )
  return prefixes.flatMap((plugin) => {
    const artifactDirectory = `${plugin.groupId.replaceAll('.', '/')}/${plugin.artifactId}`
    const repository = repositories.get(artifactDirectory)
    return repository === undefined ? [] : [{ ...plugin, repository }]
  })
}
