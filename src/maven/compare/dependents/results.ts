/** Collects the results of the dependents, with those of third-party libraries apart. */
import type {
  BrokenReference,
  CheckedDependent,
  ThirdPartyCaller,
  UncheckedLibrary,
} from '../../../api-types/compare.ts'
import { sha256Hex } from '../../../base/hash.ts'
import { compareText } from '../../../base/text.ts'
import { formatGav } from '../../model/coordinates.ts'
import { FirstItems } from '../classes/steps.ts'
import type { Ignored } from '../ignored.ts'
import type { Observation } from './dependent-checker.ts'
import { type Dependent, usedVersion } from './find-dependents.ts'

/** References listed for each dependent or library, enough to judge the work of an upgrade. */
const REFERENCES_MAX = 50

const STATUS_ORDER = ['affected', 'not-checked', 'unaffected']

const UNCERTAIN = 'The result depends on a supertype outside the jars.'

export class Results {
  readonly #ignored: Ignored
  readonly #releases: CheckedDependent[] = []
  readonly #callers = new Map<string, { dependents: Set<string>; references: References }>()
  readonly #unchecked = new Map<string, { dependents: Set<string>; problem: string }>()

  constructor(ignored: Ignored) {
    this.#ignored = ignored
  }

  /** Begins the result of a dependent, which is listed only after `finish`. */
  begin(dependent: Dependent) {
    const name = formatGav(dependent.gav)
    const references = new References()
    let problem: string | undefined
    const observe = (observation: Observation) => {
      const { kind, library } = observation.owner
      if (kind === 'replaced' || this.#isIgnored(name, observation)) return
      if (kind === 'third-party') this.#addThirdParty(name, library, observation)
      else if ('reference' in observation) references.add({ ...observation.reference, library })
      else problem ??= library ? `${library}: ${observation.problem}` : observation.problem
    }
    const finish = (failure?: string) => {
      const found = references.list()
      const doubt = failure ?? problem ?? (found.totalReferences > 0 ? UNCERTAIN : undefined)
      const status = doubt === undefined ? 'unaffected' : 'not-checked'
      this.#releases.push({
        ...describe(dependent),
        status: references.isCertain ? 'affected' : status,
        ...found,
        problem: references.isCertain ? failure : doubt,
      })
    }
    return { observe, finish }
  }

  list() {
    const rank = ({ status }: CheckedDependent) => STATUS_ORDER.indexOf(status)
    const releases = this.#releases.toSorted(
      (a, b) => rank(a) - rank(b) || compareText(a.dependent, b.dependent),
    )
    const thirdParty = sorted(this.#callers).map(([library, it]): ThirdPartyCaller => {
      return { library, dependents: [...it.dependents].sort(), ...it.references.list() }
    })
    const uncheckedLibraries = sorted(this.#unchecked).flatMap(
      ([library, it]): UncheckedLibrary[] => {
        const named = this.#callers.get(library)?.dependents
        const dependents = [...it.dependents].filter((name) => !named?.has(name)).sort()
        return dependents.length > 0 ? [{ library, dependents, problem: it.problem }] : []
      },
    )
    return { releases, thirdParty, uncheckedLibraries }
  }

  #isIgnored(dependent: string, observation: Observation): boolean {
    const { kind, library } = observation.owner
    // Ignoring one of the company's libraries does not excuse the applications that break in it.
    const isHidden = kind === 'third-party' && this.#ignored.matchesArtifact(library)
    if (!('reference' in observation)) return isHidden
    const { reference } = observation
    const classNames = [reference.className, reference.caller]
    if (!isHidden && !classNames.some((name) => this.#ignored.matchesClass(name))) return false
    this.#ignored.countReference(`${library ?? dependent} ${keyOf(reference)}`)
    return true
  }

  #addThirdParty(dependent: string, library: string, observation: Observation): void {
    if ('problem' in observation) {
      const { problem } = observation
      const entry = this.#unchecked.get(library) ?? { dependents: new Set(), problem }
      entry.dependents.add(dependent)
      this.#unchecked.set(library, entry)
      return
    }
    const entry = this.#callers.get(library) ?? {
      dependents: new Set(),
      references: new References(),
    }
    entry.dependents.add(dependent)
    entry.references.add(observation.reference)
    this.#callers.set(library, entry)
  }
}

/** Counts distinct references, and keeps the first of them. */
class References {
  readonly #seen = new Set<number>()
  readonly #certain = new FirstItems<BrokenReference>(REFERENCES_MAX)
  readonly #uncertain = new FirstItems<BrokenReference>(REFERENCES_MAX)

  get isCertain(): boolean {
    return this.#certain.total > 0
  }

  add(reference: BrokenReference): void {
    const key = keyOf(reference)
    if (this.#seen.has(key)) return
    this.#seen.add(key)
    const list = reference.unlessInheritedFrom === undefined ? this.#certain : this.#uncertain
    list.add(reference)
  }

  list() {
    const references = [...this.#certain.items, ...this.#uncertain.items].slice(0, REFERENCES_MAX)
    return { references, totalReferences: this.#seen.size }
  }
}

/** Hex digits of a digest that a number holds exactly. Whole keys would take far more memory. */
const KEY_DIGITS = 13

function keyOf({ caller, className, memberId }: BrokenReference): number {
  return Number.parseInt(sha256Hex(`${caller} ${className} ${memberId}`).slice(0, KEY_DIGITS), 16)
}

function describe(dependent: Dependent) {
  const { gav, builds, uses } = dependent
  const running = [...new Set(builds.map(({ blueprint, slice }) => `${blueprint}.${slice}`))]
  const { chain = [] } = uses.find(({ kind }) => kind === 'declared') ?? uses[0] ?? {}
  const via = chain.filter((step) => step.includes(':'))
  return {
    dependent: formatGav(gav),
    running: running.length > 0 ? running : undefined,
    requires: usedVersion(dependent),
    via: via.length > 0 ? via : undefined,
  }
}

function sorted<T>(byName: ReadonlyMap<string, T>): [string, T][] {
  return [...byName].sort(([a], [b]) => compareText(a, b))
}
