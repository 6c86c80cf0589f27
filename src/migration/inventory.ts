/** What the other server has, as far as the plan and the comparison of answers need it. */
import { hash } from 'node:crypto'
import { LOOKUP_FILES_MAX } from '../api-types/import.ts'
import { checkPath, isArchetypeCatalog, isSnapshot, parseLayout } from '../maven/index.ts'
import type { LeftOut, Source, SourceFile } from './import/source.ts'
import type { StoredFiles } from './import/stored-files.ts'

/** The content of one repository. */
export class Holdings {
  /** The directories of its artifacts. */
  readonly artifacts = new Set<string>()
  /** The paths of its `maven-metadata.xml` files. */
  readonly metadata = new Set<string>()
  /** The path of a release's file, and of a SNAPSHOT's. */
  readonly examples: { release?: string; snapshot?: string } = {}
  /** Those of its files that are in the sample, by their paths. */
  readonly sample = new Map<string, SourceFile>()
}

/** A difference that concerns one file in a hundred is likely to show in half as many. */
const SAMPLE_MAX = 600

/** More are counted. */
const LEFTOVERS_MAX = 10_000

/** Why the other server lists a file that it will not send; undefined if it will. */
export type WhyWithheld = (file: SourceFile) => string | undefined

export class Inventory {
  files = 0
  /** The files that a copy has to download. */
  downloads = 0
  leftoverFiles = 0
  /** What cannot be copied, as far as its name or the listing shows. */
  readonly leftovers: LeftOut[] = []
  readonly #holdings = new Map<string, Holdings>()
  /** A path is in the sample if its hash is below this, so in all repositories or in none. */
  #sampleBelow = 2 ** 32
  #sampled = 0

  /** `existing` has the names here of those repositories that this server has already. */
  static async take(
    source: Source,
    stored: StoredFiles | undefined,
    existing: ReadonlyMap<string, string>,
    whyWithheld: WhyWithheld | undefined,
    onFile: (files: number) => void,
  ): Promise<Inventory> {
    const inventory = new Inventory()
    const lookups: Promise<void>[] = []
    const countDownload = async ({ repository: there = '', path }: SourceFile) => {
      const repository = existing.get(there)
      const found = repository === undefined ? undefined : await stored?.find({ repository, path })
      if (!found?.ok || found.value.sha1 === undefined) inventory.downloads += 1
    }
    for (const each of source.leftOut ?? []) inventory.#leaveOut(each)
    for await (const finding of source.findings()) {
      if ('why' in finding) inventory.#leaveOut(finding)
      if (!('path' in finding) || !inventory.#add(finding, whyWithheld)) continue
      lookups.push(countDownload(finding))
      if (lookups.length === LOOKUP_FILES_MAX) await Promise.all(lookups.splice(0))
      onFile(inventory.files)
    }
    await Promise.all(lookups)
    return inventory
  }

  /** By the repository's name there. */
  of(repository: string): Holdings {
    const holdings = this.#holdings.get(repository) ?? new Holdings()
    this.#holdings.set(repository, holdings)
    return holdings
  }

  /** False for a file that cannot be copied. */
  #add(file: SourceFile, whyWithheld: WhyWithheld | undefined): boolean {
    const { repository = '', path, place } = file
    const named = checkPath(path)
    const why = named.ok ? whyWithheld?.(file) : named.error.detail
    if (why !== undefined) {
      this.#leaveOut({ place, why })
      return false
    }
    this.files += 1
    const holdings = this.of(repository)
    const layout = parseLayout(path)
    if (layout.kind === 'metadata') holdings.metadata.add(path)
    // Each server generates its own archetype catalog, so the bytes differ.
    else if (!isArchetypeCatalog(layout)) this.#offerToSample(holdings, file)
    if (layout.kind === 'artifact') {
      holdings.artifacts.add(layout.artifactDirectory)
      holdings.examples[isSnapshot(layout.baseVersion) ? 'snapshot' : 'release'] ??= path
    }
    return true
  }

  #leaveOut(leftOut: LeftOut): void {
    this.leftoverFiles += 1
    if (this.leftovers.length < LEFTOVERS_MAX) this.leftovers.push(leftOut)
  }

  #offerToSample({ sample }: Holdings, file: SourceFile): void {
    if (rankOf(file.path) >= this.#sampleBelow) return
    sample.set(file.path, file)
    this.#sampled += 1
    if (this.#sampled <= SAMPLE_MAX) return
    this.#sampleBelow /= 2
    for (const each of this.#holdings.values()) {
      for (const path of each.sample.keys()) {
        if (rankOf(path) >= this.#sampleBelow && each.sample.delete(path)) this.#sampled -= 1
      }
    }
  }
}

/** Up to `count` of the paths, spread evenly and the same in each run. */
export function sampleOf(paths: Iterable<string>, count: number): readonly string[] {
  const ranked = [...paths].map((path) => ({ path, rank: rankOf(path) }))
  return ranked
    .sort((a, b) => a.rank - b.rank)
    .slice(0, count)
    .map(({ path }) => path)
}

function rankOf(path: string): number {
  return hash('sha1', path, 'buffer').readUInt32LE()
}
