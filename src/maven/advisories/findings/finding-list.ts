/**
 * Lists the findings in running applications and hosted versions, one per advisory and library
 * version.
 */

import type { Finding, Severity } from '../../../api-types/advisories.ts'
import { allFindings, compareSeverities, isAtLeast } from '../../../api-types/advisories-text.ts'
import type { Coverage } from '../../../api-types/contents.ts'
import { describeCoverage } from '../../../api-types/contents-text.ts'
import type { ListedFinding, ListedLibrary } from '../../../api-types/findings.ts'
import { type Ids, idsOf } from '../../model/artifact-ids.ts'
import { formatGa, type Gav } from '../../model/coordinates.ts'
import { refusal } from '../../model/refusal.ts'
import type { Scope } from '../../policy/access/scope.ts'
import { orThrow, ReadFailure } from '../../store/read-failure.ts'
import type { ContentsService } from '../contents/contents-service.ts'
import type { UsingVersionGroup } from '../contents/library-uses.ts'
import { parseSliceGav } from '../contents/names.ts'
import { compareAdvisories } from '../osv/advisory-set.ts'
import type { Matcher } from '../osv/matcher.ts'
import { checkContents, isOpen } from './checked.ts'
import { latestVersionFilter } from './latest-versions.ts'
import { ARTIFACTS_SHOWN, LibraryTally, runningFirst } from './library-tally.ts'
import { scanUsingVersions } from './using-versions.ts'

export type FindingQuery = {
  readonly scope: Scope
  readonly parts: readonly ('running' | 'hosted')[]
  /** Whether to check only the latest version of each hosted artifact. */
  readonly isLatestOnly?: boolean | undefined
  /** The lowest severity to list. */
  readonly severity?: Severity | undefined
  /** A blueprint's name, which includes the artifacts that it runs, or a `g:a` or artifactId. */
  readonly application?: string | undefined
  readonly signal: AbortSignal
}

export type FindingList = {
  /**
   * Sorted by severity, worst first. Within a severity, findings in running applications come
   * first.
   */
  readonly findings: readonly ListedFinding[]
  readonly libraries: readonly ListedLibrary[]
  readonly dismissed: number
  readonly doubts: readonly string[]
  readonly coverage: Coverage | undefined
}

/** Collects the findings in the scope, individually and by library. Rejects with `ReadFailure`. */
export async function findAll(
  contents: ContentsService,
  matcher: Matcher,
  query: FindingQuery,
): Promise<FindingList> {
  const { scope, parts, severity = 'low', application, signal } = query
  const isListed = ({ advisory }: Finding) => isAtLeast(advisory.severity, severity)
  const tally = new FindingTally()
  const byLibrary = new LibraryTally()
  const runningIncomplete = new Set<string>()
  const running = parts.includes('running') ? orThrow(await contents.running(scope)) : undefined
  const slices = (running?.slices ?? []).filter(
    ({ blueprint, artifact }) =>
      blueprint === application || isNamed(parseSliceGav(artifact), application),
  )
  for (const slice of slices) {
    const name = `${slice.blueprint}.${slice.slice}`
    const checked = checkContents(matcher, slice.contents)
    const findings = allFindings(checked).filter(isListed)
    for (const { where: _, ...finding } of findings) tally.addRunning(finding, name)
    byLibrary.addRunning(findings.filter(isOpen), name)
    if (checked.doubts.length > 0) runningIncomplete.add(name)
  }

  const hosted = parts.includes('hosted') ? await readIndexState(contents, query) : undefined
  if (application !== undefined && slices.length === 0 && !hosted?.hasApplication) {
    // An empty list would say that a misspelled application has no findings.
    const kinds = parts.map((part) => PART_NAMES[part]).join(' or ')
    throw new ReadFailure(
      refusal('not-found', `No ${kinds} that you may see is named "${application}".`),
    )
  }
  if (hosted !== undefined) {
    const isWanted = (library: Gav) => matcher.findings([library]).some(isListed)
    const scan = { scope, set: matcher.set, isWanted, signal }
    const deployed = new Set(slices.map(({ artifact }) => formatGa(parseSliceGav(artifact))))
    for await (const all of scanUsingVersions(contents, scan)) {
      const groups = all.filter((it) => isNamed(it, application) || deployed.has(formatGa(it)))
      addUsingVersions(
        { tally, byLibrary },
        matcher,
        hosted.keepLatest?.(groups) ?? groups,
        isListed,
      )
    }
  }
  const doubts = describeCoverage({
    coverage: hosted?.coverage ?? NO_VERSIONS,
    isIndexing: hosted?.isIndexing === true,
    runningIncomplete: [...runningIncomplete],
    isLimited: running?.isHidden === true || !scope.principal.may('read'),
  })
  const { coverage } = hosted ?? {}
  return {
    findings: tally.findings(),
    libraries: byLibrary.libraries(matcher),
    dismissed: tally.dismissed(),
    doubts,
    coverage,
  }
}

/**
 * Returns the index coverage without the artifact lists, which would otherwise stay in memory
 * during the scan.
 */
