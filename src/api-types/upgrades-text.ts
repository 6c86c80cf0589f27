/** The words for upgrades that the command line and the console share. */
import { showCount } from '../base/text.ts'
import type { Finding } from './advisories.ts'
import { firstOf } from './advisories-text.ts'
import type { ListedFinding, ListedLibrary, Upgrade } from './findings.ts'

/** Returns the `g:a` of `g:a:v`. */
export function libraryOf(component: string): string {
  return component.split(':', 2).join(':')
}

/** Keeps probable findings apart from the certain findings of the same library. */
export function libraryKeyOf({ component, isProbable = false }: Finding): string {
  return `${libraryOf(component)} ${isProbable}`
}

/** Versions of a library for which the advice is the same. */
export type UpgradeStep = {
  /** `2.13.0, 2.14.1` */
  readonly from: string
  readonly to: string | undefined
  /** What the upgrade leaves open, or that there is no upgrade. */
  readonly caveat: string | undefined
}

export function upgradeSteps(upgrades: readonly Upgrade[]): UpgradeStep[] {
  const alike = Map.groupBy(upgrades, ({ to }) => to)
  return Array.from(alike, ([to, all]) => {
    const from = firstOf(all.map(({ component }) => component.split(':').slice(2).join(':')))
    const unfixed = all[0]?.unfixed ?? 0
    if (to === undefined) return { from, to, caveat: 'no fix is known' }
    const caveat = `${showCount(unfixed, 'advisory', 'advisories')} without a fix`
    return { from, to, caveat: unfixed === 0 ? undefined : caveat }
  })
}

/** `2.11.0 → 2.12.2; 2.14.1 → 2.17.1 (1 advisory without a fix)` */
export function describeUpgrades(upgrades: readonly Upgrade[]): string {
  const describe = ({ from, to, caveat }: UpgradeStep) =>
    (to === undefined ? from : `${from} → ${to}`) + (caveat === undefined ? '' : ` (${caveat})`)
  return upgradeSteps(upgrades).map(describe).join('; ')
}

/** Returns the libraries of a listing. A server before 0.7.0 gives a row for each finding. */
export function librariesIn(listing: {
  readonly findings: readonly ListedFinding[]
  readonly total: number
  readonly libraries?: readonly ListedLibrary[] | undefined
  readonly totalLibraries?: number | undefined
}): { readonly libraries: readonly ListedLibrary[]; readonly total: number } {
  return {
    libraries: listing.libraries ?? listing.findings.map(asLibrary),
    total: listing.totalLibraries ?? listing.total,
  }
}

function asLibrary(finding: ListedFinding): ListedLibrary {
  const { advisory, component, fixedIn, ...affected } = finding
  return {
    ...affected,
    library: libraryOf(component),
    severity: advisory.severity,
    advisories: [advisory],
    upgrades: [{ component, to: fixedIn, unfixed: fixedIn === undefined ? 1 : 0 }],
  }
}
