/** Text of upgrade advice, shared by the command line and the console. */
import { showCount } from '../base/text.ts'
import type { Finding } from './advisories.ts'
import { abbreviateList } from './advisories-text.ts'
import type { Upgrade } from './findings.ts'

/** Returns the `g:a` of `g:a:v`. */
export function libraryOf(component: string): string {
  return component.split(':', 2).join(':')
}

/** Returns the `v` of `g:a:v`. */
function versionOf(component: string): string {
  return component.split(':').slice(2).join(':')
}

/**
 * Returns a grouping key that separates a library's probable findings from its certain findings.
 */
export function libraryKeyOf({ component, isProbable = false }: Finding): string {
  return `${libraryOf(component)} ${isProbable}`
}

/** Versions of a library that share the same upgrade advice. */
export type UpgradeStep = {
  /** The affected versions, such as `2.13.0, 2.14.1`. */
  readonly from: string
  readonly to: string | undefined
  /** A note that the upgrade leaves advisories unfixed, or that no fix is known. */
  readonly caveat: string | undefined
}

/** Returns the distinct families of a library's upgrades. */
export function familiesIn(upgrades: readonly Upgrade[]): NonNullable<Upgrade['family']>[] {
  const families = upgrades.flatMap(({ family }) => family ?? [])
  return [...new Map(families.map((it) => [JSON.stringify(it), it])).values()]
}

export function upgradeSteps(upgrades: readonly Upgrade[]): UpgradeStep[] {
  const byTarget = Map.groupBy(upgrades, ({ to }) => to)
  return Array.from(byTarget, ([to, group]) => {
    const from = abbreviateList(
      group.map(({ component, blocked }) => versionOf(component) + (blocked ? ' (blocked)' : '')),
    )
    if (to === undefined) return { from, to, caveat: 'no fix is known' }
    // The count depends only on the target version, so it is the same for the whole group.
    const unfixed = group[0]?.unfixed ?? 0
    if (unfixed === 0) return { from, to, caveat: undefined }
    return { from, to, caveat: `${showCount(unfixed, 'advisory', 'advisories')} without a fix` }
  })
}

/** Formats upgrades, such as `2.11.0 → 2.12.2; 2.14.1 → 2.17.1 (1 advisory without a fix)`. */
export function describeUpgrades(upgrades: readonly Upgrade[]): string {
  const describe = ({ from, to, caveat }: UpgradeStep) => {
    const versions = to === undefined ? from : `${from} → ${to}`
    return caveat === undefined ? versions : `${versions} (${caveat})`
  }
  return upgradeSteps(upgrades).map(describe).join('; ')
}
