/** Joins components with the advisories and the dismissals that are in force. */
import type { Exemption, Finding, SetStatus } from '../../../api-types/advisories.ts'
import { NO_ADVISORIES } from '../../../api-types/advisories-text.ts'
import type { Upgrade } from '../../../api-types/findings.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { formatGav, type Gav } from '../../model/coordinates.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { baseVersionOf, sortVersions } from '../../model/version.ts'
import { namesOf, summaryOf } from './advisory.ts'
import { type AdvisorySet, compareAdvisories, type IndexedAdvisory } from './advisory-set.ts'
import type { Dismissals } from './dismissals.ts'

export type MatcherOptions = {
  readonly set: AdvisorySet
  /** Undefined while there is no set: then `set` is empty. */
  readonly status: SetStatus | undefined
  readonly dismissals: Dismissals
  readonly exemptions?: readonly Exemption[]
  readonly nowMs: () => number
}

export class Matcher {
  readonly set: AdvisorySet
  readonly status: SetStatus | undefined
  readonly dismissals: Dismissals
  readonly #exemptUntilMs: ReadonlyMap<string, number>
  readonly #nowMs: () => number

  constructor({ set, status, dismissals, exemptions = [], nowMs }: MatcherOptions) {
    this.set = set
    this.status = status
    this.dismissals = dismissals
    this.#exemptUntilMs = new Map(exemptions.map((it) => [it.component, it.untilMs]))
    this.#nowMs = nowMs
  }

  /** Whether a version is exempt from refusal. That has no effect on its findings. */
  isExempt(library: Gav): boolean {
    return this.#nowMs() < (this.#exemptUntilMs.get(formatGav(library)) ?? 0)
  }

  /** The advisories of one flaw, by an id or alias in any letter case. Never an empty list. */
  find(name: string): Result<readonly IndexedAdvisory[], Refusal> {
    if (this.status === undefined) return err(refusal('not-found', NO_ADVISORIES))
    const named = this.set.find(name.trim())
    const inForce = named.filter(({ isWithdrawn }) => !isWithdrawn)
    if (inForce.length > 0) return ok(inForce)
    if (named.length > 0) return err(refusal('not-found', `${name} was withdrawn by its authors.`))
    const day = new Date(this.status.newestMs).toISOString().slice(0, 10)
    const detail =
      `Advisory ${name} was not found among the ${this.status.records} loaded advisories. ` +
      `The newest is dated ${day}. To get newer advisories: aether advisories update. ` +
      'OSV does not include unreviewed CVEs. To check such a CVE, search for the affected library.'
    return err(refusal('not-found', detail))
  }

  /**
   * Worst first, and one for each component and flaw. `product` is the version that has the
   * components: its dismissals count, and those of each component itself. A component with an
   * empty group is known only by the name of its file, and has probable findings.
   */
  findings(components: Iterable<Gav>, product?: Gav): Finding[] {
    const byComponent = new Map<string, Finding[]>()
    for (const component of components) {
      const found =
        component.groupId === ''
          ? this.#probableOf(component, product)
          : this.#findingsOf(component, product)
      if (found.length > 0) byComponent.set(formatGav(component), found)
    }
    return [...byComponent.values()]
      .flat()
      .sort((a, b) => compareAdvisories(a.advisory, b.advisory))
  }

  /**
   * Finds the lowest version above `g:a:v` that has no advisory with a fix. A fix may have
   * advisories of its own, which move the version further.
   */
  upgradeOf(component: string): Upgrade {
    const [groupId = '', artifactId = '', start = ''] = component.split(':')
    let to: string | undefined
    for (;;) {
      const matches = this.set.match(`${groupId}:${artifactId}`, to ?? baseVersionOf(start))
      const next = sortVersions(matches.flatMap(({ fixedIn }) => fixedIn ?? [])).at(-1)
      if (next === undefined) break
      // Guava's advisories name its Android flavor, which sorts first.
      to = start.endsWith('-jre') ? next.replace(/-android$/, '-jre') : next
    }
    const left = this.#findingsOf({ groupId, artifactId, version: to ?? start }, undefined)
    return { component, to, unfixed: left.length }
  }

  #probableOf({ artifactId, version }: Gav, product: Gav | undefined): Finding[] {
    return this.set
      .groupsOf(artifactId)
      .flatMap((groupId) => this.#findingsOf({ groupId, artifactId, version }, product))
      .map((finding) => ({ ...finding, isProbable: true }))
  }

  #findingsOf(component: Gav, product: Gav | undefined): Finding[] {
    const { groupId, artifactId } = component
    const version = baseVersionOf(component.version)
    const matches = this.set.match(`${groupId}:${artifactId}`, version)
    if (matches.length === 0) return []
    const nowMs = this.#nowMs()
    const findings: Finding[] = []
    const reported = new Set<string>()
    for (const { advisory, fixedIn } of matches) {
      const names = namesOf(advisory)
      // A second record of a flaw adds nothing, unless it is of a further CVE too.
      const isNews = names.some((name) => name.startsWith('CVE-') && !reported.has(name))
      if (!isNews && names.some((name) => reported.has(name))) continue
      for (const name of names) reported.add(name)
      const dismissal =
        (product && this.dismissals.of(advisory, product, nowMs)) ??
        this.dismissals.of(advisory, { groupId, artifactId, version }, nowMs)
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
