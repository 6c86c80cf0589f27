import { ok, type Result } from '../../../base/result.ts'
import type { Hosting, Remotes } from '../../../slice/index.ts'
import type { LayoutPath } from '../../model/layout.ts'
import { isPublicEverywhere, organisationAt } from '../../model/organisation.ts'
import type { Refusal } from '../../model/refusal.ts'
import { parentOf } from '../../model/selector.ts'
import type { ProxyRepository } from '../../repositories/repository.ts'
import { isStageName } from '../../repositories/stage-store.ts'
import { isPrivateUpstream } from '../../repositories/upstream-kinds.ts'
import type { FileRecord } from '../../store/record.ts'
import { isRestoreRunning } from '../../store/restore-state.ts'
import { type EvidenceParts, findDeploy, isGroupFetched, suppliersOf } from './claim-evidence.ts'
import { type ClaimCause, type ClaimEntry, type ClaimStore, claimsTarget } from './claim-store.ts'
import { type ClaimTarget, targetAt, targetsClaimedBy } from './claim-target.ts'

type ClaimsParts = EvidenceParts & {
  readonly claimStore: ClaimStore
  readonly hosting: Hosting
  readonly remotes: Remotes
  /** Called with the name of each new claim that Central's answer may open. */
  readonly onPending: (name: string) => void
}

export type FoundClaim = { readonly target: ClaimTarget; readonly entry: ClaimEntry }

type ClaimingFile = { readonly layout: LayoutPath; readonly record: Pick<FileRecord, 'isBuilt'> }

/** Reports whether an entry must be left unchanged. */
type IsSettled = (target: ClaimTarget, entry: ClaimEntry | undefined) => boolean

type NewClaim = ClaimCause & Pick<ClaimEntry, 'check'>

/** Only the first build's deploy claims an organisation. */
const isSettledForDeploy: IsSettled = (target, entry) =>
  target.kind === 'organisation'
    ? entry !== undefined
    : claimsTarget(target, entry) || entry?.kind === 'foreign'

/** Derivation leaves a removed claim open. Only a deploy restores it. */
const isSettledForDerivation: IsSettled = (target, entry) =>
  isSettledForDeploy(target, entry) || entry?.kind === 'open'

/**
 * Tracks which artifacts, groups and organisations are our own. A deploy claims them, and only a
 * command or Central's answer opens a claim. Files stored by version 0.4.0 have no claim entries,
 * so a lookup derives a missing entry, but never an organisation's.
 */
export class Claims {
  readonly #parts: ClaimsParts

  constructor(parts: ClaimsParts) {
    this.#parts = parts
  }

  /** Makes the claims for files that enter a hosted repository. Existing claims cause no write. */
  make(files: readonly ClaimingFile[], cause: ClaimCause): Promise<Result<unknown, Refusal>> {
    const targets = files.flatMap(({ layout, record }) => {
      const directory = layout.artifactDirectory
      const isOwn = record.isBuilt && !isPublicEverywhere(organisationAt(parentOf(directory)))
      return [...targetsClaimedBy(layout), ...(isOwn ? [targetAt('organisation', directory)] : [])]
    })
    return this.#claimAll(targets, { ...cause, check: 'pending' }, isSettledForDeploy)
  }

  /** Makes the claims for a file that is already stored, except claims that were removed. */
  derive(file: LayoutPath, cause: ClaimCause): Promise<Result<unknown, Refusal>> {
    return this.#claimAll(targetsClaimedBy(file), cause, isSettledForDerivation)
  }

