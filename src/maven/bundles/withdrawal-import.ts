import { ok, type Result } from '../../base/result.ts'
import { type Manifest, nameOf, type Withdrawn } from '../../bundle-format/index.ts'
import { type LayoutPath, parseLayout } from '../model/layout.ts'
import { checkPath } from '../model/path.ts'
import type { Refusal } from '../model/refusal.ts'
import { parentOf } from '../model/selector.ts'
import type { Member, Repositories } from '../repositories/repository.ts'
import { readEntries, recordIn } from '../store/entry-move.ts'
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

/** A withdrawn file that is still here, with the same bytes. */
type Held = {
  readonly name: string
  readonly repository: Member
  readonly layout: LayoutPath
  readonly entry: Entry
}

/** Moves the files that a part withdraws to the trash, as one deletion. */
export class WithdrawalImport {
  readonly #parts: WithdrawalImportParts

  constructor(parts: WithdrawalImportParts) {
    this.#parts = parts
  }

  /** The names of the files that `take` would remove. */
  async examine(manifest: Manifest): Promise<Result<readonly string[], Refusal>> {
    const due = await this.#due(manifest)
    const held = due.ok ? await this.#held(due.value) : due
    return held.ok ? ok(held.value.map(({ name }) => name)) : held
  }

  async take(manifest: Manifest, actor: Actor<'withdrawal'>): Promise<Result<void, Refusal>> {
    const { store, remover, importedBundles } = this.#parts
    const due = await this.#due(manifest)
    if (!due.ok) return due
    const held = await this.#held(due.value)
    if (!held.ok) return held
    const cause = newRemovalCause(store, actor)
    const versions = Map.groupBy(
      held.value,
      ({ name, layout }) => `${layout.kind} ${parentOf(name)}`,
    )
    for (const some of versions.values()) {
      const { repository, layout } = some[0] as Held
      const version = layout.kind === 'artifact' ? layout.baseVersion : undefined
      const files = { version, files: some.map(({ entry }) => entry) }
      const removed = await remover.removeFiles(repository, layout.artifactDirectory, files, {
        cause,
      })
      if (!removed.ok) return removed
    }
    for (const file of due.value) {
      const noted = await importedBundles.withdraw(file, manifest.createdMs)
      if (!noted.ok) return noted
    }
    return ok(undefined)
  }

  /**
   * Without the files that a later part has brought back. A part withdraws a file once, so that
   * importing it again undoes no restore.
   */
  async #due({
    site,
    withdrawn,
    createdMs,
  }: Manifest): Promise<Result<readonly Withdrawn[], Refusal>> {
    if (withdrawn.length === 0) return ok([])
    const { importedBundles } = this.#parts
    const [newestMs, sets, done] = await Promise.all([
      importedBundles.newestMs(site),
      importedBundles.sets(),
      importedBundles.withdrawals(),
    ])
    if (!newestMs.ok) return newestMs
    if (!sets.ok) return sets
    if (!done.ok) return done
    const keyOf = (file: Withdrawn) => `${file.sha256} ${nameOf(file)}`
    // A part's own list replaces an older one, and lacks what the part withdraws.
    const isNewest = (newestMs.value ?? 0) <= createdMs
    const lists = [...sets.value].filter(([name]) => name !== site || !isNewest)
    const wanted = new Set(lists.flatMap(([, files]) => files.map(keyOf)))
    const isDone = (file: Withdrawn) => {
      const last = done.value.get(nameOf(file))
      return last?.sha256 === file.sha256 && last.createdMs >= createdMs
    }
    return ok(withdrawn.filter((file) => !wanted.has(keyOf(file)) && !isDone(file)))
  }

  async #held(files: readonly Withdrawn[]): Promise<Result<readonly Held[], Refusal>> {
    const { store, repositories } = this.#parts
    const held: Held[] = []
    for (const file of files) {
      const repository = repositories.find(file.repository)
      if (!repository.ok || repository.value.type === 'group' || !checkPath(file.path).ok) continue
      const layout = parseLayout(file.path)
      const { partitionKey, path } = recordKeyOf(file.repository, layout)
      const found = await readEntries(store, partitionKey, [path])
      if (!found.ok) return found
      const [entry] = found.value
      if (entry === undefined || recordIn(entry)?.sums.sha256 !== file.sha256) continue
      held.push({ name: nameOf(file), repository: repository.value, layout, entry })
    }
    return ok(held)
  }
}
