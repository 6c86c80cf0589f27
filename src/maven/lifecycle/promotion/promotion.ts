import { err, ok, type Result } from '../../../base/result.ts'
import { retryOnConflict } from '../../../base/retry-on-conflict.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { parentOf, versionName } from '../../model/selector.ts'
import { isSnapshot } from '../../model/version.ts'
import type { RecentFiles } from '../../policy/usage/recent-files.ts'
import type { Quotas } from '../../repositories/quotas.ts'
import type { HostedRepository } from '../../repositories/repository.ts'
import { type Amount, essentialsFirst, NOTHING } from '../../store/entry-move.ts'
import { partsOfVersion, readWholeVersion } from '../../store/whole-versions.ts'
import type { Actor } from '../../write/entry-points.ts'
import {
  amountOf,
  isNew,
  type ModulePlan,
  mapModules,
  planModule,
  type SourceModule,
} from '../publication/module-plan.ts'
import type { OnProgress } from '../publication/progress.ts'
import { type Published, Publisher, type PublisherParts } from '../publication/publisher.ts'
import { CopyWrite, FILES_PER_WRITE } from '../publication/version-copy.ts'
import type { Build } from './modules.ts'

export type PromotionParts = PublisherParts & {
  readonly quotas: Quotas
  readonly recentFiles: RecentFiles
}

export type PromotionRequest = Build & {
  readonly from: HostedRepository
  readonly to: HostedRepository
  readonly actor: Actor<'promotion'>
  readonly isDryRun: boolean
  readonly onProgress: OnProgress
}

/** A promoted version. `isNew` is false if the destination already had all its files. */
export type Promoted = Amount & { readonly artifact: string; readonly isNew: boolean }

/** The copy plan for a version that is complete, and that the destination accepts. */
export type Plan = {
  readonly artifactDirectory: string
  readonly promoted: Promoted
  readonly sources: readonly SourceModule[]
  readonly own: ModulePlan
  /** Plans for files outside Maven's layout, in the version directory and its subdirectories. */
  readonly others: readonly ModulePlan[]
}

type OrderedPlan = Plan & { readonly level: number }

/** Dependency level of each version. See `ReleaseNeeds.levels`. */
type Ordering = { readonly levels: ReadonlyMap<string, number> }

/** Files outside Maven's layout are published before the versions, whose levels start at 1. */
const OTHER_FILES_LEVEL = 0

const CONTENDED = err(refusal('unavailable', 'Other requests are writing this version. Try again.'))

/** Copies releases from one hosted repository to another. The source keeps them. */
export class Promotion {
  readonly #parts: PromotionParts

  constructor(parts: PromotionParts) {
    this.#parts = parts
  }

  /** Promotes all artifacts or none, if their plans pass `check`. It is safe to repeat. */
  async promote<Checked extends Ordering, Failure>(
    request: PromotionRequest,
    check: (plans: readonly Plan[]) => Promise<Result<Checked, Failure>>,
  ): Promise<Result<Checked & { readonly artifacts: readonly Promoted[] }, Refusal | Failure>> {
    const { version, artifactDirectories, to, isDryRun } = request
    if (isSnapshot(version)) {
      return err(refusal('policy', `Only releases can be promoted, and ${version} is a SNAPSHOT.`))
    }
    return retryOnConflict(CONTENDED, async () => {
      const planned = await mapModules(artifactDirectories, (each) => this.#plan(request, each))
      if (!planned.ok) return planned
      const checked = await check(planned.value)
      if (!checked.ok) return checked
      const plans = planned.value
        .map((plan) => ({ ...plan, level: checked.value.levels.get(plan.promoted.artifact) ?? 1 }))
        .sort((a, b) => a.level - b.level)
      const modules = plans.flatMap(({ own, others }) => [own, ...others])
      const files = modules.flatMap((module) => module.files)
      const { bytes } = amountOf(files.filter(isNew))
      const fits = bytes > 0 ? await this.#parts.admission.checkQuota(to, bytes) : ok(undefined)
      if (!fits.ok) return fits
      for (const { from, stored } of isDryRun ? [] : files) {
        const held = await this.#parts.recentFiles.handOut(from, stored.record)
        if (held !== undefined) return err(held)
      }
      const written = isDryRun ? ok('checked') : await this.#write(request, plans, bytes)
      if (!written.ok) return written
      if (written.value === 'conflict') return 'conflict'
      return ok({ ...checked.value, artifacts: plans.map((plan) => plan.promoted) })
    })
  }

  async #plan(
    request: PromotionRequest,
    artifactDirectory: string,
  ): Promise<Result<Plan, Refusal>> {
    const { from, version } = request
    const artifact = versionName(artifactDirectory, version)
    const found = await readWholeVersion(
      this.#parts,
      { repository: from.name, artifactDirectory },
      version,
    )
    if (!found.ok) return found
    const sources = partsOfVersion(artifactDirectory, { version, files: found.value })
    const [first, ...rest] = sources
    if (first === undefined) {
      const groupAndArtifact = artifact.slice(0, -`:${version}`.length)
      const command = `aether versions ${shellWord(groupAndArtifact)} --repository ${shellWord(from.name)}`
      return err(
        refusal(
          'not-found',
          `'${from.name}' does not contain ${artifact}. List the available versions: ${command}`,
        ),
      )
    }
    const own = await this.#planChecked(request, first)
    if (!own.ok) return own
    const others: ModulePlan[] = []
    for (const part of rest) {
      const other = await this.#planChecked(request, part)
      if (!other.ok) return other
      others.push(other.value)
    }
    const files = [own.value, ...others].flatMap((module) => module.files)
    const promoted = { artifact, ...amountOf(files), isNew: files.some(isNew) }
    return ok({ artifactDirectory, promoted, sources, own: own.value, others })
  }

