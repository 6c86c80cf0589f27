/** Matches versions and files against blocks, without I/O. `BlockStore` supplies the blocks. */
import { ok, type Result } from '../../../base/result.ts'
import { formatGa } from '../../model/coordinates.ts'
import type { LayoutPath } from '../../model/layout.ts'
import { invalidValue, type Refusal } from '../../model/refusal.ts'
import { parseArtifactSelector } from '../../model/selector.ts'
import { compareVersions } from '../../model/version.ts'
import { mavenDirectoryOf, versionsContaining } from '../../model/version-membership.ts'
import { parseVersionRange, type VersionRange } from '../../model/version-range.ts'
import type { Sums } from '../../store/record.ts'

export type Block = {
  /** `g:a`, `g:a:v`, `g:a:<range>`, `sha1:<hex>` or `sha256:<hex>`. */
  readonly target: string
  readonly reason: string
  readonly by: string
  readonly timeMs: number
  /** The `g:a:v` that was blocked with its modules, whose POMs may be deleted before an unblock. */
  readonly release?: string | undefined
}

type Algorithm = 'sha1' | 'sha256'

/** A parsed block target. `text` is the canonical form under which the block is stored. */
export type BlockTarget = { readonly text: string } & (
  | {
      readonly kind: 'versions'
      readonly artifactDirectory: string
      readonly includes: VersionRange
    }
  | { readonly kind: 'checksum'; readonly algorithm: Algorithm; readonly hex: string }
)

const CHECKSUM = /^(?:(?:sha-?1:)?([0-9a-f]{40})|(?:sha-?256:)?([0-9a-f]{64}))$/

/** A hash algorithm's name. It begins a malformed or unsupported checksum, and is not a groupId. */
const ALGORITHM_NAME = /^(?:sha-?\d+|md5)$/i

/** Text without whitespace, slashes, wildcards or range operators. */
const SINGLE_VERSION = /^[^\s[\](),*<>=^~/]+$/

/** Gradle's `1.+`, and Maven's `LATEST` and `RELEASE`. */
const DYNAMIC_VERSION = /\+$|^(?:LATEST|RELEASE)$/

/**
 * Parses a library or a checksum. If the input is neither, the error quotes it and appends
 * `invalidClause`.
 */
export function parseBlockTarget(
  input: string,
  invalidClause = 'cannot be blocked',
): Result<BlockTarget, Refusal> {
  const [, sha1, sha256] = CHECKSUM.exec(input.toLowerCase()) ?? []
  const hex = sha1 ?? sha256
  if (hex !== undefined) {
    const algorithm = sha1 === undefined ? 'sha256' : 'sha1'
    return ok({ kind: 'checksum', algorithm, hex, text: `${algorithm}:${hex}` })
  }
  const [groupId = '', artifactId, version, ...rest] = input.split(':')
  if (artifactId === undefined || rest.length > 0 || ALGORITHM_NAME.test(groupId)) {
    return invalidValue(input, `"${input}" ${invalidClause}. ${SYNTAX_HINT}`)
  }
  const artifact = parseArtifactSelector(formatGa({ groupId, artifactId }))
  if (!artifact.ok) return invalidValue(input, artifact.error.detail)
  const includes = version === undefined ? () => true : parseVersions(version)
  if (includes === undefined)
    return invalidValue(input, `"${version}" is not a version or version range. ${SYNTAX_HINT}`)
  const text = input.replaceAll(' ', '')
  return ok({
    kind: 'versions',
    artifactDirectory: artifact.value.artifactDirectory,
    includes,
    text,
  })
}

/** Normalises a block's reason to a single line, because it becomes part of HTTP status lines. */
export function blockReason(input: string): string {
  return input.replace(/[\s\p{Cc}]+/gu, ' ').replace(/[. ]+$/, '') || input
}

/**
 * Parses a version or a Maven range. Returns undefined for range-like syntax that Maven does not
 * use, such as `^1.0`, which would block nothing.
 */
function parseVersions(text: string): VersionRange | undefined {
  if (text.startsWith('[') || text.startsWith('(')) return parseVersionRange(text)
  if (!SINGLE_VERSION.test(text) || DYNAMIC_VERSION.test(text)) return undefined
  return (version) => compareVersions(version, text) === 0
}

const SYNTAX_HINT =
  "Write group:artifact, group:artifact:1.0, 'group:artifact:[1.0,1.5)', or a file's SHA-256 or SHA-1."

