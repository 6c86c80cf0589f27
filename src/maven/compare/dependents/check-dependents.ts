/** Checks everything that has a library on its class path against the library's new version. */
import type { CheckedDependents } from '../../../api-types/compare.ts'
import { ok } from '../../../base/result.ts'
import type { AdminCall } from '../../../slice/index.ts'
import { formatGa, formatGav } from '../../model/coordinates.ts'
import { compareVersions } from '../../model/version.ts'
import { orRefusal } from '../../store/read-failure.ts'
import { findNeededGrant } from '../needed-grant.ts'
import type { Part } from '../side.ts'
import {
  type CheckerOptions,
  DependentChecker,
  type Target,
  type TargetUser,
} from './dependent-checker.ts'
import {
  DEPENDENTS_MAX,
  type FindUses,
  findDependents,
  identityOf,
  indexScopeOf,
  isCertain,
  usedVersion,
} from './find-dependents.ts'
import { findHiddenUses } from './only.ts'
import { findPomUses } from './pom-users.ts'
import { Results } from './results.ts'

type Context = CheckerOptions &
  Pick<AdminCall, 'progress'> & {
    /** Whether a dependent that is not found could break. */
    readonly isRisky: boolean
    readonly only: readonly string[] | undefined
  }

/** A release job should not fail because another job has just deployed, so it waits for the index. */
const INDEX_ATTEMPTS_MAX = 20
const INDEX_RETRY_MS = 500

export async function checkDependents(context: Context): Promise<Part<CheckedDependents>> {
  const { targets, siblings, ignored, progress, isFromUsed, isRisky, only } = context
  const files = context.files.everywhere()
  const { users, notes, isIndexing } = await findUsers(context)
  const upgraded = new Set([...siblings.keys(), ...targets.map(formatGa)])
  const others = users.filter(({ gav }) => !upgraded.has(formatGa(gav)))
  const behind = others.filter((user) => !isAhead(user, isFromUsed))
  const shown = behind.filter(({ gav }) => !ignored.hidesDependent(formatGav(gav)))
  const wanted = [...Map.groupBy(shown, identityOf).values()]
  // Dependents on the same version share the most jars.
  const byVersion = Map.groupBy(wanted.slice(0, DEPENDENTS_MAX), ([it]) => it && usedVersion(it))
  const queue = [...byVersion.values()].flat()

  const checker = new DependentChecker(context)
  const results = new Results(ignored)
  for (const [done, same] of queue.entries()) {
    progress({ message: 'checking dependents', done, total: queue.length })
    await checkOne(checker, same, results)
  }
  const listed = results.list()

  // The named applications are known to be readable.
  const grant = only ? undefined : findNeededGrant(indexScopeOf(files))
  if (isIndexing) notes.push('Dependents that are still being indexed. Try again in a minute.')
  if (queue.length < wanted.length) {
    notes.push(`Dependents after the first ${DEPENDENTS_MAX}. Select others with --only.`)
  }
  if (grant) notes.push('Any dependents that you do not have permission to read.')
  if (!files.scope.principal.may('deploy')) {
    notes.push('Any running applications that you do not have permission to see.')
  }
  const from = targets[0]?.from.label
  if (!isFromUsed && listed.releases.some(({ requires }) => requires !== from)) {
    notes.push(`What already breaks with ${from}, in dependents that use another version.`)
  }
  const neededGrant = isRisky ? grant : undefined
  const areAllListed = !isIndexing && queue.length === wanted.length && neededGrant === undefined
  const isComplete = areAllListed && listed.releases.every(({ status }) => status !== 'not-checked')
  const ahead = new Set(others.filter(isCertain).map(identityOf))
  for (const user of behind) ahead.delete(identityOf(user))
  return { value: { ...listed, isComplete, neededGrant, totalAhead: ahead.size }, notes }
}

/** Checks a dependent, of which `same` has one entry for each target that it was found for. */
async function checkOne(checker: DependentChecker, same: readonly TargetUser[], results: Results) {
  const dependent = same.find(isCertain) ?? same[0]
  if (dependent === undefined) return
  const known = same.filter(({ uses }) => uses.some(({ kind }) => kind !== 'unknown'))
  const checked =
    known.length > 0 ? await orRefusal(checker.check(dependent, known)) : ok(undefined)
  if (!checked.ok) return results.addUnchecked(dependent, checked.error.detail)
  const doubted = same.filter((it) => !isCertain(it)).flatMap(({ uses }) => uses)
  const problem = doubted.find(({ kind }) => kind === 'unknown')?.problem
  if (problem !== undefined) results.addUnchecked(dependent, problem, checked.value)
  else if (checked.value) results.add(dependent, checked.value)
}

async function findUsers(context: Context) {
  const users: TargetUser[] = []
  const notes: string[] = []
  let isIndexing = false
  for (const target of context.targets) {
    const found = await findWhenIndexed(context, target, context.isRisky && !isIndexing)
    for (const dependent of found.dependents) users.push({ ...dependent, target })
    notes.push(...found.notes)
    isIndexing ||= found.isIndexing
  }
  return { users, notes, isIndexing }
}

async function findWhenIndexed(context: Context, target: Target, mayWait: boolean) {
  const { files, pause, progress, only } = context
  const all = files.everywhere()
  for (let attempt = 1; ; attempt++) {
    const found = await findDependents(all, target, { only })
    if (!found.isIndexing || !mayWait || attempt === INDEX_ATTEMPTS_MAX) {
      const findUses = await unindexedUsesOf(context, target)
      return findUses ? findDependents(all, target, { only, findUses }) : found
    }
    progress({ message: 'waiting for recent deploys to be indexed' })
    await files.parts.sleep(INDEX_RETRY_MS)
    await pause()
  }
}

async function unindexedUsesOf(context: Context, target: Target): Promise<FindUses | undefined> {
  if (target.role === 'pom') return findPomUses(context, target)
  return context.only && context.isRisky ? findHiddenUses(context.files.everywhere()) : undefined
}

/** Reports whether a dependent is past this upgrade, as a user of 2.0 is past the release 1.0.1. */
function isAhead(user: TargetUser, isFromUsed: boolean): boolean {
  const { from, to } = user.target
  const used = usedVersion(user)
  if (used === undefined || to.version === undefined) return false
  const order = compareVersions(used, to.version)
  if (isFromUsed && to.origin !== 'local') return order >= 0
  return order > 0 && from.version !== undefined && compareVersions(used, from.version) > 0
}
