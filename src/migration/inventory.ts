/** Summarizes the source server's content for the migration plan and the response comparison. */
import { hash } from 'node:crypto'
import { LOOKUP_FILES_MAX } from '../api-types/import.ts'
import {
  checkPath,
  isArchetypeCatalog,
  isImmutable,
  isSnapshot,
  parseLayout,
} from '../maven/index.ts'
import type { LeftOut, Source, SourceFile } from './import/source.ts'
import type { StoredFiles } from './import/stored-files.ts'
import { SHOWN_MAX } from './some-lines.ts'

/** The content of one repository. */
export class Holdings {
  /** Artifact directories. */
  readonly artifacts = new Set<string>()
  /** Paths of the `maven-metadata.xml` files. */
  readonly metadata = new Set<string>()
  /** Path of one release file and of one SNAPSHOT file. */
  readonly examples: { release?: string; snapshot?: string } = {}
  /**
   * The number of files that Aether never replaces, and some of their paths. Versions such as
   * `latest` come first, since those files are the likeliest to be overwritten.
   */
  readonly immutable = { count: 0, paths: [] as string[] }
  /** Sampled files, by path. */
  readonly sample = new Map<string, SourceFile>()

  addImmutable(path: string): void {
    const { paths } = this.immutable
    const hasVersionNumber = /\d/.test(path.split('/').at(-2) ?? '')
    if (hasVersionNumber) paths.push(path)
    else paths.unshift(path)
    paths.splice(SHOWN_MAX)
    this.immutable.count += 1
  }
}

/**
 * Maximum sample size. A sample that exceeds it is cut to about half, which is still likely to
 * reveal a difference that affects one file in a hundred.
 */
const SAMPLE_MAX = 600

/** Maximum number of listed files that cannot be copied. Further files are only counted. */
const LEFTOVERS_MAX = 10_000

/** Returns the reason why the source server lists a file but will not serve it, if any. */
export type WhyWithheld = (file: SourceFile) => string | undefined

export class Inventory {
  files = 0
  /** Number of files that the copy must download. */
  downloads = 0
  leftoverFiles = 0
  /** Files that cannot be copied, judging by their names and the listing. */
  readonly leftovers: LeftOut[] = []
  readonly #holdings = new Map<string, Holdings>()
  /** Paths with a hash below this are sampled, so a path is sampled in all repositories or none. */
  #sampleThreshold = 2 ** 32
  #sampleSize = 0

  /**
   * Scans the source. `existing` maps source repository names to their names in Aether, for the
   * repositories that already exist.
   */
  static async scan(
    source: Source,
    stored: StoredFiles | undefined,
    existing: ReadonlyMap<string, string>,
    whyWithheld: WhyWithheld | undefined,
    onFile: (files: number) => void,
  ): Promise<Inventory> {
    const inventory = new Inventory()
    const lookups: Promise<void>[] = []
    const countDownload = async ({ repository: sourceName = '', path }: SourceFile) => {
      const repository = existing.get(sourceName)
      const found = repository === undefined ? undefined : await stored?.find({ repository, path })
      const isStored = found?.ok && found.value.sha1 !== undefined
      if (!isStored) inventory.downloads += 1
    }
    for (const each of source.leftOut ?? []) inventory.#leaveOut(each)
    for await (const finding of source.findings()) {
      if ('why' in finding) inventory.#leaveOut(finding)
      if (!('path' in finding)) continue
      const isCopyable = inventory.#add(finding, whyWithheld)
      if (!isCopyable) continue
      lookups.push(countDownload(finding))
      if (lookups.length === LOOKUP_FILES_MAX) await Promise.all(lookups.splice(0))
      onFile(inventory.files)
    }
    await Promise.all(lookups)
    return inventory
  }

  /** Returns the holdings of a repository, by its name on the source server. */
  of(repository: string): Holdings {
    const holdings = this.#holdings.get(repository) ?? new Holdings()
    this.#holdings.set(repository, holdings)
    return holdings
  }

  /** Records a file. Returns false if it cannot be copied. */
  #add(file: SourceFile, whyWithheld: WhyWithheld | undefined): boolean {
    const { repository = '', path, place } = file
    const validPath = checkPath(path)
    const why = validPath.ok ? whyWithheld?.(file) : validPath.error.detail
    if (why !== undefined) {
      this.#leaveOut({ place, why })
      return false
    }
    this.files += 1
    const holdings = this.of(repository)
    const layout = parseLayout(path)
    // Each server generates its own metadata and archetype catalog, so the bytes differ.
    const isGenerated = layout.kind === 'metadata' || isArchetypeCatalog(layout)
    if (!isGenerated) this.#offerToSample(holdings, file)
    if (layout.kind === 'metadata') holdings.metadata.add(path)
    if (layout.kind !== 'checksum' && isImmutable(layout)) holdings.addImmutable(path)
    if (layout.kind === 'artifact') {
      holdings.artifacts.add(layout.artifactDirectory)
      const versionKind = isSnapshot(layout.baseVersion) ? 'snapshot' : 'release'
      holdings.examples[versionKind] ??= path
    }
    return true
  }

  #leaveOut(leftOut: LeftOut): void {
    this.leftoverFiles += 1
    if (this.leftovers.length < LEFTOVERS_MAX) this.leftovers.push(leftOut)
  }

  #offerToSample({ sample }: Holdings, file: SourceFile): void {
    if (hashOf(file.path) >= this.#sampleThreshold) return
    sample.set(file.path, file)
    this.#sampleSize += 1
    if (this.#sampleSize <= SAMPLE_MAX) return
    this.#sampleThreshold /= 2
    for (const each of this.#holdings.values()) {
      for (const path of each.sample.keys()) {
        if (hashOf(path) < this.#sampleThreshold) continue
        each.sample.delete(path)
        this.#sampleSize -= 1
      }
    }
  }
}

/** Returns up to `count` paths, chosen by hash so that every run picks the same paths. */
export function sampleOf(paths: Iterable<string>, count: number): readonly string[] {
  const ranked = [...paths].map((path) => ({ path, rank: hashOf(path) }))
  return ranked
    .sort((a, b) => a.rank - b.rank)
    .slice(0, count)
    .map(({ path }) => path)
}

function hashOf(path: string): number {
  return hash('sha1', path, 'buffer').readUInt32LE()
}
