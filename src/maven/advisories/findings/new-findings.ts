/** What a set finds in running and lately released versions that an earlier set did not. */
import type { AdvisorySummary, Finding } from '../../../api-types/advisories.ts'
import type { AdvisoryAlert } from '../../../slice/index.ts'
import { formatGav, type Gav } from '../../model/coordinates.ts'
import { baseVersionOf, isSnapshot } from '../../model/version.ts'
import type { Scope } from '../../policy/access/scope.ts'
import { orThrow } from '../../store/read-failure.ts'
import type { ContentsService } from '../contents/contents-service.ts'
import { type Holder, type HolderGroup, holdersIn } from '../contents/holdings.ts'
import { namesOf } from '../osv/advisory.ts'
import { type AdvisorySet, compareAdvisories } from '../osv/advisory-set.ts'
import type { Matcher } from '../osv/matcher.ts'
import { isOpen } from './checked.ts'
import { hostedHolders } from './hosted-holders.ts'

export type Alert = {
  readonly advisory: AdvisorySummary
  readonly running: AdvisoryAlert['running'][number][]
  readonly released: AdvisoryAlert['released'][number][]
}

export type NewsQuery = {
  readonly scope: Scope
  readonly baseline: AdvisorySet
  readonly releasedSinceMs: number
  readonly signal: AbortSignal
}

/** One alert for each advisory, worst first. Rejects with `ReadFailure`. */
export async function findNews(
  contents: ContentsService,
  matcher: Matcher,
  { scope, baseline, releasedSinceMs, signal }: NewsQuery,
): Promise<Alert[]> {
  // A record that gains a version is news for that version. A second record of a flaw is none.
  const newsIn = (library: Gav, product?: Gav): Finding[] => {
    const name = `${library.groupId}:${library.artifactId}`
    const known = baseline.match(name, baseVersionOf(library.version))
    const knownNames = new Set(known.flatMap(({ advisory }) => namesOf(advisory)))
    return matcher
      .findings([library], product)
      .filter((it) => isOpen(it) && !namesOf(it.advisory).some((each) => knownNames.has(each)))
  }
  const alerts = new Map<string, Alert>()
  const alertOf = (advisory: AdvisorySummary) => {
    const alert = alerts.get(advisory.id) ?? { advisory, running: [], released: [] }
    alerts.set(advisory.id, alert)
    return alert
  }

  const { slices } = orThrow(await contents.running(scope))
  for (const {
    blueprint,
    slice,
    artifact,
    contents: { components },
  } of slices) {
    const itself = components.find(({ evidence }) => evidence === 'itself')
    for (const { advisory, component, fixedIn } of components.flatMap((it) => newsIn(it, itself))) {
      alertOf(advisory).running.push({ blueprint, slice, artifact, component, fixedIn })
    }
  }

  orThrow(await contents.catchUp(scope))
  const isWanted = (library: Gav) => newsIn(library).length > 0
  const query = { scope, set: matcher.set, isWanted, signal }
  for await (const groups of hostedHolders(contents, query)) {
    const reported = new Set<string>()
    for (const holder of lateReleases(groups, releasedSinceMs)) {
      const { groupId, artifactId, repository, holding } = holder
      for (const { advisory, component, fixedIn } of newsIn(holding, holder)) {
        const key = `${advisory.id} ${repository} ${groupId}:${artifactId}`
        if (reported.has(key)) continue
        reported.add(key)
        alertOf(advisory).released.push({
          repository,
          artifact: formatGav(holder),
          component,
          fixedIn,
        })
      }
    }
  }
  return [...alerts.values()].sort((a, b) => compareAdvisories(a.advisory, b.advisory))
}

/** The latest first. */
function lateReleases(groups: readonly HolderGroup[], sinceMs: number): Holder[] {
  return groups
    .flatMap((group) => {
      const versions = group.versions.filter(
        (it) => it.updatedMs >= sinceMs && !isSnapshot(it.version),
      )
      return holdersIn({ ...group, versions })
    })
    .sort((a, b) => b.updatedMs - a.updatedMs)
}
