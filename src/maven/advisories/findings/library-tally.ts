/** Aggregates the open findings by library, with the upgrades that fix them. */
import type { AdvisorySummary, Finding } from '../../../api-types/advisories.ts'
import { compareSeverities } from '../../../api-types/advisories-text.ts'
import type { ListedLibrary } from '../../../api-types/findings.ts'
import { libraryKeyOf, libraryOf } from '../../../api-types/upgrades-text.ts'
import { parseGav } from '../../model/coordinates.ts'
import { sortVersions } from '../../model/version.ts'
import { compareAdvisories } from '../osv/advisory-set.ts'
import type { Matcher } from '../osv/matcher.ts'

/**
 * Maximum number of artifacts named per finding or library. `aether affected` lists all of them.
 */
export const ARTIFACTS_SHOWN = 10

type Row = {
  readonly first: Finding
  readonly advisories: Map<string, AdvisorySummary>
  readonly versions: Set<string>
  readonly running: Set<string>
  readonly artifacts: string[]
  totalArtifacts: number
  totalVersions: number
}

/** Findings per library. Callers must pass only open findings. */
export class LibraryTally {
  readonly #rows = new Map<string, Row>()

  addRunning(findings: readonly Finding[], slice: string): void {
    for (const row of this.#addToRows(findings)) row.running.add(slice)
  }

  /**
   * Returns a function that adds the findings of some versions of a hosted artifact. The artifact
   * is counted once per library, however often the function is called.
   */
  ofArtifact(artifact: string): (findings: readonly Finding[], versionCount: number) => void {
    const counted = new Set<Row>()
    return (findings, versionCount) => {
      for (const row of this.#addToRows(findings)) {
        row.totalVersions += versionCount
        if (counted.has(row)) continue
        counted.add(row)
        if (row.totalArtifacts < ARTIFACTS_SHOWN) row.artifacts.push(artifact)
        row.totalArtifacts += 1
      }
    }
  }

  /**
   * Lists the libraries by severity, worst first. Within a severity, running libraries come first.
   */
  libraries(matcher: Matcher): ListedLibrary[] {
    return Array.from(this.#rows.values(), (row) => toListedLibrary(matcher, row)).sort(
      (a, b) =>
        compareSeverities(a.severity, b.severity) ||
        runningFirst(a, b) ||
        a.library.localeCompare(b.library, 'en'),
    )
  }

  /** Adds the findings to the rows of their libraries, and returns these rows. */
  #addToRows(findings: readonly Finding[]): Set<Row> {
    const rows = new Set<Row>()
    for (const finding of findings) {
      const key = libraryKeyOf(finding)
      const row = this.#rows.get(key) ?? emptyRow(finding)
      this.#rows.set(key, row)
      row.advisories.set(finding.advisory.id, finding.advisory)
      row.versions.add(parseGav(finding.component).version)
      rows.add(row)
    }
    return rows
  }
}

type WithRunning = Pick<ListedLibrary, 'running'>

/** Compares rows so that those with a running slice sort first. */
export function runningFirst(a: WithRunning, b: WithRunning): number {
  const rank = ({ running }: WithRunning) => (running.length > 0 ? 0 : 1)
  return rank(a) - rank(b)
}

function emptyRow(first: Finding): Row {
  return {
    first,
    advisories: new Map(),
    versions: new Set(),
    running: new Set(),
    artifacts: [],
    totalArtifacts: 0,
    totalVersions: 0,
  }
}

function toListedLibrary(matcher: Matcher, row: Row): ListedLibrary {
  const { first, totalArtifacts, totalVersions } = row
  const library = libraryOf(first.component)
  const advisories = [...row.advisories.values()].sort(compareAdvisories)
  return {
    library,
    isProbable: first.isProbable,
    severity: (advisories[0] ?? first.advisory).severity,
    advisories,
    upgrades: sortVersions(row.versions).map((it) => matcher.upgradeOf(`${library}:${it}`)),
    running: [...row.running].sort(),
    artifacts: row.artifacts.sort(),
    totalArtifacts,
    totalVersions,
  }
}
