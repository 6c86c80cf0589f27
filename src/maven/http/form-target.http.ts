/** Decides whether the files of a Nexus upload form go to a repository or to a stage. */
import { err, ok, type Result } from '../../base/result.ts'
import { type Exchange, maySomewhere } from '../../slice/index.ts'
import { forbidden, type Refusal } from '../model/refusal.ts'
import { findWritable } from '../policy/access/writable.ts'
import { findDestination, noSuchStage } from '../stages/stage-access.ts'
import { UploadRouter, type UploadRouterParts } from '../stages/upload-router.ts'
import type { FormTarget } from '../write/deploy/component-upload.ts'
import { parseStageMarker, parseStageName } from './stage-request.http.ts'

export async function findFormTarget(
  parts: UploadRouterParts,
  { request, principal }: Exchange,
  name: string,
): Promise<Result<FormTarget, Refusal>> {
  const { repositories, stageStore } = parts
  const stageIdInUrl = parseStageName(repositories, name)
  const id = stageIdInUrl ?? parseStageMarker(request)
  if (id !== undefined && !maySomewhere(principal, 'deploy')) return err(forbidden())
  const found = id === undefined ? ok(undefined) : await stageStore.read(id)
  if (!found.ok) return found
  const stage = found.value?.stage
  if (stage === undefined) {
    if (stageIdInUrl) return noSuchStage(stageIdInUrl)
    // A stage id in the user agent or token is ignored if it is unknown, because a build sends
    // it to every server.
    const writable = findWritable(repositories, principal, name, 'deploy')
    return writable.ok ? ok({ repository: writable.value }) : writable
  }

  const repository = stageIdInUrl
    ? findDestination(repositories, principal, stage)
    : findWritable(repositories, principal, name, 'deploy')
  if (!repository.ok) return repository
  const router = new UploadRouter(parts)
  const addressed = stageIdInUrl ? undefined : repository.value
  return ok({
    repository: repository.value,
    staging: {
      route: (layout) => router.route({ stage, principal, layout, addressed }),
      confirm: () => router.confirm(stage.id),
    },
  })
}
