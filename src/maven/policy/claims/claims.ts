import { ok, type Result } from '../../../base/result.ts'
import type { Hosting } from '../../../slice/index.ts'
import type { LayoutPath } from '../../model/layout.ts'
import type { Refusal } from '../../model/refusal.ts'
import { isStageName } from '../../repositories/stage-store.ts'
import { isRestoreRunning } from '../../store/restore-state.ts'
import { type EvidenceParts, findDeploy, isGroupFetched } from './claim-evidence.ts'
import { type ClaimCause, type ClaimEntry, type ClaimStore, claimsTarget } from './claim-store.ts'
import { type ClaimTarget, targetsClaimedBy } from './claim-target.ts'

type ClaimsParts = EvidenceParts & {
  readonly claimStore: ClaimStore
  readonly hosting: Hosting | undefined
}

export type FoundClaim = { readonly target: ClaimTarget; readonly entry: ClaimEntry }

/** Reports whether an entry must be left unchanged. */
type IsSettled = (target: ClaimTarget, entry: ClaimEntry | undefined) => boolean

const isSettledForDeploy: IsSettled = (target, entry) =>
  claimsTarget(target, entry) || entry?.kind === 'foreign'

/** Derivation leaves a removed claim open. Only a deploy restores it. */
const isSettledForDerivation: IsSettled = (target, entry) =>
  isSettledForDeploy(target, entry) || entry?.kind === 'open'

/**
 * Tracks which artifacts and groups are our own. A deploy claims them, and only a command removes a
 * claim. Files stored by version 0.4.0 have no claim entries, so a lookup derives a missing entry.
 */
export class Claims {
  readonly #parts: ClaimsParts

  constructor(parts: ClaimsParts) {
    this.#parts = parts
  }

  /** Makes the claims for files that enter a hosted repository. Existing claims cause no write. */
  make(files: readonly LayoutPath[], cause: ClaimCause): Promise<Result<unknown, Refusal>> {
    return this.#claimAll(files, cause, isSettledForDeploy)
  }

  /** Makes the claims for a file that is already stored, except claims that were removed. */
  derive(file: LayoutPath, cause: ClaimCause): Promise<Result<unknown, Refusal>> {
    return this.#claimAll([file], cause, isSettledForDerivation)
  }

  /**
   * Returns the entries of the targets that have one, and derives missing entries from stored
   * files. The last target's directory must contain all others.
   */
  async find(targets: readonly ClaimTarget[]): Promise<Result<readonly FoundClaim[], Refusal>> {
    const outermost = targets.at(-1)
    if (outermost === undefined) return ok([])
    // For an upstream's library, this single round of reads is all that the lookup costs.
    const [holders, ...entries] = await Promise.all([
      this.#findHolders(outermost.directory),
      ...targets.map((target) => this.#parts.claimStore.entry(target).read()),
    ])
    if (!holders.ok) return holders
    const found: FoundClaim[] = []
    for (const [at, target] of targets.entries()) {
      const stored = entries[at] ?? ok(undefined)
      if (!stored.ok) return stored
      const entry = await this.#storedOrDerived(target, stored.value, holders.value)
      if (!entry.ok) return entry
      if (entry.value !== undefined) found.push({ target, entry: entry.value })
    }
    return ok(found)
  }

  async #claimAll(files: readonly LayoutPath[], cause: ClaimCause, isSettled: IsSettled) {
    // A stage makes no claims: they would hide the upstream's versions before anything is
    // published.
    if (isStageName(cause.repository)) return ok(undefined)
    const targets = new Map(files.flatMap(targetsClaimedBy).map((target) => [target.name, target]))
    // The local replica is checked first, so a deploy with existing claims does not wait for the
    // claims partition. If it races with the removal of its claim, the deploy counts as earlier.
    const results = await Promise.all(
      [...targets.values()].map(async (target) => {
        if (isSettled(target, await this.#parts.claimStore.readLocal(target))) return ok(undefined)
        const created = await this.#tryCreate(target, cause)
        if (!created.ok || created.value) return created
        const stored = await this.#parts.claimStore.entry(target).read()
        if (!stored.ok || isSettled(target, stored.value)) return stored
        const entry = await this.#newEntry(target, cause)
        return entry.ok
          ? this.#writeUnlessSettled({ target, entry: entry.value }, isSettled)
          : entry
      }),
    )
    return results.find((each) => !each.ok) ?? ok(undefined)
  }

  /** Creates a first claim without a read. A group's claim needs reads anyway. */
  async #tryCreate(target: ClaimTarget, cause: ClaimCause): Promise<Result<boolean, Refusal>> {
    if (target.kind === 'group') return ok(false)
    const entry = await this.#newEntry(target, cause)
    return entry.ok ? this.#parts.claimStore.entry(target).tryCreate(entry.value) : entry
  }

  async #storedOrDerived(
    target: ClaimTarget,
    stored: ClaimEntry | undefined,
    holders: readonly string[],
  ): Promise<Result<ClaimEntry | undefined, Refusal>> {
    if (isSettledForDerivation(target, stored)) return ok(stored)
    for (const repository of holders) {
      const cause = await findDeploy(this.#parts, repository, target)
      if (!cause.ok) return cause
      if (cause.value === undefined) continue
      const entry = await this.#newEntry(target, cause.value)
      if (!entry.ok) return entry
      if (await this.#mayBeRestoring()) return entry
      const written = await this.#writeUnlessSettled(
        { target, entry: entry.value },
        isSettledForDerivation,
      )
      // A failed write is ignored, so that reads keep working on a full disk.
      return written.ok ? written : entry
    }
    return ok(stored)
  }

  async #newEntry(target: ClaimTarget, cause: ClaimCause): Promise<Result<ClaimEntry, Refusal>> {
    const isForeign =
      target.kind === 'group' ? await isGroupFetched(this.#parts, target) : ok(false)
    if (!isForeign.ok) return isForeign
    if (isForeign.value) return ok({ ...cause, kind: 'foreign', sharedWith: [] })
    const kind = target.kind === 'module' ? 'claimed-module' : 'claimed'
    return ok({ ...cause, kind, sharedWith: [] })
  }

  #writeUnlessSettled({ target, entry }: FoundClaim, isSettled: IsSettled) {
    return this.#parts.claimStore.entry(target).update((before) => {
      if (isSettled(target, before)) return undefined
      return { ...entry, sharedWith: before?.sharedWith ?? [] }
    })
  }

  /**
   * Reports whether a restore may be running. A partial restore may be missing the cached copies
   * that make a group foreign.
   */
  async #mayBeRestoring(): Promise<boolean> {
    const state = (await this.#parts.hosting?.restoreState()) ?? ok(undefined)
    return !state.ok || isRestoreRunning(state.value)
  }

  /** Returns the hosted repositories that ever had a file below the directory. */
  async #findHolders(directory: string): Promise<Result<readonly string[], Refusal>> {
    const { repositories, tree } = this.#parts
    const lookups = repositories
      .hosted()
      .map(async ({ name }) => ({ name, has: await tree.has(name, directory) }))
    const holders: string[] = []
    for (const { name, has } of await Promise.all(lookups)) {
      if (!has.ok) return has
      if (has.value) holders.push(name)
    }
    return ok(holders)
  }
}
