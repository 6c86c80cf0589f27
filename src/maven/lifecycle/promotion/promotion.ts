import { concurrently } from '../../../base/concurrently.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { retryOnConflict } from '../../../base/retry-on-conflict.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { parseLayout } from '../../model/layout.ts'
import { listedVersions } from '../../model/metadata/metadata.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { parentOf, versionName } from '../../model/selector.ts'
import { isSnapshot } from '../../model/version.ts'
import type { HostedRepository } from '../../repositories/repository.ts'
import { type Amount, essentialsFirst } from '../../store/entry-move.ts'
import { factsIn } from '../../store/facts.ts'
import { partitionKeyOf } from '../../store/partition-key.ts'
import { isQuarantined } from '../../store/record.ts'
import type { ArtifactStore, Entry } from '../../store/store.ts'
import type { Tree } from '../../store/tree.ts'
import { directoriesIn, firstOf, looseFilesOf, versionsIn } from '../../store/walk.ts'
import type { Admission, Admitted } from '../../write/admission.ts'
import type { Actor } from '../../write/entry-points.ts'
import type { Build } from './modules.ts'
import { CopyWrite, FILES_PER_WRITE, type PromotedFile } from './version-copy.ts'

export type PromotionParts = {
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly admission: Admission
}

export type PromotionRequest = Build & {
  readonly from: HostedRepository
  readonly to: HostedRepository
  readonly actor: Actor<'promotion'>
  readonly isDryRun: boolean
  /** Called when a version has appeared at the destination. */
  readonly onPromoted?: () => void
}

/** `isNew` is false when the destination had all its files already. */
export type Promoted = Amount & { readonly artifact: string; readonly isNew: boolean }

/** A version that has passed all checks. */
type Plan = {
  readonly artifactDirectory: string
  readonly files: readonly PromotedFile[]
  /**
   * The files in and below the version's directory that are outside Maven's layout. Each directory
   * has its own partition key.
   */
  readonly otherFiles: readonly PromotedFile[]
  /** The module is only a POM, which others may need. */
  readonly isParent: boolean
}

/** They share their syncs, which keeps the time short in which only a part of a build is there. */
const MODULES_AT_ONCE = 8

/** Makes releases of one hosted repository appear in another. They stay where they were, too. */
export class Promotion {
  readonly #parts: PromotionParts

  constructor(parts: PromotionParts) {
    this.#parts = parts
  }

  /** Checks all artifacts before it writes any. Repeating it completes an interrupted one. */
  async promote(request: PromotionRequest): Promise<Result<readonly Promoted[], Refusal>> {
    const { version, artifactDirectories, to, isDryRun, onPromoted } = request
    if (isSnapshot(version)) {
      return err(refusal('policy', `Only releases are promoted, and ${version} is a SNAPSHOT.`))
    }
    const planned = await mapModules(artifactDirectories, (artifactDirectory) =>
      this.#plan(request, artifactDirectory),
    )
    if (!planned.ok) return planned
    const parents = planned.value.filter(({ isParent }) => isParent)
    const others = planned.value.filter(({ isParent }) => !isParent)
    const bytes = newBytesIn(planned.value.flatMap((plan) => [...plan.files, ...plan.otherFiles]))
    const fits = bytes > 0 ? await this.#parts.admission.checkRoom(to, bytes) : ok(undefined)
    if (!fits.ok) return fits
    for (const plans of isDryRun ? [] : [parents, others]) {
      const done = await mapModules(plans, async (plan) => {
        const committed = await this.#commit(request, plan)
        if (committed.ok) onPromoted?.()
        return committed
      })
      if (!done.ok) return done
    }
    return ok([...parents, ...others].map((plan) => summarize(plan, version)))
  }

