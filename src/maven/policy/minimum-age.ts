/**
 * Withholds versions that an upstream has only just published, as most malicious versions are new.
 */
import { concurrently } from '../../base/concurrently.ts'
import { parseDuration } from '../../base/quantity.ts'
import { shellWord } from '../../base/shell-word.ts'
import { formatUtcMinute } from '../../base/timestamp.ts'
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
  /** Tries to fetch a POM, and returns the proxy in which to look for the copy. */
  readonly fetch: (proxy: ProxyRepository, layout: ArtifactPath) => Promise<ProxyRepository>
}

/**
 * Applies the `minAge` of `proxy` to copies in `holder`. The two differ after a redirect, or if a
 * group skipped `proxy`.
 */
export type AgeRule = { readonly proxy: ProxyRepository; readonly holder: ProxyRepository }

/**
 * Limit on the release lines, such as 2.17, that are searched for young versions. Projects maintain
 * fewer.
 */
const LINES_MAX = 16

/** Limit on the versions examined per release line: a month of daily releases. */
const VERSIONS_PER_LINE_MAX = 32

/** Number of POMs fetched concurrently. */
const FETCH_CONCURRENCY = 4

/**
 * Applies the `minAge` of proxy repositories to releases. A release is *young* until it reaches
 * that age. SNAPSHOTs are exempt, since their builds are always new.
 */
export class MinimumAge {
  readonly #parts: MinimumAgeParts

  constructor(parts: MinimumAgeParts) {
    this.#parts = parts
  }

  /** Reports whether the file's own date is too recent. If so, `check` makes the final decision. */
  isYoung(proxy: ProxyRepository, file: FileTimes): boolean {
    return proxy.minAge !== undefined && this.#isWithinMinAge(proxy, publishedMs(file))
  }

  /**
   * Returns an error if the file is too new. The date of its version's POM counts if that is older.
   */
  async check(
    { proxy, holder }: AgeRule,
    layout: LayoutPath,
    file: FileTimes,
  ): Promise<Refusal | undefined> {
    const ownVersion = versionOfFile(layout)
    const fileMs = publishedMs(file)
    if (ownVersion === undefined || !this.#isWithinMinAge(proxy, fileMs)) return undefined
    const { artifactDirectory, version: baseVersion } = ownVersion
    if (isSnapshot(baseVersion)) return undefined
    if (isExempt(proxy, mavenDirectoryOf(artifactDirectory), baseVersion)) return undefined
    const pomMs = await this.#pomPublishedMs(holder, artifactDirectory, baseVersion)
    const sinceMs = Math.min(fileMs, pomMs ?? fileMs)
    if (!this.#isWithinMinAge(proxy, sinceMs)) return undefined
    const availableAt = formatUtcMinute(sinceMs + minAgeMs(proxy))
    const rule = `'${proxy.name}' serves only versions that are at least ${proxy.minAge} old`
    const name = versionName(artifactDirectory, baseVersion)
    const remedy = `To allow this version now: aether repo set ${shellWord(proxy.name)} --min-age-exempt ${shellWord(name)}`
    const detail = `Too new: ${rule}. ${name} becomes available at ${availableAt} UTC. ${remedy}`
    return { kind: 'blocked', detail, summary: `too new, served from ${availableAt} UTC` }
  }

  /**
   * Removes young versions from an artifact's metadata. Metadata has no per-version dates, so this
   * fetches the POMs of each release line, highest version first, until it finds one that is old
   * enough.
   */
  async filter(
    { proxy, holder }: AgeRule,
    { artifactDirectory }: MetadataPath,
    metadata: Metadata,
  ): Promise<Metadata> {
    const updatedMs = parseTime(metadata.lastUpdated) ?? this.#parts.store.nowMs()
    if (!this.#isWithinMinAge(proxy, updatedMs)) return metadata
    const newestLines = releaseLinesOf(metadata.versions).slice(0, LINES_MAX)
    const young = new Set<string>()
    await concurrently(newestLines, FETCH_CONCURRENCY, async (line) => {
      for (const version of line.slice(0, VERSIONS_PER_LINE_MAX)) {
        const sinceMs = await this.#pomPublishedMs(holder, artifactDirectory, version)
        // A version of unknown age stays listed. Its files are checked when a build requests them.
        if (sinceMs === undefined || !this.#isWithinMinAge(proxy, sinceMs)) return
        if (!isExempt(proxy, artifactDirectory, version)) young.add(version)
      }
    })
    return withoutVersions(metadata, (version) => young.has(version))
  }

  #isWithinMinAge(proxy: ProxyRepository, sinceMs: number): boolean {
    return proxy.minAge !== undefined && this.#parts.store.wallMs() - sinceMs < minAgeMs(proxy)
  }

  /** Returns the publication time of the version's POM, or undefined if the POM is unavailable. */
  async #pomPublishedMs(
    proxy: ProxyRepository,
    artifactDirectory: string,
    version: string,
  ): Promise<number | undefined> {
    const { store, fetch } = this.#parts
    const artifactId = artifactDirectory.slice(artifactDirectory.lastIndexOf('/') + 1)
    const path = `${artifactDirectory}/${version}/${artifactId}-${version}.pom`
    // The version comes from the upstream, so the path must be validated.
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

/** Groups the releases by major and minor version, all in descending order. */
function releaseLinesOf(versions: readonly string[]): string[][] {
  const descending = sortVersions(versions.filter((version) => !isSnapshot(version))).reverse()
  const lines = Map.groupBy(descending, (version) => /^\d+(?:\.\d+)?/.exec(version)?.[0])
  return [...lines.values()]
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
