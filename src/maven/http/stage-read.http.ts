import { ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { Exchange, Principal } from '../../slice/index.ts'
import { type LayoutPath, parseLayout } from '../model/layout.ts'
import type { RequestPath } from '../model/path.ts'
import { forbidden, type Refusal, refusal } from '../model/refusal.ts'
import { groupIdOfFile, mayUseFile } from '../policy/access/group-id.ts'
import { findReadableForFile, withoutHiddenMetadata } from '../policy/access/readable.ts'
import type { Reader } from '../read/reader.ts'
import {
  type HostedRepository,
  hostedOf,
  membersOf,
  type Repositories,
  type Repository,
} from '../repositories/repository.ts'
import { isActiveStage, type StageRecord, stageRepository } from '../repositories/stage-store.ts'
import { describeClosedStage, withStagePermissions } from '../stages/stage-access.ts'
import type { FactSource } from '../store/facts.ts'
import { recordKeyOf } from '../store/partition-key.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import { FileSender } from './file-sender.http.ts'

export type StageReadParts = {
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly facts: FactSource
  readonly repositories: Repositories
  readonly reader: Reader
}

type Handled = Promise<Refusal | undefined>

/**
 * Serves staged files to principals that may read them in the destination repository. Downloads are
 * not counted.
 */
export class StageReadHttp {
  readonly #parts: StageReadParts
  readonly #sender: FileSender

  constructor(parts: StageReadParts) {
    this.#parts = parts
    this.#sender = new FileSender(parts.store)
  }

  /** Serves a file from the stage only. */
  async read(exchange: Exchange, stage: StageRecord, { path, isDirectory }: RequestPath): Handled {
    const layout = parseLayout(path)
    const { id, repository } = stage
    if (!mayUseFile(exchange.principal, 'read', repository, layout))
      return forbidden({ action: 'read', repository, groupId: groupIdOfFile(layout) })
    if (!isActiveStage(stage)) return stageClosedError(stage)
    if (isDirectory || path === '') {
      const detail = `A stage has no directory listings. See: aether stage show ${shellWord(id)}`
      return refusal('not-found', detail)
    }
    const staged = this.#repositoryOf(stage)
    return this.#send(exchange, staged, staged, layout)
  }

  /**
   * Serves a file from the stage overlaid on the target repository. `passOn` serves that repository
   * without the stage.
   */
  async readView(
    exchange: Exchange,
    stage: StageRecord,
    target: RequestPath,
    passOn: () => Handled,
  ): Handled {
    const { principal } = exchange
    if (!isActiveStage(stage)) return stageClosedError(stage)
    if (target.isDirectory || target.path === '') return passOn()
    const layout = parseLayout(target.path)
    if (!mayUseFile(principal, 'read', stage.repository, layout)) return passOn()
    const staged = this.#repositoryOf(stage)
    const source = await this.#findSource(principal, staged, target.repository, layout)
    if (!source.ok) return source.error
    return source.value ? this.#send(exchange, staged, source.value, layout) : passOn()
  }

  /**
   * Returns the repository to serve the path from, or undefined if the stage does not affect the
   * path. The files of a staged version, and the version list of its artifact, are not requested
   * from an upstream.
   */
  async #findSource(
    principal: Principal,
    staged: HostedRepository,
    name: string,
    layout: LayoutPath,
  ): Promise<Result<Repository | undefined, Refusal>> {
    const { store, tree, facts, repositories } = this.#parts
    const file = layout.kind === 'checksum' ? layout.target : layout
    if (file.kind === 'other') {
      const found = await store.file(recordKeyOf(staged.name, file))
      if (!found.ok) return found
      return ok(found.value === undefined ? undefined : staged)
    }
    const stagedFacts = await facts.of(staged.name, file.artifactDirectory)
    if (!stagedFacts.ok) return stagedFacts
    const { files } = stagedFacts.value
    if (file.kind === 'artifact') {
      const hasVersion = files.some(({ baseVersion }) => baseVersion === file.baseVersion)
      return ok(hasVersion ? staged : undefined)
    }
    const hasDirectory = await tree.has(staged.name, file.directory)
    if (!hasDirectory.ok) return hasDirectory
    if (!hasDirectory.value) return ok(undefined)
    const underlying = findReadableForFile(repositories, principal, name, file)
    if (!underlying.ok) return ok(staged)
    // Publishing will claim the artifact and hide its upstream versions, so hide them here too.
    const underlyingMembers =
      files.length > 0 ? hostedOf(underlying.value) : membersOf(underlying.value)
    return ok({ type: 'group', name, members: [staged, ...underlyingMembers] })
  }

  async #send(
    exchange: Exchange,
    staged: HostedRepository,
    source: Repository,
    layout: LayoutPath,
  ): Handled {
    const { store, reader } = this.#parts
    const principal = withStagePermissions(exchange.principal, staged)
    const visible = await withoutHiddenMetadata(store, principal, source, layout)
    if (!visible.ok) return visible.error
    if (layout.kind === 'checksum') {
      const sum = await reader.checksum(visible.value, layout)
      return sum.ok ? this.#sender.checksum(exchange, sum.value) : sum.error
    }
    if (layout.kind === 'metadata') {
      const generated = await reader.metadata(visible.value, layout)
      return generated.ok ? this.#sender.metadata(exchange, generated.value) : generated.error
    }
    const file = await reader.file(visible.value, layout, 'uncounted')
    if (!file.ok) return file.error
    return this.#sender.file(exchange, { ...file.value, isFinal: false }, layout.path)
  }

  #repositoryOf({ id, repository }: StageRecord): HostedRepository {
    return stageRepository(id, this.#parts.repositories.hostedOrRemoved(repository))
  }
}

function stageClosedError(stage: StageRecord): Refusal {
  return {
    ...refusal('not-found', `The ${describeClosedStage(stage)}.`),
    summary: describeClosedStage(stage),
  }
}
