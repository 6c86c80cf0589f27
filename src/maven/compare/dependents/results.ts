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
import type { Checked } from './dependent-checker.ts'
import { type Dependent, usedVersion } from './find-dependents.ts'
import {
  answerFor,
  type Failure,
  isIgnored,
  type Observation,
  worstAnswer,
} from './observations.ts'

/** References listed for each dependent or library, enough to judge the work of an upgrade. */
const REFERENCES_MAX = 50

const STATUS_ORDER = ['affected', 'not-checked', 'unaffected']

type Callers = Map<string, { dependents: Set<string>; references: References; rank: number }>

export class Results {
  readonly #ignored: Ignored
  readonly #releases: CheckedDependent[] = []
  readonly #callers: Callers = new Map()
  readonly #alreadyBroken: Callers = new Map()
  readonly #notes: Callers = new Map()
  readonly #unchecked = new Map<string, { dependents: Set<string>; problem: string }>()

  constructor(ignored: Ignored) {
    this.#ignored = ignored
  }

  add(dependent: Dependent, { observations: all, advice }: Checked): void {
    const name = formatGav(dependent.gav)
    const observations = all.filter((it) => !this.#hides(name, it))
    observations.sort((a, b) => rankOf(a) - rankOf(b))
    const references = new References()
    const doubts: Observation[] = []
    for (const observation of observations) {
      const { kind, owner, reference } = observation
      const library = owner.library ?? name
      if (kind === 'already-broken') addCaller(this.#alreadyBroken, library, name, observation)
      else if (kind === 'note') addCaller(this.#notes, library, name, observation)
      else if (reference && answerFor(observation) === 'may-break')
        addCaller(this.#callers, library, name, observation)
      else if (owner.kind === 'third-party') this.#addUnchecked(library, name, observation)
      else {
        if (kind === 'broken') references.add({ ...reference, library: owner.library })
        if (answerFor(observation) === 'not-checked') doubts.push(observation)
      }
    }
    const [doubt] = references.isCertain ? [] : doubts
    const status = doubts.some(({ kind }) => kind !== 'unknown-path') ? 'not-checked' : 'unaffected'
    this.#releases.push({
      ...describe(dependent),
      status: references.isCertain ? 'affected' : status,
      answer: worstAnswer(observations),
      ...references.list(),
      problem: doubt && [doubt.owner.library, describeDoubt(doubt)].filter(Boolean).join(': '),
      hasUnknownDependencies:
        doubts.some(({ kind }) => kind === 'unknown-changed-path') || undefined,
      advice,
    })
  }

  /** `partly` has what could be checked in spite of the problem. */
  addUnchecked(dependent: Dependent, problem: string, partly?: Checked): void {
    const doubt: Observation = { kind: 'unchecked', owner: { kind: 'own' }, problem }
    this.add(dependent, { observations: [doubt, ...(partly?.observations ?? [])] })
  }

  list() {
    const rank = ({ status }: CheckedDependent) => STATUS_ORDER.indexOf(status)
    const releases = this.#releases.toSorted(
      (a, b) => rank(a) - rank(b) || compareText(a.dependent, b.dependent),
    )
    const thirdParty = listCallers(this.#callers)
    const uncheckedLibraries = sorted(this.#unchecked).flatMap(
      ([library, it]): UncheckedLibrary[] => {
        const named = this.#callers.get(library)?.dependents
        const dependents = [...it.dependents].filter((name) => !named?.has(name)).sort()
        return dependents.length > 0 ? [{ library, dependents, problem: it.problem }] : []
      },
    )
    const alreadyBroken = listCallers(this.#alreadyBroken)
    return {
      releases,
      thirdParty,
      uncheckedLibraries,
      alreadyBroken,
      notes: listCallers(this.#notes),
    }
  }

  #hides(dependent: string, observation: Observation): boolean {
    if (!isIgnored(this.#ignored, observation)) return false
    const { owner, reference } = observation
    if (reference) this.#ignored.countReference(`${owner.library ?? dependent} ${keyOf(reference)}`)
    return true
  }

  #addUnchecked(library: string, dependent: string, doubt: Observation): void {
    const entry = this.#unchecked.get(library) ?? {
      dependents: new Set(),
      problem: describeDoubt(doubt),
    }
    entry.dependents.add(dependent)
    this.#unchecked.set(library, entry)
  }
}

function describeDoubt(doubt: Observation): string {
  if (doubt.reference === undefined) return doubt.problem
  const { className, detail, unlessInheritedFrom } = doubt.reference
  const reason =
    doubt.kind === 'lost-supertype'
      ? `It uses ${className}, and may break if it treats that as a ${detail}.`
      : `The result depends on the members of ${unlessInheritedFrom}.`
  return `${reason} To find out, compile it against the new version.`
}

/**
 * Ranks by how likely a crash is: first a class that the dependent uses, then a mismatch between
 * two of its libraries, and last a library that it lacks, which is often optional.
 */
function rankOf({ kind, reference }: Observation): number {
  if (reference === undefined || reference.isCalled) return 0
  return kind === 'broken' ? 1 : 2
}

function addCaller(callers: Callers, library: string, dependent: string, failure: Failure) {
  const rank = rankOf(failure)
  const entry = callers.get(library) ?? {
    dependents: new Set(),
    references: new References(),
    rank,
  }
  entry.dependents.add(dependent)
  entry.references.add(failure.reference)
  entry.rank = Math.min(entry.rank, rank)
  callers.set(library, entry)
}

function listCallers(callers: Callers): ThirdPartyCaller[] {
  const likeliestFirst = sorted(callers).sort(([, a], [, b]) => a.rank - b.rank)
  return likeliestFirst.map(([library, { dependents, references }]) => {
    return { library, dependents: [...dependents].sort(), ...references.list() }
  })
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
