/** Keeps versions out that an upstream has only just published, as most malicious ones are. */
import { concurrently } from '../../base/concurrently.ts'
import { parseDuration } from '../../base/quantity.ts'
import { shellWord } from '../../base/shell-word.ts'
import { matchesArtifact } from '../model/artifact-pattern.ts'
import {
  type ArtifactPath,
  type LayoutPath,
  type MetadataPath,
  parseLayout,
} from '../model/layout.ts'
import { type Metadata, parseTime, withoutVersions } from '../model/metadata/metadata.ts'
import { checkPath } from '../model/path.ts'
import type { Refusal } from '../model/refusal.ts'
import { versionName } from '../model/selector.ts'
import { isSnapshot, sortVersions } from '../model/version.ts'
import { mavenDirectoryOf, versionOfFile } from '../model/version-membership.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import { partitionKeyOf } from '../store/partition-key.ts'
import { type FileTimes, publishedMs, timesOf } from '../store/published.ts'
import type { ArtifactStore } from '../store/store.ts'

type MinimumAgeParts = {
  readonly store: ArtifactStore
  /** Fetches a POM, and returns the proxy that has its copy if that has worked. */
  readonly fetch: (proxy: ProxyRepository, layout: ArtifactPath) => Promise<ProxyRepository>
}

/** The `minAge` of `proxy` applies to copies in `holder`. They differ after a redirect or a skip. */
export type AgeRule = { readonly proxy: ProxyRepository; readonly holder: ProxyRepository }

/** Release lines, such as 2.17, in which fresh versions are looked for: projects maintain fewer. */
const LINES_MAX = 16

/** Fresh versions in one line: a month of daily releases. */
const FRESH_MAX = 32

/** POMs that are fetched at a time. */
const FETCHES_AT_ONCE = 4

/**
 * Applies the `minAge` of proxy repositories to releases. Builds of a SNAPSHOT are always fresh.
 */
export class MinimumAge {
  readonly #parts: MinimumAgeParts

  constructor(parts: MinimumAgeParts) {
    this.#parts = parts
  }

  /** Whether the file itself is too new. Then `check` decides. */
  isYoung(proxy: ProxyRepository, file: FileTimes): boolean {
    return proxy.minAge !== undefined && this.#isFresh(proxy, publishedMs(file))
  }

  /** Why a file is withheld. It is as old as its version's POM, if that is older. */
  async check(
    { proxy, holder }: AgeRule,
    layout: LayoutPath,
    file: FileTimes,
  ): Promise<Refusal | undefined> {
    const release = versionOfFile(layout)
    const ownMs = publishedMs(file)
    if (release === undefined || !this.#isFresh(proxy, ownMs)) return undefined
    const { artifactDirectory, version: baseVersion } = release
    if (isSnapshot(baseVersion)) return undefined
    if (isExempt(proxy, mavenDirectoryOf(artifactDirectory), baseVersion)) return undefined
    const sinceMs = Math.min(
      ownMs,
      (await this.#publishedMs(holder, artifactDirectory, baseVersion)) ?? ownMs,
    )
    if (!this.#isFresh(proxy, sinceMs)) return undefined
    const from = new Date(sinceMs + minAgeMs(proxy)).toISOString().slice(0, 16).replace('T', ' ')
    const rule = `'${proxy.name}' serves only versions that are at least ${proxy.minAge} old`
    const name = versionName(artifactDirectory, baseVersion)
    const next = `To allow this version now: aether repo set ${shellWord(proxy.name)} --min-age-exempt ${shellWord(name)}`
    const detail = `Too new: ${rule}. ${name} becomes available at ${from} UTC. ${next}`
    return { kind: 'blocked', detail, summary: `too new, served from ${from} UTC` }
  }

  /**
   * An artifact's metadata without fresh versions. It has no time for each version, so the POMs at
   * the top of each release line are fetched, down to the first that is old enough.
   */
  async filter(
    { proxy, holder }: AgeRule,
    { artifactDirectory }: MetadataPath,
    all: Metadata,
  ): Promise<Metadata> {
    const updatedMs = parseTime(all.lastUpdated) ?? this.#parts.store.nowMs()
    if (!this.#isFresh(proxy, updatedMs)) return all
    const descending = sortVersions(all.versions.filter((it) => !isSnapshot(it))).reverse()
    const lines = Map.groupBy(descending, (version) => /^\d+(?:\.\d+)?/.exec(version)?.[0])
    const fresh = new Set<string>()
    await concurrently([...lines.values()].slice(0, LINES_MAX), FETCHES_AT_ONCE, async (line) => {
      for (const version of line.slice(0, FRESH_MAX)) {
        const sinceMs = await this.#publishedMs(holder, artifactDirectory, version)
        // A version of unknown age stays listed: its files are checked when a build wants them.
        if (sinceMs === undefined || !this.#isFresh(proxy, sinceMs)) return
        if (!isExempt(proxy, artifactDirectory, version)) fresh.add(version)
      }
    })
    return withoutVersions(all, (version) => fresh.has(version))
  }

  #isFresh(proxy: ProxyRepository, sinceMs: number): boolean {
    return proxy.minAge !== undefined && this.#parts.store.wallMs() - sinceMs < minAgeMs(proxy)
  }

  /** Of the version's POM; undefined when that cannot be had. */
  async #publishedMs(
    proxy: ProxyRepository,
    artifactDirectory: string,
    version: string,
  ): Promise<number | undefined> {
    const { store, fetch } = this.#parts
    const path = `${artifactDirectory}/${version}/${artifactDirectory.slice(artifactDirectory.lastIndexOf('/') + 1)}-${version}.pom`
    // The version is the upstream's text.
    const layout = checkPath(path).ok ? parseLayout(path) : undefined
    if (layout?.kind !== 'artifact' || layout.artifactDirectory !== artifactDirectory)
      return undefined
    const holder = proxy.offline ? proxy : await fetch(proxy, layout)
    const found = await store.file({
      partitionKey: partitionKeyOf(holder.name, artifactDirectory),
      path,
    })
    const record = found.ok ? found.value?.record : undefined
    return record && publishedMs(timesOf(record))
  }
}

function isExempt(
  { minAgeExempt = [] }: ProxyRepository,
  artifactDirectory: string,
  version: string,
): boolean {
  return minAgeExempt.some(
    (each) => each.endsWith(`:${version}`) && matchesArtifact(each, artifactDirectory),
  )
}

function minAgeMs({ minAge = '' }: ProxyRepository): number {
  return parseDuration(minAge) ?? 0
}