  async #plan(
    request: PromotionRequest,
    artifactDirectory: string,
  ): Promise<Result<Plan, Refusal>> {
    const { store } = this.#parts
    const { from, version } = request
    const name = versionName(artifactDirectory, version)
    const found = await firstOf(versionsIn(store, from.name, artifactDirectory, version))
    if (!found.ok) return found
    if (found.value === undefined) {
      const see = `aether versions ${shellWord(name.slice(0, -version.length - 1))} --repository ${shellWord(from.name)}`
      return err(refusal('not-found', `'${from.name}' has no ${name}. See what it has: ${see}`))
    }
    const marked = await store.mark(
      { partitionKey: partitionKeyOf(from.name, artifactDirectory), path: artifactDirectory },
      version,
    )
    if (!marked.ok) return marked
    const facts = factsIn(found.value.files)
    const marks = marked.value.mark === undefined ? [] : [marked.value.mark]
    if (listedVersions(facts, marks).length === 0 || facts.some((it) => it.quarantined)) {
      const why = 'a POM or main file is missing, or a checksum did not match'
      return err(refusal('policy', `${name} is not complete in '${from.name}': ${why}.`))
    }
    const files = await this.#compare(request, artifactDirectory, found.value.files)
    if (!files.ok) return files
    const otherFiles = await this.#otherFilesIn(request, `${artifactDirectory}/${version}`)
    if (!otherFiles.ok) return otherFiles
    const isParent = facts.some(({ packaging }) => packaging === 'pom')
    return ok({ artifactDirectory, files: files.value, otherFiles: otherFiles.value, isParent })
  }

  async #otherFilesIn(
    request: PromotionRequest,
    directory: string,
  ): Promise<Result<readonly PromotedFile[], Refusal>> {
    const { store, tree } = this.#parts
    const files: (readonly PromotedFile[])[] = []
    for await (const below of directoriesIn(tree, request.from.name, directory)) {
      if (!below.ok) return below
      const loose = await firstOf(looseFilesOf(versionsIn(store, request.from.name, below.value)))
      if (!loose.ok) return loose
      const compared = await this.#compare(request, below.value, loose.value?.files ?? [])
      if (!compared.ok) return compared
      files.push(compared.value)
    }
    return ok(files.flat())
  }

  /** Refuses unless each file may be at the destination, and is missing or the same there. */
  async #compare(
    request: PromotionRequest,
    artifactDirectory: string,
    entries: readonly Entry[],
  ): Promise<Result<readonly PromotedFile[], Refusal>> {
    const { store, admission } = this.#parts
    const files: PromotedFile[] = []
    for (const entry of entries) {
      const path = entry.sortKey
      const stored = store.decode(entry)
      const destination = { actor: request.actor, repository: request.to }
      const allowed = admission.check(destination, parseLayout(path), stored.record.sums)
      if (!allowed.ok) return allowed
      const to = { partitionKey: partitionKeyOf(request.to.name, artifactDirectory), path }
      const existing = await store.file(to)
      if (!existing.ok) return existing
      const there = existing.value?.record
      if (there && (there.sums.sha256 !== stored.record.sums.sha256 || isQuarantined(there))) {
        const detail = `'${request.to.name}' has ${path} with other bytes. Releases never change.`
        return err(refusal('exists', detail))
      }
      const from = { partitionKey: partitionKeyOf(request.from.name, artifactDirectory), path }
      files.push({ from, to, stored, existing: existing.value })
    }
    return ok(files)
  }

  async #commit(request: PromotionRequest, first: Plan): Promise<Result<void, Refusal>> {
    const { tree } = this.#parts
    const { from, to } = request
    const { artifactDirectory } = first
    const contended = err(
      refusal('unavailable', 'Other requests are writing this version. Try again.'),
    )
    return retryOnConflict(contended, async (conflicts) => {
      const plan = conflicts === 0 ? ok(first) : await this.#plan(request, artifactDirectory)
      const written = plan.ok ? await this.#write(request, plan.value) : plan
      if (!written.ok) return written
      if (written.value === 'conflict') return 'conflict'
      const plugin = await tree.plugin(from.name, artifactDirectory)
      if (!plugin.ok || plugin.value === undefined) return plugin.ok ? ok(undefined) : plugin
      return tree.addPlugin(to.name, parentOf(artifactDirectory), plugin.value)
    })
  }

  /** The last write has the POM, the main file and the mark. */
  async #write({ actor, from, to, version }: PromotionRequest, plan: Plan): Promise<Admitted> {
    const { store, admission } = this.#parts
    const { artifactDirectory } = plan
    const writesOf = (directory: string, files: readonly PromotedFile[], marked?: string) =>
      essentialsFirst(files, (file) => file.to.path, FILES_PER_WRITE)
        .map((batch, at) => new CopyWrite(store, directory, batch, at === 0 ? marked : undefined))
        .reverse()
    const others = Map.groupBy(plan.otherFiles, (file) => parentOf(file.to.path))
    const writes = [
      ...[...others].flatMap(([directory, files]) => writesOf(directory, files)),
      ...writesOf(artifactDirectory, plan.files, version),
    ]
    const { files, bytes, isNew } = summarize(plan, version)
    const summary = {
      repository: to.name,
      artifactDirectory,
      version,
      path: `${artifactDirectory}/${version}`,
      files: isNew ? files : 0,
      bytes,
      note: `from ${from.name}`,
    }
    const admitted = await admission.admit({ actor, repository: to, writes, summary })
    await Promise.all(writes.map((write) => write.end()))
    return admitted
  }
}

/** The results of `work` in order. After a refusal nothing more is begun. */
async function mapModules<In, Out>(
  modules: readonly In[],
  work: (module: In) => Promise<Result<Out, Refusal>>,
): Promise<Result<readonly Out[], Refusal>> {
  const results: Out[] = []
  let failure: Refusal | undefined
  await concurrently(modules.entries(), MODULES_AT_ONCE, async ([index, module]) => {
    if (failure !== undefined) return
    const done = await work(module)
    if (done.ok) results[index] = done.value
    else failure ??= done.error
  })
  return failure === undefined ? ok(results) : err(failure)
}

function newBytesIn(files: readonly PromotedFile[]): number {
  return bytesIn(files.filter(({ existing }) => existing === undefined))
}

function bytesIn(files: readonly PromotedFile[]): number {
  return files.reduce((sum, { stored }) => sum + stored.record.sizeBytes, 0)
}

function summarize({ artifactDirectory, files, otherFiles }: Plan, version: string): Promoted {
  const all = [...files, ...otherFiles]
  const isNew = all.some(({ existing }) => existing === undefined)
  return {
    artifact: versionName(artifactDirectory, version),
    files: all.length,
    bytes: bytesIn(all),
    isNew,
  }
}
