/** Which versions and files no build may get. Pure: `BlockStore` says which blocks there are. */
import { ok, type Result } from '../../../base/result.ts'
import type { LayoutPath } from '../../model/layout.ts'
import { invalid, type Refusal } from '../../model/refusal.ts'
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
}

type Algorithm = 'sha1' | 'sha256'

/** `text` is the one spelling under which a block is stored. */
export type BlockTarget = { readonly text: string } & (
  | {
      readonly kind: 'versions'
      readonly artifactDirectory: string
      readonly includes: VersionRange
    }
  | { readonly kind: 'checksum'; readonly algorithm: Algorithm; readonly hex: string }
)

const CHECKSUM = /^(?:(?:sha-?1:)?([0-9a-f]{40})|(?:sha-?256:)?([0-9a-f]{64}))$/

export function parseBlockTarget(given: string): Result<BlockTarget, Refusal> {
  const [, sha1, sha256] = CHECKSUM.exec(given.toLowerCase()) ?? []
  const hex = sha1 ?? sha256
  if (hex !== undefined) {
    const algorithm = sha1 === undefined ? 'sha256' : 'sha1'
    return ok({ kind: 'checksum', algorithm, hex, text: `${algorithm}:${hex}` })
  }
  const [groupId = '', artifactId, version, ...rest] = given.split(':')
  if (artifactId === undefined || rest.length > 0 || /^(?:sha-?\d+|md5)$/i.test(groupId)) {
    return invalid(`"${given}" cannot be blocked. ${FORMS}`)
  }
  const artifact = parseArtifactSelector(`${groupId}:${artifactId}`)
  if (!artifact.ok) return artifact
  const includes = version === undefined ? () => true : parseVersions(version)
  if (includes === undefined)
    return invalid(`"${version}" is not a version or version range. ${FORMS}`)
  const text = given.replaceAll(' ', '')
  return ok({
    kind: 'versions',
    artifactDirectory: artifact.value.artifactDirectory,
    includes,
    text,
  })
}

/** A reason as it is stored: it becomes part of status lines. */
export function blockReason(given: string): string {
  return given.replace(/[\s\p{Cc}]+/gu, ' ').replace(/[. ]+$/, '') || given
}

/** Whatever only looks like a range is refused: it would block nothing. */
function parseVersions(text: string): VersionRange | undefined {
  if (/^[[(]/.test(text)) return parseVersionRange(text)
  if (!/^[^\s[\](),*<>=^~/]+$/.test(text) || /\+$|^(?:LATEST|RELEASE)$/.test(text)) return undefined
  return (version) => compareVersions(version, text) === 0
}

const FORMS =
  "Write group:artifact, group:artifact:1.0, 'group:artifact:[1.0,1.5)', or a file's SHA-256 or SHA-1."

/** The blocks in force. A check takes one or two hash lookups, however many there are. */
export class Blocks {
  #all: readonly Block[] = []
  #byArtifact = new Map<string, { block: Block; includes: VersionRange }[]>()
  #byChecksum = new Map<string, Block>()
  #algorithms: readonly Algorithm[] = []

  /** Replaces all blocks. */
  use(blocks: readonly Block[]): void {
    const algorithms = new Set<Algorithm>()
    this.#all = blocks
    this.#byArtifact = new Map()
    this.#byChecksum = new Map()
    for (const block of blocks) {
      const parsed = parseBlockTarget(block.target)
      if (!parsed.ok) continue
      const target = parsed.value
      if (target.kind === 'checksum') {
        algorithms.add(target.algorithm)
        this.#byChecksum.set(target.hex, block)
      } else {
        const others = this.#byArtifact.get(target.artifactDirectory) ?? []
        this.#byArtifact.set(target.artifactDirectory, [
          ...others,
          { block, includes: target.includes },
        ])
      }
    }
    this.#algorithms = [...algorithms]
  }

  /** The same array until the blocks change. */
  get all(): readonly Block[] {
    return this.#all
  }

  get hasChecksums(): boolean {
    return this.#algorithms.length > 0
  }

  /** The block on a version of the artifact in `artifactDirectory`. */
  onVersion(artifactDirectory: string, version: string): Block | undefined {
    return this.#byArtifact.get(artifactDirectory)?.find(({ includes }) => includes(version))?.block
  }

  onChecksum({ sha1, sha256 }: Partial<Sums>): Block | undefined {
    if (!this.hasChecksums) return undefined
    return this.#byChecksum.get(sha256 ?? '') ?? this.#byChecksum.get(sha1 ?? '')
  }

  /** Whether these checksums are enough to be sure that a file is not blocked. */
  canClear(sums: Partial<Sums>): boolean {
    return this.#algorithms.every((algorithm) => sums[algorithm] !== undefined)
  }

  /** Why a file is not served or stored, judged by its path and by its checksums, if known. */
  check(layout: LayoutPath, sums: Partial<Sums> = {}): Refusal | undefined {
    const block = this.onFile(layout, sums)
    if (block === undefined) return undefined
    const detail = `Blocked: ${block.reason}. The block on ${block.target} covers ${layout.path}.`
    return { kind: 'blocked', detail, summary: block.reason }
  }

  onFile(layout: LayoutPath, sums: Partial<Sums>): Block | undefined {
    return this.#all.length === 0 ? undefined : (this.#onPath(layout) ?? this.onChecksum(sums))
  }

  /** False when no version or file of the artifact can be blocked. */
  mayConcern(artifactDirectory: string): boolean {
    return this.hasChecksums || this.#byArtifact.has(artifactDirectory)
  }

  /** An artifact's version list stays readable: the deploy of a fixed version needs it. */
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
