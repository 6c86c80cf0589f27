import { ok, type Result } from '../../base/result.ts'
import { type Manifest, nameOf, type WithdrawnFile } from '../../bundle-format/index.ts'
import { type LayoutPath, parseLayout } from '../model/layout.ts'
import { checkPath } from '../model/path.ts'
import type { Refusal } from '../model/refusal.ts'
import { parentOf } from '../model/selector.ts'
import type { Member, Repositories } from '../repositories/repository.ts'
import { decodeEntryRecord, readEntries } from '../store/entry-move.ts'
import { recordKeyOf } from '../store/partition-key.ts'
import type { ArtifactStore, Entry } from '../store/store.ts'
import type { Actor } from '../write/entry-points.ts'
import { newRemovalCause } from '../write/removal.ts'
import type { Remover } from '../write/trash/remover.ts'
import type { ImportedBundles } from './imported-bundles.ts'

export type WithdrawalImportParts = {
  readonly repositories: Repositories
  readonly store: ArtifactStore
  readonly remover: Remover
  readonly importedBundles: ImportedBundles
}

/** A withdrawn file that this server still stores with the same content. */
type LocalFile = {
  readonly name: string
  readonly repository: Member
  readonly layout: LayoutPath
  readonly entry: Entry
}

/** Moves the files that a bundle part withdraws to the trash, as one deletion. */
export class WithdrawalImport {
  readonly #parts: WithdrawalImportParts

  constructor(parts: WithdrawalImportParts) {
    this.#parts = parts
  }

  /** Returns the names of the files that `importFrom` would remove. */
  async examine(manifest: Manifest): Promise<Result<readonly string[], Refusal>> {
    const pending = await this.#pendingWithdrawals(manifest)
    if (!pending.ok) return pending
    const local = await this.#findLocal(pending.value)
    return local.ok ? ok(local.value.map(({ name }) => name)) : local
  }

  async importFrom(manifest: Manifest, actor: Actor<'withdrawal'>): Promise<Result<void, Refusal>> {
    const { store, remover, importedBundles } = this.#parts
    const pending = await this.#pendingWithdrawals(manifest)
    if (!pending.ok) return pending
    const local = await this.#findLocal(pending.value)
    if (!local.ok) return local
    const cause = newRemovalCause(store, actor)
    const filesByVersion = Map.groupBy(
      local.value,
      ({ name, layout }) => `${layout.kind} ${parentOf(name)}`,
    )
    for (const versionFiles of filesByVersion.values()) {
      const { repository, layout } = versionFiles[0] as LocalFile
      const version = layout.kind === 'artifact' ? layout.baseVersion : undefined
      const files = { version, files: versionFiles.map(({ entry }) => entry) }
      const removed = await remover.removeFiles(repository, layout.artifactDirectory, files, {
        cause,
      })
      if (!removed.ok) return remover.acknowledge<void>(cause, removed)
    }
    const acknowledged = await remover.acknowledge(cause, ok(undefined))
    if (!acknowledged.ok) return acknowledged
    for (const file of pending.value) {
      const recorded = await importedBundles.withdraw(file, manifest.createdMs)
      if (!recorded.ok) return recorded
    }
    return ok(undefined)
  }

  /**
   * Returns the part's withdrawals that still apply. A file is kept if it is in the file list of a
   * later part or of another site. Each withdrawal applies only once, so that importing a part
   * again does not undo a restore from the trash.
   */
  async #pendingWithdrawals({
    site,
    withdrawn,
    createdMs,
  }: Manifest): Promise<Result<readonly WithdrawnFile[], Refusal>> {
    if (withdrawn.length === 0) return ok([])
    const { importedBundles } = this.#parts
    const [newestMs, sets, applied] = await Promise.all([
      importedBundles.newestMs(site),
      importedBundles.sets(),
      importedBundles.withdrawals(),
    ])
    if (!newestMs.ok) return newestMs
    if (!sets.ok) return sets
    if (!applied.ok) return applied
    const keyOf = (file: WithdrawnFile) => `${file.sha256} ${nameOf(file)}`
    // If this part is the newest, ignore the site's stored list. The part's own list replaces it,
    // and does not contain the withdrawn files.
    const isNewest = (newestMs.value ?? 0) <= createdMs
    const supersededSite = isNewest ? site : undefined
    const lists = [...sets.value].filter(([name]) => name !== supersededSite)
    const wanted = new Set(lists.flatMap(([, files]) => files.map(keyOf)))
    const isApplied = (file: WithdrawnFile) => {
      const last = applied.value.get(nameOf(file))
      return last?.sha256 === file.sha256 && last.createdMs >= createdMs
    }
    return ok(withdrawn.filter((file) => !wanted.has(keyOf(file)) && !isApplied(file)))
  }

  async #findLocal(
    files: readonly WithdrawnFile[],
  ): Promise<Result<readonly LocalFile[], Refusal>> {
    const { store, repositories } = this.#parts
    const local: LocalFile[] = []
    for (const file of files) {
      const repository = repositories.find(file.repository)
      if (!repository.ok || repository.value.type === 'group' || !checkPath(file.path).ok) continue
      const layout = parseLayout(file.path)
      const { partitionKey, path } = recordKeyOf(file.repository, layout)
      const found = await readEntries(store, partitionKey, [path])
      if (!found.ok) return found
      const [entry] = found.value
      if (entry === undefined || decodeEntryRecord(entry)?.sums.sha256 !== file.sha256) continue
      local.push({ name: nameOf(file), repository: repository.value, layout, entry })
    }
    return ok(local)
  }
}