/** The active blocks, indexed by artifact and checksum so that a check does not scan them all. */
export class Blocks {
  #all: readonly Block[] = []
  readonly #byArtifact = new Map<string, { block: Block; includes: VersionRange }[]>()
  readonly #byChecksum = { sha1: new Map<string, Block>(), sha256: new Map<string, Block>() }

  /** Replaces all blocks. Only those that were added or removed are parsed. */
  use(blocks: readonly Block[]): void {
    const before = this.#all
    const shared = Math.min(before.length, blocks.length)
    let [start, end] = [0, 0]
    while (start < shared && before[start] === blocks[start]) start++
    while (start + end < shared && before.at(-1 - end) === blocks.at(-1 - end)) end++
    const old = new Set(before.slice(start, before.length - end))
    const added = blocks.slice(start, blocks.length - end).filter((block) => !old.delete(block))
    for (const block of old) this.#index(block, false)
    for (const block of added) this.#index(block, true)
    this.#all = blocks
  }

  #index(block: Block, isActive: boolean): void {
    const parsed = parseBlockTarget(block.target)
    if (!parsed.ok) return
    const target = parsed.value
    if (target.kind === 'checksum') {
      if (isActive) this.#byChecksum[target.algorithm].set(target.hex, block)
      else this.#byChecksum[target.algorithm].delete(target.hex)
      return
    }
    const { artifactDirectory, includes } = target
    const rules = this.#byArtifact.get(artifactDirectory)?.filter((it) => it.block !== block) ?? []
    if (isActive) rules.push({ block, includes })
    // Of several blocks on a version, the oldest gives the reason.
    rules.sort((a, b) => a.block.timeMs - b.block.timeMs)
    if (rules.length > 0) this.#byArtifact.set(artifactDirectory, rules)
    else this.#byArtifact.delete(artifactDirectory)
  }

  /** All blocks, as last passed to `use`. */
  get all(): readonly Block[] {
    return this.#all
  }

  get hasChecksums(): boolean {
    return this.#byChecksum.sha1.size + this.#byChecksum.sha256.size > 0
  }

  /** Returns the block on a version of the artifact in `artifactDirectory`. */
  onVersion(artifactDirectory: string, version: string): Block | undefined {
    return this.#byArtifact.get(artifactDirectory)?.find(({ includes }) => includes(version))?.block
  }

  onChecksum({ sha1, sha256 }: Partial<Sums>): Block | undefined {
    if (!this.hasChecksums) return undefined
    return this.#byChecksum.sha256.get(sha256 ?? '') ?? this.#byChecksum.sha1.get(sha1 ?? '')
  }

  /** Reports whether these checksums are enough to rule out a checksum block. */
  canRuleOut(sums: Partial<Sums>): boolean {
    const { sha1, sha256 } = this.#byChecksum
    return (
      (sha1.size === 0 || sums.sha1 !== undefined) &&
      (sha256.size === 0 || sums.sha256 !== undefined)
    )
  }

  /** Returns an error if the file is blocked by its path or by any of its known checksums. */
  check(layout: LayoutPath, sums: Partial<Sums> = {}): Refusal | undefined {
    const block = this.onFile(layout, sums)
    if (block === undefined) return undefined
    const detail = `Blocked: ${block.reason}. The block on ${block.target} covers ${layout.path}.`
    return { kind: 'blocked', detail, summary: block.reason }
  }

  onFile(layout: LayoutPath, sums: Partial<Sums>): Block | undefined {
    if (this.#all.length === 0) return undefined
    return this.#onPath(layout) ?? this.onChecksum(sums)
  }

  /** Reports whether any version or file of the artifact could be blocked. */
  mayAffect(artifactDirectory: string): boolean {
    return this.hasChecksums || this.#byArtifact.has(artifactDirectory)
  }

  /**
   * Returns the block on a path. An artifact's version list is never blocked, because deploying a
   * fixed version reads it.
   */
  #onPath(layout: LayoutPath): Block | undefined {
    if (layout.kind === 'checksum') return this.#onPath(layout.target)
    if (layout.kind === 'artifact') {
      return (
        this.onVersion(layout.artifactDirectory, layout.baseVersion) ??
        this.onVersion(layout.artifactDirectory, layout.fileVersion)
      )
    }
    return versionsContaining(layout)
      .map(({ artifactDirectory, version }) =>
        this.onVersion(mavenDirectoryOf(artifactDirectory), version),
      )
      .find(Boolean)
  }
}
