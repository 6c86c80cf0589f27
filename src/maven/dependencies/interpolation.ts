import type { Gav } from '../model/coordinates.ts'
import { Budget, OverBudget } from './budget.ts'
import type { DeclaredDependency, DeclaredPom } from './declared-pom.ts'
import type { Dependency } from './dependency.ts'
import type { SystemProperties } from './profile-activation.ts'
import { sharedResults } from './shared-results.ts'

type Model = Pick<DeclaredPom, 'coordinates' | 'parent' | 'properties'> &
  Partial<Pick<DeclaredPom, 'packaging' | 'name' | 'description' | 'url' | 'mavenVersion'>>

/**
 * Length limit of an interpolated text, which stops exponential property expansion. Coordinates and
 * descriptions are far shorter.
 */
const TEXT_LENGTH_MAX = 10_000

/** Nesting limit for property references. A longer chain is circular or malicious. */
const DEPTH_MAX = 50

const EXPRESSION = /\$\{([^${}]+)\}/g

/** Estimated memory of interpolated entries, for each character of their text. */
const BYTES_PER_CHARACTER = 8

/**
 * Replaces `${…}` expressions in a POM after inheritance. Unknown and circular references are left
 * unchanged, as are references beyond the length and nesting limits.
 */
export class Interpolation {
  readonly #pom: Model
  readonly #system: SystemProperties
  readonly #budget: Budget
  /** The values of `project.…`, without that prefix. */
  readonly #model: ReadonlyMap<string, string | undefined>
  readonly #values = new Map<string, string | undefined>()
  #depth = 0

  constructor(pom: Model, system: SystemProperties, budget: Budget) {
    const { coordinates, parent, packaging = 'jar', name, description, url } = pom
    this.#pom = pom
    this.#system = system
    this.#budget = budget
    this.#model = new Map(
      Object.entries({
        groupId: coordinates.groupId || parent?.groupId,
        artifactId: coordinates.artifactId,
        version: coordinates.version || parent?.version,
        'parent.groupId': parent?.groupId,
        'parent.artifactId': parent?.artifactId,
        'parent.version': parent?.version,
        packaging,
        name,
        description,
        url,
        'prerequisites.maven': pom.mavenVersion,
      }),
    )
  }

  text(raw: string): string {
    this.#budget.spend('characters of text', raw.length)
    if (!raw.includes('${')) return raw
    let length = raw.length
    return raw.replace(EXPRESSION, (expression, name: string) => {
      const value = this.#resolveProperty(name) ?? expression
      length += value.length
      if (length > TEXT_LENGTH_MAX) return expression
      this.#budget.spend('characters of text', value.length)
      return value
    })
  }

  gav({ groupId, artifactId, version }: Gav): Gav {
    return {
      groupId: this.text(groupId),
      artifactId: this.text(artifactId),
      version: this.text(version),
    }
  }

  dependency(declared: DeclaredDependency): Dependency {
    const optional = this.text(declared.optional)
    return {
      groupId: this.text(declared.groupId),
      artifactId: this.text(declared.artifactId),
      version: this.text(declared.version),
      type: this.text(declared.type),
      classifier: this.text(declared.classifier),
      scope: this.text(declared.scope),
      isOptional: optional === '' ? undefined : optional.toLowerCase() === 'true',
      systemPath: this.text(declared.systemPath),
      exclusions: declared.exclusions.map(({ groupId, artifactId }) => ({
        groupId: this.text(groupId),
        artifactId: this.text(artifactId),
      })),
    }
  }

  /**
   * Returns the result of `derive`, whose name is `kind`. It is shared with all POMs in which every
   * expression in `parts` has the same value, so `derive` must read and interpolate only `parts`.
   * It costs the same budget whether or not it was shared.
   */
  shared<T>(kind: string, parts: readonly object[], derive: () => T): T {
    const budget = this.#budget
    const values = parts.map((part) => namesIn(part).map((name) => this.#resolveProperty(name)))
    const remaining = budget.remaining('characters of text')
    const spent = () => remaining - budget.remaining('characters of text')
    const { result, characters } = sharedResults.of(
      [kind, ...parts, JSON.stringify(values)],
      () => ({ result: derive(), characters: spent() }),
      (it) => BYTES_PER_CHARACTER * it.characters,
    )
    budget.spend('characters of text', characters - spent())
    return result
  }

  #resolveProperty(name: string): string | undefined {
    if (this.#values.has(name) || this.#depth >= DEPTH_MAX) return this.#values.get(name)
    // Store a placeholder first, so that a circular reference resolves to undefined.
    this.#values.set(name, undefined)
    this.#depth++
    const raw = this.#lookUp(name)
    const value = raw && this.text(raw)
    this.#depth--
    this.#values.set(name, value)
    return value
  }

  /**
   * Looks up a property in the order of Maven's value sources. The last source is the deprecated
   * unprefixed form, such as `${version}`.
   */
  #lookUp(name: string): string | undefined {
    const field = /^(?:project|pom)\.(.+)$/.exec(name)?.[1] ?? ''
    return (
      this.#model.get(field) ??
      this.#pom.properties.get(name) ??
      this.#system.get(name) ??
      this.#model.get(name)
    )
  }
}

/**
 * Returns the function that replaces expressions in the conditions of a POM's profiles. Maven does
 * that before inheritance, so the properties of parents do not apply.
 */
export function conditionInterpolator(
  pom: Model,
  system: SystemProperties,
): (raw: string) => string {
  let interpolation: Interpolation | undefined
  return (raw) => {
    if (!raw.includes('${')) return raw
    interpolation ??= new Interpolation(pom, system, new Budget())
    try {
      return interpolation.text(raw)
    } catch (cause) {
      if (cause instanceof OverBudget) return raw
      throw cause
    }
  }
}

const namesByPart = new WeakMap<object, readonly string[]>()

/** Returns the distinct names of the expressions in all texts of a parsed part of a POM. */
function namesIn(part: object): readonly string[] {
  const known = namesByPart.get(part)
  if (known !== undefined) return known
  const found = new Set<string>()
  const visit = (value: unknown) => {
    if (typeof value === 'object' && value !== null) Object.values(value).forEach(visit)
    if (typeof value !== 'string') return
    for (const expression of value.match(EXPRESSION) ?? []) found.add(expression.slice(2, -1))
  }
  visit(part)
  const names = [...found]
  namesByPart.set(part, names)
  return names
}