  /**
   * Returns the entries of the targets that have one, and derives missing entries from stored
   * files. Each target must be inside the following ones. A group whose claim was removed is exempt
   * from its organisation's claim.
   */
  async find(targets: readonly ClaimTarget[]): Promise<Result<readonly FoundClaim[], Refusal>> {
    const outermost = targets.findLast(({ kind }) => kind !== 'organisation')
    // For an upstream's library, this single round of reads is all that the lookup costs.
    const [holders, ...entries] = await Promise.all([
      outermost ? this.#findHolders(outermost.directory) : ok([]),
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
    const isExempt = found.some(
      ({ target, entry }) => target.kind === 'group' && entry.kind === 'open',
    )
    const exempted = ({ target, entry }: FoundClaim): FoundClaim => ({
      target,
      entry: target.kind === 'organisation' ? { ...entry, kind: 'open' } : entry,
    })
    return ok(isExempt ? found.map(exempted) : found)
  }

  async #claimAll(all: readonly ClaimTarget[], claim: NewClaim, isSettled: IsSettled) {
    // A stage makes no claims: they would hide the upstream's versions before anything is
    // published.
    if (isStageName(claim.repository)) return ok(undefined)
    const targets = new Map(all.map((target) => [target.name, target]))
    const added: string[] = []
    // The local replica is checked first, so a deploy with existing claims does not wait for the
    // claims partition. If it races with the removal of its claim, the deploy counts as earlier.
    const results = await Promise.all(
      [...targets.values()].map(async (target) => {
        if (isSettled(target, await this.#parts.claimStore.readLocal(target))) return ok(undefined)
        added.push(target.name)
        const created = await this.#tryCreate(target, claim)
        if (!created.ok || created.value) return created
        const stored = await this.#parts.claimStore.entry(target).read()
        if (!stored.ok || isSettled(target, stored.value)) return stored
        const entry = await this.#newEntry(target, claim)
        return entry.ok
          ? this.#writeUnlessSettled({ target, entry: entry.value }, isSettled)
          : entry
      }),
    )
    if (claim.check === 'pending') for (const name of added) this.#parts.onPending(name)
    return results.find((each) => !each.ok) ?? ok(undefined)
  }

  /** Creates a first claim without a read. A wider claim needs reads anyway. */
  async #tryCreate(target: ClaimTarget, claim: NewClaim): Promise<Result<boolean, Refusal>> {
    if (target.kind === 'group' || target.kind === 'organisation') return ok(false)
    const entry = await this.#newEntry(target, claim)
    return entry.ok ? this.#parts.claimStore.entry(target).tryCreate(entry.value) : entry
  }

  async #storedOrDerived(
    target: ClaimTarget,
    stored: ClaimEntry | undefined,
    holders: readonly string[],
  ): Promise<Result<ClaimEntry | undefined, Refusal>> {
    if (target.kind === 'organisation' || isSettledForDerivation(target, stored)) return ok(stored)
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

  /** A public upstream that has supplied the target prevents its claim. An in-house one does not. */
  async #newEntry(target: ClaimTarget, claim: NewClaim): Promise<Result<ClaimEntry, Refusal>> {
    const kind = target.kind === 'module' ? 'claimed-module' : 'claimed'
    const entry: ClaimEntry = { ...claim, kind, sharedWith: [] }
    if (target.kind === 'artifact' || target.kind === 'module') return ok(entry)
    const suppliers = await suppliersOf(this.#parts, targetAt('organisation', target.directory))
    if (!suppliers.ok) return suppliers
    const inHouse: ProxyRepository[] = []
    for (const proxy of suppliers.value) {
      if (await isPrivateUpstream(this.#parts.remotes, proxy)) inHouse.push(proxy)
    }
    const others = suppliers.value.filter((proxy) => !inHouse.includes(proxy))
    const isForeign =
      target.kind === 'group'
        ? await isGroupFetched(this.#parts, target, others)
        : ok(others.length > 0)
    if (!isForeign.ok) return isForeign
    if (isForeign.value) return ok({ ...entry, kind: 'foreign', check: undefined })
    const suppliedBy = inHouse.map(({ name, url }) => ({ name, url }))
    return ok(suppliedBy.length > 0 ? { ...entry, suppliedBy } : entry)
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
    const state = await this.#parts.hosting.restoreState()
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
