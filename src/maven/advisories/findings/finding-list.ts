/**
 * Lists the findings in running applications and hosted versions, one per advisory and library
 * version.
 */

import type { Finding } from '../../../api-types/advisories.ts'
import { allFindings, compareSeverities } from '../../../api-types/advisories-text.ts'
import type { Coverage } from '../../../api-types/contents.ts'
import { describeCoverage } from '../../../api-types/contents-text.ts'
import type { ListedFinding, ListedLibrary } from '../../../api-types/findings.ts'
import type { Gav } from '../../model/coordinates.ts'
import type { Scope } from '../../policy/access/scope.ts'
import { orThrow } from '../../store/read-failure.ts'
import type { ContentsService } from '../contents/contents-service.ts'
import type { UsingVersionGroup } from '../contents/library-uses.ts'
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
  { scope, parts, isLatestOnly = false, signal }: FindingQuery,
): Promise<FindingList> {
  const tally = new FindingTally()
  const byLibrary = new LibraryTally()
  const runningIncomplete = new Set<string>()
  const running = parts.includes('running') ? orThrow(await contents.running(scope)) : undefined
  for (const slice of running?.slices ?? []) {
    const name = `${slice.blueprint}.${slice.slice}`
    const checked = checkContents(matcher, slice.contents)
    for (const { where: _, ...finding } of allFindings(checked)) tally.addRunning(finding, name)
    byLibrary.addRunning(allFindings(checked).filter(isOpen), name)
    if (checked.doubts.length > 0) runningIncomplete.add(name)
  }

  const hosted = parts.includes('hosted')
    ? await readIndexState(contents, scope, isLatestOnly)
    : undefined
  if (hosted !== undefined) {
    const isWanted = (library: Gav) => matcher.findings([library]).length > 0
    const query = { scope, set: matcher.set, isWanted, signal }
    for await (const groups of scanUsingVersions(contents, query)) {
      addUsingVersions({ tally, byLibrary }, matcher, hosted.keepLatest?.(groups) ?? groups)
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
async function readIndexState(contents: ContentsService, scope: Scope, isLatestOnly: boolean) {
  const { coverage, isIndexing, current } = orThrow(await contents.catchUp(scope))
  const keepLatest = isLatestOnly ? latestVersionFilter(current) : undefined
  return { coverage, isIndexing, keepLatest }
}

const NO_VERSIONS = { versions: 0, notIndexed: 0, incomplete: 0, incompleteArtifacts: [] }

function addUsingVersions(
  { tally, byLibrary }: { readonly tally: FindingTally; readonly byLibrary: LibraryTally },
  matcher: Matcher,
  groups: readonly UsingVersionGroup[],
): void {
  // Groups with the same versions share one array, so each array is split only once.
  const versionSetCache = new Map<UsingVersionGroup['versions'], readonly VersionSet[]>()
  for (const [artifact, artifactGroups] of Map.groupBy(groups, nameOf)) {
    const addToLibraries = byLibrary.ofArtifact(artifact)
    const addToFindings = tally.ofArtifact(artifact)
    for (const group of artifactGroups) {
      const versionSets = versionSetCache.get(group.versions) ?? splitByFindings(matcher, group)
      versionSetCache.set(group.versions, versionSets)
      for (const { gav, versions: versionCount } of versionSets) {
        const findings = matcher.findings([group.use], gav)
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

function nameOf({ groupId, artifactId }: UsingVersionGroup): string {
  return `${groupId}:${artifactId}`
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
