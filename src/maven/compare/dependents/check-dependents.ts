/** Checks everything that has a library on its class path against the library's new version. */
import type { CheckedDependents } from '../../../api-types/compare.ts'
import type { AdminCall } from '../../../slice/index.ts'
import { formatGav } from '../../model/coordinates.ts'
import { compareVersions } from '../../model/version.ts'
import { orRefusal } from '../../store/read-failure.ts'
import { findNeededGrant } from '../needed-grant.ts'
import { nameOf } from '../resolution/library-files.ts'
import type { Part } from '../side.ts'
import {
  type CheckerOptions,
  DependentChecker,
  type Target,
  type TargetUser,
} from './dependent-checker.ts'
import {
  DEPENDENTS_MAX,
  findDependents,
  identityOf,
  indexScopeOf,
  isCertain,
  usedVersion,
} from './find-dependents.ts'
import { findPomUsers } from './pom-users.ts'
import { Results } from './results.ts'

type Context = CheckerOptions &
  Pick<AdminCall, 'progress'> & {
    /** Whether a dependent that is not found could break. */
    readonly isRisky: boolean
  }

/** A release job should not fail because another job has just deployed, so it waits for the index. */
const INDEX_ATTEMPTS_MAX = 20
const INDEX_RETRY_MS = 500

export async function checkDependents(context: Context): Promise<Part<CheckedDependents>> {
  const { targets, siblings, ignored, progress, isFromUsed, isRisky } = context
  const files = context.files.everywhere()
  const { users, notes, isIndexing } = await findUsers(context)
  const upgraded = new Set([...siblings.keys(), ...targets.map(nameOf)])
  const others = users.filter(({ gav }) => !upgraded.has(nameOf(gav)))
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
    const dependent = same.find(isCertain) ?? same[0]
    if (dependent === undefined) continue
    const checked = await orRefusal(checker.check(dependent, same))
    if (!checked.ok) results.addUnchecked(dependent, checked.error.detail)
    else if (checked.value) results.add(dependent, checked.value)
  }
  const listed = results.list()

  const grant = findNeededGrant(indexScopeOf(files))
  if (isIndexing) notes.push('Dependents that are still being indexed.')
  if (queue.length < wanted.length) notes.push(`Dependents after the first ${DEPENDENTS_MAX}.`)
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

async function findWhenIndexed(
  { files, pause, progress }: Context,
  target: Target,
  mayWait: boolean,
) {
  const all = files.everywhere()
  for (let attempt = 1; ; attempt++) {
    const found = await findDependents(all, target)
    if (!found.isIndexing || !mayWait || attempt === INDEX_ATTEMPTS_MAX) {
      return target.role === 'pom' ? findPomUsers(all, target, pause, progress) : found
    }
    progress({ message: 'waiting for recent deploys to be indexed' })
    await files.parts.sleep(INDEX_RETRY_MS)
    await pause()
  }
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
