/** Runs all checks before a stage is published, and collects every error in one pass. */

import type { StageChecks, StageFault } from '../../api-types/stages.ts'
import { ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import { describePermission, type Principal } from '../../slice/index.ts'
import { StoredNeeds } from '../dependencies/stored-needs.ts'
import { findUnknownModules } from '../lifecycle/promotion/modules.ts'
import { type AdvisoryGateParts, checkAdvisories } from '../lifecycle/publication/advisory-gate.ts'
import { analyzeReleaseNeeds } from '../lifecycle/publication/module-needs.ts'
import {
  amountOf,
  type CopyRequest,
  type ModulePlan,
  mapModules,
  moduleName,
  type PlanParts,
  planModule,
  type SourceModule,
} from '../lifecycle/publication/module-plan.ts'
import type { OnProgress } from '../lifecycle/publication/progress.ts'
import type { PlannedModule } from '../lifecycle/publication/publisher.ts'
import type { Refusal } from '../model/refusal.ts'
import { artifactAt } from '../policy/access/group-id.ts'
import type { DownloadPolicy } from '../policy/download-policy.ts'
import type { Repositories } from '../repositories/repository.ts'
import { joinParts } from '../store/whole-versions.ts'
import { type HiddenLibraryParts, hiddenLibraryWarnings } from './hidden-libraries.ts'
import { checkLeftovers } from './leftover-files.ts'
import { withStagePermissions } from './stage-access.ts'
import { checkVersion, type Findings } from './version-checks.ts'

export type CheckParts = PlanParts &
  HiddenLibraryParts &
  AdvisoryGateParts & {
    readonly repositories: Repositories
    readonly policy: DownloadPolicy
  }

export type CheckRequest = CopyRequest &
  StageChecks & {
    readonly principal: Principal
    readonly modules: readonly SourceModule[]
    readonly onProgress: OnProgress
  }

type Verdict = { readonly faults: readonly StageFault[]; readonly warnings: readonly string[] }

export type CheckedStage = Verdict & { readonly modules: readonly PlannedModule[] }

export const EMPTY_STAGE_FAULT: StageFault = {
  kind: 'empty',
  detail: 'Nothing was deployed to the stage.',
}

/** Dependency level of a module that is not in the dependency graph. Real levels start at 1. */
export const NO_LEVEL = 0

export async function checkStage(
  parts: CheckParts,
  request: CheckRequest,
): Promise<Result<CheckedStage, Refusal>> {
  const { from, to, modules, allowSnapshots, onProgress } = request
  if (modules.length === 0) return ok({ modules: [], faults: [EMPTY_STAGE_FAULT], warnings: [] })
  onProgress({ message: 'checking' })
  const principal = withStagePermissions(request.principal, from)
  const versions = joinParts(modules).flatMap(({ artifactDirectory, version }) =>
    version === undefined ? [] : { artifactDirectory, version },
  )
  const [plans, needs, unknownModules, quotaCheck] = await Promise.all([
    mapModules(modules, (module) => planModule(parts, request, module)),
    analyzeReleaseNeeds(
      { stored: new StoredNeeds(parts).addStages([from]), repositories: parts.repositories },
      {
        from: from.name,
        to: to.name,
        versions,
        isVisible: (repository, artifactDirectory) =>
          principal.may('read', { repository, ...artifactAt(artifactDirectory) }),
      },
    ),
    findUnknownModules(parts.store, from.name, versions),
    // The files already count against the quota, but the quota may have been lowered since.
    parts.admission.checkQuota(to, 0),
  ])
  if (!plans.ok) return plans
  if (!needs.ok) return needs
  if (!unknownModules.ok) return unknownModules
  if (!quotaCheck.ok && quotaCheck.error.kind !== 'quota') return quotaCheck
  const advisories = await checkAdvisories(parts, { ...request, principal })
  if (!advisories.ok) return advisories
  const contents = await checkContents(parts, request, plans.value)
  if (!contents.ok) return contents
  const { levels, missing, snapshots, unread } = needs.value
  const faults = [
    ...faultsOfKind('incomplete', contents.value.faults),
    ...plans.value.flatMap((plan) => faultsOf(plan, to.name)),
    ...faultsOfKind('rule', quotaCheck.ok ? [] : [quotaCheck.error.detail]),
    ...faultsOfKind('missing', missing),
    ...faultsOfKind('snapshot', allowSnapshots ? [] : snapshots),
    ...faultsOfKind('advisory', advisories.value.faults),
  ]
  return ok({
    modules: plans.value.map((plan) => {
      const level = levels.get(moduleName(plan)) ?? NO_LEVEL
      return { ...plan, level, audited: amountOf(plan.files) }
    }),
    faults: withoutDuplicates(faults),
    warnings: [
      ...unknownModules.value.map(
        (parent) =>
          `${moduleName(parent)} declares modules that may be missing from the stage: ${parent.modules.join(', ')}.`,
      ),
      ...(allowSnapshots ? snapshots : []),
      ...unread,
      ...contents.value.warnings,
      ...advisories.value.warnings,
    ],
  })
}

/** Finds problems that the destination would accept, but that may break the builds of consumers. */
async function checkContents(
  parts: CheckParts,
  { from, principal, modules }: CheckRequest,
  plans: readonly ModulePlan[],
): Promise<Result<Findings, Refusal>> {
  const wholeVersions = joinParts(modules)
  const artifacts = wholeVersions.flatMap(({ version, artifactDirectory }) =>
    version === undefined ? [] : artifactDirectory,
  )
  const unlisted = new Set(plans.filter(({ incomplete }) => incomplete).map(moduleName))
  const [versionFindings, libraryWarnings] = await Promise.all([
    mapModules(wholeVersions, (module) => {
      const isUnlisted = unlisted.has(moduleName(module))
      return checkVersion(parts.store, from.name, { ...module, isUnlisted })
    }),
    hiddenLibraryWarnings(parts, principal, artifacts),
  ])
  if (!versionFindings.ok) return versionFindings
  if (!libraryWarnings.ok) return libraryWarnings
  const all = [...versionFindings.value, checkLeftovers(plans)]
  return ok({
    faults: all.flatMap(({ faults }) => faults),
    warnings: [...all.flatMap(({ warnings }) => warnings), ...libraryWarnings.value],
  })
}

/**
 * Returns the errors of one module. Any existing file of the version counts as a conflict, so only
 * one of two competing stages can be published.
 */
function faultsOf(plan: ModulePlan, destination: string): readonly StageFault[] {
  const { version, presence, refusals, clashes } = plan
  const name = moduleName(plan)
  const deleteCommand = `aether delete ${shellWord(name)} --modules --repository ${shellWord(destination)}`
  const existsMessage = `'${destination}' already has ${name}. Release a new version. If nobody uses the existing version, an administrator can delete it: ${deleteCommand}`
  const isTaken = version !== undefined && presence !== 'absent'
  const brokenRules = refusals.map(({ needed, detail }) =>
    needed === undefined ? detail : `It needs permission to ${describePermission(needed)}.`,
  )
  const conflicts = isTaken ? [existsMessage] : clashes.map(({ detail }) => detail)
  return [...faultsOfKind('rule', brokenRules), ...faultsOfKind('exists', conflicts)]
}

function withoutDuplicates(faults: readonly StageFault[]): readonly StageFault[] {
  const byDetail = new Map(faults.map((fault) => [fault.detail, fault]))
  return [...byDetail.values()]
}

function faultsOfKind(kind: StageFault['kind'], details: readonly string[]): readonly StageFault[] {
  return details.map((detail) => ({ kind, detail }))
}
