/** Matches components against the advisories, and applies the active dismissals. */

import type { AdvisorySetStatus, Exemption, Finding } from '../../../api-types/advisories.ts'
import { NO_ADVISORIES } from '../../../api-types/advisories-text.ts'
import type { Upgrade } from '../../../api-types/findings.ts'
import { oncePerObject } from '../../../base/once-per-object.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { formatUtcDate } from '../../../base/timestamp.ts'
import { formatGa, formatGav, type Gav } from '../../model/coordinates.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { baseVersionOf, sortVersions } from '../../model/version.ts'
import { namesOf, summaryOf } from './advisory.ts'
import { type AdvisorySet, compareAdvisories, type IndexedAdvisory } from './advisory-set.ts'
import type { Dismissals } from './dismissals.ts'

export type MatcherOptions = {
  readonly set: AdvisorySet
  /** Undefined if no advisories are loaded. `set` is then empty. */
  readonly status: AdvisorySetStatus | undefined
  readonly dismissals: Dismissals
  readonly exemptions?: readonly Exemption[]
  readonly nowMs: () => number
}

const expiriesOf = oncePerObject(
  (all: readonly Exemption[]) => new Map(all.map(({ component, untilMs }) => [component, untilMs])),
)

export class Matcher {
  readonly set: AdvisorySet
  readonly status: AdvisorySetStatus | undefined
  readonly dismissals: Dismissals
  readonly #exemptions: readonly Exemption[]
  readonly #nowMs: () => number

  constructor({ set, status, dismissals, exemptions = [], nowMs }: MatcherOptions) {
    this.set = set
    this.status = status
    this.dismissals = dismissals
    this.#exemptions = exemptions
    this.#nowMs = nowMs
  }

  /**
   * Reports whether a version is exempt from the `refuse` setting. Its findings are not affected.
   */
  isExempt(library: Gav): boolean {
    return this.#nowMs() < (expiriesOf(this.#exemptions).get(formatGav(library)) ?? 0)
  }

  /**
   * Returns the advisories of one vulnerability by ID or alias, ignoring case. Fails if there are
   * none.
   */
  find(name: string): Result<readonly IndexedAdvisory[], Refusal> {
    if (this.status === undefined) return err(refusal('not-found', NO_ADVISORIES))
    const named = this.set.find(name.trim())
    const active = named.filter(({ isWithdrawn }) => !isWithdrawn)
    if (active.length > 0) return ok(active)
    if (named.length > 0) return err(refusal('not-found', `${name} was withdrawn by its authors.`))
    const day = formatUtcDate(this.status.newestMs)
    const detail =
      `Advisory ${name} was not found among the ${this.status.records} loaded advisories. ` +
      `The newest is dated ${day}. To get newer advisories: aether advisories update. ` +
      'OSV does not include unreviewed CVEs. To check such a CVE, search for the affected library.'
    return err(refusal('not-found', detail))
  }

  /**
   * Returns one finding per component and vulnerability, worst first. `product` is the version that
   * contains the components. Both its dismissals and each component's own dismissals apply. A
   * component with an empty groupId is known only by its file name, so its findings are marked
   * `isProbable`.
   */
  findings(components: Iterable<Gav>, product?: Gav): Finding[] {
    const byComponent = new Map<string, Finding[]>()
    for (const component of components) {
      const found =
        component.groupId === ''
          ? this.#probableFindingsOf(component, product)
          : this.#findingsOf(component, product)
      if (found.length > 0) byComponent.set(formatGav(component), found)
    }
    return [...byComponent.values()]
      .flat()
      .sort((a, b) => compareAdvisories(a.advisory, b.advisory))
  }

  /**
   * Follows the fixed versions upwards from `g:a:v`, because a fixed version may have advisories of
   * its own. `to` is the first version without a fixable advisory. It is undefined if `g:a:v` is
   * already such a version.
   */
  upgradeOf(component: string): Upgrade {
    const [groupId = '', artifactId = '', currentVersion = ''] = component.split(':')
    let to: string | undefined
    for (;;) {
      const candidate = to ?? baseVersionOf(currentVersion)
      const matches = this.set.match(formatGa({ groupId, artifactId }), candidate)
      const next = sortVersions(matches.flatMap(({ fixedIn }) => fixedIn ?? [])).at(-1)
      if (next === undefined) break
      // Guava's advisories name the `-android` flavor as the fix. Users of `-jre` keep theirs.
      to = currentVersion.endsWith('-jre') ? next.replace(/-android$/, '-jre') : next
    }
    const target = { groupId, artifactId, version: to ?? currentVersion }
    const remaining = this.#findingsOf(target, undefined)
    return { component, to, unfixed: remaining.length }
  }

  #probableFindingsOf({ artifactId, version }: Gav, product: Gav | undefined): Finding[] {
    return this.set
      .groupsOf(artifactId)
      .flatMap((groupId) => this.#findingsOf({ groupId, artifactId, version }, product))
      .map((finding) => ({ ...finding, isProbable: true }))
  }

  #findingsOf(component: Gav, product: Gav | undefined): Finding[] {
    const { groupId, artifactId } = component
    const version = baseVersionOf(component.version)
    const matches = this.set.match(formatGa(component), version)
    if (matches.length === 0) return []
    const nowMs = this.#nowMs()
    const findings: Finding[] = []
    const reported = new Set<string>()
    for (const { advisory, fixedIn } of matches) {
      const names = namesOf(advisory)
      // Skip a second record of the same vulnerability, unless it adds another CVE.
      const hasNewCve = names.some((name) => name.startsWith('CVE-') && !reported.has(name))
      const isDuplicate = !hasNewCve && names.some((name) => reported.has(name))
      if (isDuplicate) continue
      for (const name of names) reported.add(name)
      const productDismissal = product && this.dismissals.of(advisory, product, nowMs)
      const dismissal =
        productDismissal ?? this.dismissals.of(advisory, { groupId, artifactId, version }, nowMs)
      findings.push({
        advisory: summaryOf(advisory),
        component: formatGav(component),
        ...(fixedIn !== undefined && { fixedIn }),
        ...(dismissal !== undefined && { dismissal }),
      })
    }
    return findings
  }
}