  /**
   * Plans the copy of a module. Fails if the module is incomplete, or if the destination rejects a
   * file or has it with different content.
   */
  async #planChecked(request: PromotionRequest, module: SourceModule) {
    const plan = await planModule(this.#parts, request, module)
    if (!plan.ok) return plan
    const problem = plan.value.incomplete ?? plan.value.refusals[0] ?? plan.value.clashes[0]
    return problem === undefined ? plan : err(problem)
  }

  #write(request: PromotionRequest, plans: readonly OrderedPlan[], newBytes: number) {
    const onlyPlan = plans.length === 1 ? plans[0] : undefined
    // A version without Maven file names gets no completion mark, so it needs a publication even if
    // it is the only version.
    if (onlyPlan?.own.version !== undefined) return this.#copy(request, onlyPlan)
    return this.#publish(request, plans, newBytes)
  }

  async #publish(
    { actor, from, to, onProgress }: PromotionRequest,
    plans: readonly OrderedPlan[],
    newBytes: number,
  ): Promise<Published> {
    const { quotas } = this.#parts
    let chargedBytes = 0
    const published = await new Publisher(this.#parts).publish({
      repository: to.name,
      source: from.name,
      actor,
      modules: plans.flatMap(({ promoted, level, own, others }) => [
        { ...own, level, audited: auditedAmount(promoted) },
        ...others.map((other) => ({ ...other, level: OTHER_FILES_LEVEL, audited: NOTHING })),
      ]),
      async confirm() {
        const charged = await quotas.charge(to, newBytes)
        if (charged.ok) chargedBytes = newBytes
        return charged.ok ? ok(true) : charged
      },
      onProgress,
    })
    if (published.ok && published.value === 'conflict') await quotas.charge(to, -chargedBytes)
    return published
  }

  /**
   * Copies a single version without the journal. It needs no separate commit point, because its
   * last write contains the POM, the main file and the completion mark.
   */
  async #copy({ actor, from, to, version }: PromotionRequest, { promoted, own, others }: Plan) {
    const { store, tree, admission } = this.#parts
    const { artifactDirectory, plugin } = own
    // The first batch of a module has its POM and main file. It is written last, with the mark.
    const writes = [...others, own].flatMap((module) =>
      essentialsFirst(module.files, (file) => file.to.path, FILES_PER_WRITE)
        .map((batch, at) => {
          const versionToMark = at === 0 ? module.version : undefined
          return new CopyWrite(store, module.artifactDirectory, batch, versionToMark)
        })
        .reverse(),
    )
    const summary = {
      repository: to.name,
      artifactDirectory,
      version,
      path: `${artifactDirectory}/${version}`,
      ...auditedAmount(promoted),
      note: `from ${from.name}`,
    }
    const admitted = await admission.admit({ actor, repository: to, writes, summary })
    await Promise.all(writes.map((write) => write.end()))
    if (!admitted.ok || admitted.value === 'conflict') return admitted
    if (plugin === undefined) return admitted
    const added = await tree.addPlugin(to.name, parentOf(artifactDirectory), plugin)
    return added.ok ? admitted : added
  }
}

function auditedAmount({ files, bytes, isNew }: Promoted): Amount {
  return isNew ? { files, bytes } : NOTHING
}
