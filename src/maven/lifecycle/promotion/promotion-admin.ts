/** The admin method behind `aether promote`. */

import type * as z from 'zod/mini'
import { promote } from '../../../api-types/lifecycle.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import {
  type AdminCall,
  type AdminMethod,
  defineAdminMethod,
  type Permission,
  type Principal,
  type Target,
} from '../../../slice/index.ts'
import { forbidden, type Refusal, refusal } from '../../model/refusal.ts'
import { versionName } from '../../model/selector.ts'
import { artifactAt } from '../../policy/access/group-id.ts'
import type { HostedRepository, Repositories } from '../../repositories/repository.ts'
import { clientActor } from '../../write/entry-points.ts'
import type { Outbox } from '../../write/outbox.ts'
import type { AdvisoryGateParts } from '../publication/advisory-gate.ts'
import { type Build, findBuild } from './modules.ts'
import { Promotion, type PromotionParts } from './promotion.ts'
import { checkPromotion } from './promotion-checks.ts'

type Parts = PromotionParts &
  AdvisoryGateParts & {
    readonly outbox: Outbox
  }

/** Returns warnings about the security advisories that affect these versions (`g:a:v`). */
export type WarnOfFindings = (
  versions: readonly string[],
  reader: { readonly principal: Principal; readonly repository: string },
) => Promise<readonly string[]>

export function promotionMethod(parts: () => Parts, warnOfFindings: WarnOfFindings): AdminMethod {
  return defineAdminMethod(promote, async (input, call) => {
    const promoted = await runPromotion(parts(), input, call)
    if (promoted.ok) {
      const { artifacts, warnings } = promoted.value
      const versions = artifacts.map(({ artifact }) => artifact)
      const reader = { principal: call.principal, repository: input.from }
      const findings = await warnOfFindings(versions, reader)
      return ok({ ...promoted.value, warnings: [...warnings, ...findings] })
    }
    // Callers get the kind `policy` for blocks and quotas, as for the destination's other rules.
    const isPolicyError = promoted.error.kind === 'blocked' || promoted.error.kind === 'quota'
    return isPolicyError ? err(refusal('policy', promoted.error.detail)) : promoted
  })
}

async function runPromotion(
  parts: Parts,
  input: z.output<typeof promote.input>,
  { principal, progress, from: address }: AdminCall,
) {
  const { artifact, modules = false, dryRun = false } = input
  const [groupId, requestedArtifactId] = artifact.split(':')
  const artifactId = modules ? undefined : requestedArtifactId
  const findMissingPermission = (target: Target) => {
    const needed: readonly Permission[] = [
      { action: 'read', repository: input.from, groupId: target.groupId },
      { action: 'deploy', repository: input.to, groupId: target.groupId },
    ]
    return needed.find((each) => !principal.may(each.action, { ...each, ...target }))
  }
  const missingPermission = findMissingPermission({ groupId, artifactId })
  if (missingPermission !== undefined) return err(forbidden(missingPermission))
  const from = findHosted(parts.repositories, input.from)
  if (!from.ok) return from
  const to = findHosted(parts.repositories, input.to)
  if (!to.ok) return to
  if (to.value.adminOnly && !principal.may('administer')) return err(forbidden())
  if (input.from === input.to) return err(refusal('invalid', '--from and --to are the same.'))
  const build = await findBuild(parts, input.from, artifact, { withModules: modules })
  if (!build.ok) return build
  if (build.value.artifactDirectories.length === 0)
    return err(refusal('not-found', `'${input.from}' has no ${artifact}.`))
  for (const directory of build.value.artifactDirectories) {
    const missing = findMissingPermission(artifactAt(directory))
    if (missing !== undefined) return err(forbidden(missing))
  }
  const request = {
    ...input,
    ...build.value,
    from: from.value,
    to: to.value,
    isDryRun: dryRun,
    principal,
    actor: clientActor('promotion', principal, address),
    onProgress: progress,
  }
  const promoted = await new Promotion(parts).promote(request, (plans) =>
    checkPromotion(parts, request, plans),
  )
  await parts.outbox.confirm()
  if (!promoted.ok) return promoted
  const { artifacts, leftBehind, warnings } = promoted.value
  return ok({
    from: input.from,
    to: input.to,
    dryRun,
    artifacts,
    leftBehind,
    warnings: [...unknownModuleWarnings(build.value, input.from), ...warnings],
  })
}

function unknownModuleWarnings(
  { version, unknownModules = [] }: Build,
  from: string,
): readonly string[] {
  return unknownModules.map(({ artifactDirectory, modules }) => {
    const heading = `These modules of ${versionName(artifactDirectory, version)} were not found in '${from}'`
    return `${heading}: ${modules.join(', ')}. Aether looks for each module under the listed name, with the groupId and version of the parent. If a module has other coordinates, promote the module separately by its coordinates.`
  })
}

function findHosted(repositories: Repositories, name: string): Result<HostedRepository, Refusal> {
  const found = repositories.find(name)
  if (!found.ok) return found
  if (found.value.type === 'hosted') return ok(found.value)
  const detail = `'${name}' is a ${found.value.type} repository. Promotion only works between hosted repositories.`
  return err(refusal('invalid', detail))
}
