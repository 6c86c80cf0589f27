import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { Principal } from '../../slice/index.ts'
import type { LayoutPath } from '../model/layout.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { isSnapshot } from '../model/version.ts'
import { versionOfFile, withCoordinates } from '../model/version-membership.ts'
import { checkDeploy } from '../policy/access/writable.ts'
import type { HostedRepository, Repositories } from '../repositories/repository.ts'
import {
  type StageRecord,
  type StageStore,
  stageName,
  stageRepository,
} from '../repositories/stage-store.ts'
import type { Tree } from '../store/tree.ts'
import {
  describeClosedStage,
  findDestination,
  mayManage,
  noSuchStage,
  stageAccessDenied,
} from './stage-access.ts'

export type UploadRouterParts = {
  readonly stageStore: StageStore
  readonly repositories: Repositories
  readonly tree: Tree
}

export type StagedUpload = {
  readonly stage: StageRecord
  readonly principal: Principal
  readonly layout: LayoutPath
  /** Repository to which the build sent the upload. Undefined if it used the stage's own URL. */
  readonly addressed: HostedRepository | undefined
}

/**
 * Decides where an upload that names a stage is stored. Invariant: a file of a release enters the
 * stage or is rejected, and a stage holds only files that were addressed to one repository.
 */
export class UploadRouter {
  readonly #parts: UploadRouterParts

  constructor(parts: UploadRouterParts) {
    this.#parts = parts
  }

  /**
   * Returns the stage's private repository, or the addressed repository if the file is not part of
   * a release.
   */
  async route(upload: StagedUpload): Promise<Result<HostedRepository, Refusal>> {
    const { stage, principal, addressed } = upload
    if (addressed === undefined) {
      const destination = findDestination(this.#parts.repositories, principal, stage)
      if (!destination.ok) return destination
      return this.#routeToStage(upload, destination.value)
    }
    const isStaged = await this.#isPartOfRelease(upload, addressed)
    if (!isStaged.ok) return isStaged
    return isStaged.value ? this.#routeToStage(upload, addressed) : ok(addressed)
  }

  /**
   * Rejects a stored upload unless the stage is still open. Publishing closes the stage before its
   * final read of the files, so it includes every confirmed file.
   */
  async confirm(id: string): Promise<Refusal | undefined> {
    const stage = await this.find(id)
    return stage.ok ? rejectUnlessOpen(stage.value) : stage.error
  }

  async find(id: string): Promise<Result<StageRecord, Refusal>> {
    const found = await this.#parts.stageStore.read(id)
    if (!found.ok) return found
    return found.value === undefined ? noSuchStage(id) : ok(found.value.stage)
  }

  async #isPartOfRelease(
    { stage, layout }: StagedUpload,
    addressed: HostedRepository,
  ): Promise<Result<boolean, Refusal>> {
    if (addressed.versions === 'snapshot') return ok(false)
    const file = layout.kind === 'checksum' ? layout.target : layout
    if (isSnapshot(versionOfFile(file)?.version ?? '')) return ok(false)
    if (withCoordinates(file) !== undefined) return ok(true)
    const isDestination = addressed.name === stage.repository
    // A file without coordinates, such as a project site, may go to another repository.
    if (file.kind !== 'metadata') return ok(isDestination || stage.isUnbound === true)
    // Metadata is staged only if the stage has files in its directory. Otherwise it may describe
    // SNAPSHOTs, which bypass the stage.
    return isDestination ? this.#parts.tree.has(stageName(stage.id), file.directory) : ok(false)
  }

  async #routeToStage(
    { stage, principal, layout }: StagedUpload,
    destination: HostedRepository,
  ): Promise<Result<HostedRepository, Refusal>> {
    if (!mayManage(principal, stage)) return err(stageAccessDenied(principal, stage))
    const rejected = rejectUnlessOpen(stage) ?? checkDeploy(principal, destination, layout)
    if (rejected !== undefined) return err(rejected)
    const bound = stage.isUnbound ? await this.#bind(stage.id, destination.name) : ok(stage)
    if (!bound.ok) return bound
    if (bound.value === undefined) return noSuchStage(stage.id)
    if (bound.value.repository !== destination.name) {
      return err(secondRepositoryRefusal(bound.value, destination.name))
    }
    return ok(stageRepository(stage.id, destination))
  }

  /** Sets the destination, unless a concurrent upload has set it first. */
  #bind(id: string, repository: string) {
    return this.#parts.stageStore.update(id, ({ isUnbound }) =>
      isUnbound ? { repository, isUnbound: false } : undefined,
    )
  }
}

function rejectUnlessOpen(stage: StageRecord): Refusal | undefined {
  if (stage.state === 'open') return undefined
  const detail = `The ${describeClosedStage(stage)}. Deploy to a new stage: aether stage open`
  return { ...refusal('read-only', detail), summary: describeClosedStage(stage) }
}

function secondRepositoryRefusal({ id, repository }: StageRecord, other: string): Refusal {
  const summary = `stage ${id} is for '${repository}'; deploy to '${other}' in a separate staged build`
  const detail = `Stage ${id} is for '${repository}', and this upload is for '${other}'. Release these modules separately: aether stage run --repository ${shellWord(other)} -- <build>`
  return { ...refusal('policy', detail), summary }
}