async function readIndexState(
  contents: ContentsService,
  { scope, isLatestOnly, application }: FindingQuery,
) {
  const { coverage, isIndexing, current } = orThrow(await contents.catchUp(scope))
  const keepLatest = isLatestOnly ? latestVersionFilter(current) : undefined
  const hasApplication = current.some((it) => isNamed(idsOf(it.artifactDirectory), application))
  return { coverage, isIndexing, keepLatest, hasApplication }
}

/** Reports whether an artifact passes the filter `application`. */
function isNamed(ids: Ids, application: string | undefined): boolean {
  return (
    application === undefined || application === ids.artifactId || application === formatGa(ids)
  )
}

const PART_NAMES = { running: 'running application', hosted: 'hosted artifact' }

const NO_VERSIONS = { versions: 0, notIndexed: 0, incomplete: 0, incompleteArtifacts: [] }

function addUsingVersions(
  { tally, byLibrary }: { readonly tally: FindingTally; readonly byLibrary: LibraryTally },
  matcher: Matcher,
  groups: readonly UsingVersionGroup[],
  isListed: (finding: Finding) => boolean,
): void {
  // Groups with the same versions share one array, so each array is split only once.
  const versionSetCache = new Map<UsingVersionGroup['versions'], readonly VersionSet[]>()
  for (const [artifact, artifactGroups] of Map.groupBy(groups, formatGa)) {
    const addToLibraries = byLibrary.ofArtifact(artifact)
    const addToFindings = tally.ofArtifact(artifact)
    for (const group of artifactGroups) {
      const versionSets = versionSetCache.get(group.versions) ?? splitByFindings(matcher, group)
      versionSetCache.set(group.versions, versionSets)
      for (const { gav, versions: versionCount } of versionSets) {
        const findings = matcher.findings([group.use], gav).filter(isListed)
        addToLibraries(findings.filter(isOpen), versionCount)
        addToFindings(findings, versionCount)
      }
    }
  }
}

/** A representative version (`gav`), and the number of versions that have the same findings. */
type VersionSet = { readonly gav: Gav; readonly versions: number }

/**
 * Splits a group's versions into sets with equal findings. Only a version with dismissals can
 * differ.
 */
function splitByFindings(
  { dismissals }: Matcher,
  { groupId, artifactId, versions }: UsingVersionGroup,
): VersionSet[] {
  const gavs = versions.map(({ version }) => ({ groupId, artifactId, version }))
  const sets = Map.groupBy(gavs, (gav) => (dismissals.concerns(gav) ? gav.version : undefined))
  return [...sets.values()].flatMap((set) => (set[0] ? { gav: set[0], versions: set.length } : []))
}

function keyOf({ advisory, component, isProbable = false }: Finding): string {
  return `${advisory.id} ${component} ${isProbable}`
}

type Row = {
  readonly finding: Finding
  readonly running: Set<string>
  readonly artifacts: string[]
  totalArtifacts: number
  totalVersions: number
}

class FindingTally {
  readonly #open = new Map<string, Row>()
  readonly #dismissed = new Set<string>()

  addRunning(finding: Finding, slice: string): void {
    this.#rowOf(finding)?.running.add(slice)
  }

  /**
   * Returns a function that adds the findings of some versions of a hosted artifact. The artifact
   * is counted once per finding, however often the function is called.
   */
  ofArtifact(artifact: string): (findings: readonly Finding[], versionCount: number) => void {
    const counted = new Set<Row>()
    return (findings, versionCount) => {
      for (const finding of findings) {
        const row = this.#rowOf(finding)
        if (row === undefined) continue
        row.totalVersions += versionCount
        if (counted.has(row)) continue
        counted.add(row)
        if (row.totalArtifacts < ARTIFACTS_SHOWN) row.artifacts.push(artifact)
        row.totalArtifacts += 1
      }
    }
  }

  findings(): ListedFinding[] {
    const listed = Array.from(this.#open.values(), ({ finding, running, artifacts, ...totals }) => {
      return { ...finding, running: [...running].sort(), artifacts: artifacts.sort(), ...totals }
    })
    return listed.sort(
      (a, b) =>
        compareSeverities(a.advisory.severity, b.advisory.severity) ||
        runningFirst(a, b) ||
        a.component.localeCompare(b.component, 'en') ||
        compareAdvisories(a.advisory, b.advisory),
    )
  }

  /** Counts the findings that are dismissed wherever they occur. */
  dismissed(): number {
    return [...this.#dismissed].filter((key) => !this.#open.has(key)).length
  }

  /**
   * Returns the finding's row, creating it if needed. A dismissed finding is only counted, and has
   * no row.
   */
  #rowOf(finding: Finding): Row | undefined {
    const key = keyOf(finding)
    if (!isOpen(finding)) {
      this.#dismissed.add(key)
      return undefined
    }
    let row = this.#open.get(key)
    if (row === undefined) {
      row = { finding, running: new Set(), artifacts: [], totalArtifacts: 0, totalVersions: 0 }
      this.#open.set(key, row)
    }
    return row
  }
}
