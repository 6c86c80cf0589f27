/** Checks everything that has a library on its class path against the library's new version. */
import type { CheckedDependents } from '../../../api-types/compare.ts'
import { mayBreak } from '../../../api-types/compare-text.ts'
import type { AdminCall } from '../../../slice/index.ts'
import { formatGav } from '../../model/coordinates.ts'
import { compareVersions } from '../../model/version.ts'
import { orRefusal } from '../../store/read-failure.ts'
import type { Ignored } from '../ignored.ts'
import { findNeededGrant } from '../needed-grant.ts'
import type { Part, Side } from '../side.ts'
import { type CheckerOptions, DependentChecker } from './dependent-checker.ts'
import {
  DEPENDENTS_MAX,
  type Dependent,
  findDependents,
  indexScopeOf,
  isCertain,
  usedVersion,
} from './find-dependents.ts'
import { Results } from './results.ts'

type Context = CheckerOptions &
  Pick<AdminCall, 'progress'> & {
    readonly from: Side
    readonly to: Side
    readonly ignored: Ignored
  }

/** A release job should not fail because another job has just deployed, so it waits for the index. */
const INDEX_ATTEMPTS_MAX = 20
const INDEX_RETRY_MS = 500

export async function checkDependents(context: Context): Promise<Part<CheckedDependents>> {
  const { files, from, compared, siblings, ignored, progress } = context
  const isFromUsed = context.compareFrom !== undefined
  const isRisky = mayBreak({ api: compared?.api, isFromUsed })
  const { dependents, notes, isIndexing } = await findWhenIndexed(context, isRisky)
  const others = dependents.filter(({ gav }) => !siblings.has(`${gav.groupId}:${gav.artifactId}`))
  const behind = others.filter((dependent) => !isAhead(context, dependent))
  const wanted = behind.filter(({ gav }) => !ignored.hidesDependent(formatGav(gav)))
  const queue = [...Map.groupBy(wanted.slice(0, DEPENDENTS_MAX), usedVersion).values()].flat()

  const checker = new DependentChecker(context)
  const results = new Results(ignored)
  for (const [done, dependent] of queue.entries()) {
    progress({ message: 'checking dependents', done, total: queue.length })
    const { observe, finish } = results.begin(dependent)
    const isUser = await orRefusal(checker.check(dependent, observe))
    if (!isUser.ok) finish(isUser.error.detail)
    else if (isUser.value) finish()
  }
  const listed = results.list()

  const grant = findNeededGrant(indexScopeOf(files))
  if (isIndexing) notes.push('Dependents that are still being indexed.')
  if (queue.length < wanted.length) notes.push(`Dependents after the first ${DEPENDENTS_MAX}.`)
  if (grant) notes.push('Any dependents that you do not have permission to read.')
  if (!files.scope.principal.may('deploy')) {
    notes.push('Any running applications that you do not have permission to see.')
  }
  if (!isFromUsed && listed.releases.some(({ requires }) => requires !== from.label)) {
    notes.push(`What already breaks with ${from.label}, in dependents that use another version.`)
  }
  notes.push(
    "Relocated copies, the library's own calls, and the dependents' older releases and tests.",
  )
  const neededGrant = isRisky ? grant : undefined
  const areAllListed = !isIndexing && queue.length === wanted.length && neededGrant === undefined
  const isComplete = areAllListed && listed.releases.every(({ status }) => status !== 'not-checked')
  const totalAhead = others.filter((it) => isCertain(it) && isAhead(context, it)).length
  return { value: { ...listed, isComplete, neededGrant, totalAhead }, notes }
}

async function findWhenIndexed({ files, library, pause, progress }: Context, mayWait: boolean) {
  for (let attempt = 1; ; attempt++) {
    const found = await findDependents(files, library)
    if (!found.isIndexing || !mayWait || attempt === INDEX_ATTEMPTS_MAX) return found
    progress({ message: 'waiting for recent deploys to be indexed' })
    await files.parts.sleep(INDEX_RETRY_MS)
    await pause()
  }
}

/** Reports whether a dependent is past this upgrade, as a user of 2.0 is past the release 1.0.1. */
function isAhead({ from, to, compareFrom }: Context, dependent: Dependent): boolean {
  const used = usedVersion(dependent)
  if (used === undefined || to.version === undefined) return false
  const order = compareVersions(used, to.version)
  if (compareFrom !== undefined && to.origin !== 'local') return order >= 0
  return order > 0 && from.version !== undefined && compareVersions(used, from.version) > 0
}
