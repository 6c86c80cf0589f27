/** Applies the dependency and advisory checks of stages to a promotion. */
import type { PromotionChecks } from '../../../api-types/lifecycle.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { showCount } from '../../../base/text.ts'
import type { Principal, Problem } from '../../../slice/index.ts'
import type { Need } from '../../dependencies/needs.ts'
import { type Needed, StoredNeeds } from '../../dependencies/stored-needs.ts'
import type { Refusal } from '../../model/refusal.ts'
import { isSnapshot } from '../../model/version.ts'
import { artifactAt } from '../../policy/access/group-id.ts'
import { membersOf } from '../../repositories/repository.ts'
import { type AdvisoryGateParts, checkAdvisories } from '../publication/advisory-gate.ts'
import { analyzeReleaseNeeds } from '../publication/module-needs.ts'
import { findLeftBehind, findMissingModules, type PromotedBuild } from './left-behind.ts'
import type { Plan, PromotionRequest } from './promotion.ts'

type CheckRequest = PromotionRequest & PromotionChecks & { readonly principal: Principal }

/** The kinds of errors that an option turns into warnings, and the advice for each. */
const OVERRIDES = [
  {
    kind: 'missing',
    option: 'allowMissingDependencies',
    next: 'Promote or deploy the dependencies first, or add --allow-missing-dependencies.',
  },
  {
    kind: 'snapshot',
    option: 'allowSnapshots',
    next: 'Depend on releases instead of SNAPSHOTs, or add --allow-snapshots.',
  },
  {
    kind: 'module',
    option: 'allowMissingModules',
    next: 'Promote the managed modules first, or add --modules. If they are skipped on purpose, add --allow-missing-modules.',
  },
] as const

type Fault = {
  readonly kind: (typeof OVERRIDES)[number]['kind'] | 'advisory'
  readonly detail: string
}

export type CheckedPromotion = {
  /** Dependency level of each version. See `ReleaseNeeds.levels`. */
  readonly levels: ReadonlyMap<string, number>
  readonly leftBehind: readonly Needed[]
  readonly warnings: readonly string[]
}

/**
 * Collects all errors of a promotion. What the destination has already cannot fail, so that a
 * repeated promotion succeeds.
 */
export async function checkPromotion(
  parts: AdvisoryGateParts,
  request: CheckRequest,
  plans: readonly Plan[],
): Promise<Result<CheckedPromotion, Refusal | Problem>> {
  const stored = new StoredNeeds(parts)
  const build = promotedBuildOf(parts, request)
  const unpublished = plans.filter(
    ({ promoted, own }) => promoted.isNew && own.presence !== 'listed',
  )
  const needs = await checkNeeds(parts, stored, build, unpublished)
  if (!needs.ok) return needs
  const modules = plans.flatMap(({ promoted, sources }) => (promoted.isNew ? sources : []))
  const isGated = request.failOn !== undefined && modules.length > 0
  const advisories = isGated ? await checkAdvisories(parts, { ...request, modules }) : undefined
  if (advisories?.ok === false) return advisories
  const { levels, unread, faults } = needs.value
  const isAllowed = ({ kind }: Fault) =>
    OVERRIDES.some((each) => each.kind === kind && request[each.option])
  const errors = [
    ...faults.filter((fault) => !isAllowed(fault)),
    ...faultsOfKind('advisory', advisories?.value.faults ?? []),
  ]
  if (errors.length > 0) return err(faultsProblem(errors))
  const leftBehind = await findLeftBehind(stored, build, () => true)
  if (!leftBehind.ok) return leftBehind
  const warnings = [...faults.map(({ detail }) => detail), ...unread]
  return ok({ levels, leftBehind: leftBehind.value, warnings })
}

function promotedBuildOf(
  { repositories }: AdvisoryGateParts,
  request: CheckRequest,
): PromotedBuild {
  const { version, artifactDirectories, from, to, principal } = request
  const members = repositories
    .all()
    .map(membersOf)
    .filter((each) => each.some(({ name }) => name === to.name))
  const byName = new Map(members.flat().map((member) => [member.name, member]))
  byName.delete(from.name)
  return {
    version,
    artifactDirectories,
    from: from.name,
    to: to.name,
    served: [...byName.values()],
    isVisible: (repository, artifactDirectory) =>
      principal.may('read', { repository, ...artifactAt(artifactDirectory) }),
  }
}

async function checkNeeds(
  { repositories }: AdvisoryGateParts,
  stored: StoredNeeds,
  whole: PromotedBuild,
  modules: readonly Plan[],
) {
  const { version, from, to } = whole
  const directoryOf = ({ artifactDirectory }: Plan) => artifactDirectory
  const build = { ...whole, artifactDirectories: modules.map(directoryOf) }
  const versions = build.artifactDirectories.map((artifactDirectory) => ({
    artifactDirectory,
    version,
  }))
  const release = { ...build, versions, ownsHostedArtifacts: true }
  const needs = await analyzeReleaseNeeds({ stored, repositories }, release)
  if (!needs.ok) return needs
  const leftBehind = await findLeftBehind(stored, build, isRequiredRelease)
  if (!leftBehind.ok) return leftBehind
  const poms = modules.filter(isParentOrBom).map(directoryOf)
  const missingModules = await findMissingModules(stored, build, poms)
  if (!missingModules.ok) return missingModules
  const { levels, missing, snapshots, unread } = needs.value
  const describe = (all: readonly Needed[], state: string) =>
    all.map(({ artifact, reason }) => `${artifact}, ${reason}, ${state}.`)
  const faults = [
    ...faultsOfKind('missing', describe(leftBehind.value, `is in '${from}', but not in '${to}'`)),
    ...faultsOfKind('missing', missing),
    ...faultsOfKind('snapshot', snapshots),
    ...faultsOfKind('module', describe(missingModules.value, `would be missing from '${to}'`)),
  ]
  return ok({ levels, unread, faults })
}

/** A SNAPSHOT cannot be promoted, and is an error of its own kind. */
function isRequiredRelease({ isTransitive, version }: Need): boolean {
  return isTransitive && !isSnapshot(version)
}

/** A library inherits its parent's managed versions, but its consumers do not use them. */
function isParentOrBom({ own }: Plan): boolean {
  return own.files.some(({ stored }) => stored.record.packaging === 'pom')
}

function faultsOfKind(kind: Fault['kind'], details: readonly string[]): readonly Fault[] {
  return details.map((detail) => ({ kind, detail }))
}

function faultsProblem(faults: readonly Fault[]) {
  const advice = OVERRIDES.filter(({ kind }) => faults.some((it) => it.kind === kind))
  return {
    status: 409,
    title: 'Release has errors',
    kind: 'promotion-faults',
    detail: `Nothing was promoted, since the release has ${showCount(faults.length, 'error')}:`,
    faults,
    ...(advice.length > 0 && { next: advice.map(({ next }) => next).join(' ') }),
  }
}
