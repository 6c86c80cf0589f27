import type { Gav } from '../model/coordinates.ts'
import type { Budget } from './budget.ts'
import type { DeclaredDependency, DeclaredPom } from './declared-pom.ts'
import type { Dependency } from './dependency.ts'
import type { SystemProperties } from './profile-activation.ts'

/** Far more than coordinates or a description need; properties that multiply each other end here. */
const TEXT_LENGTH_MAX = 10_000

/** Longer chains of properties are circular, or nobody's honest work. */
const DEPTH_MAX = 50

/**
 * Replaces `${…}` in the texts of one POM that has inherited everything. What is unknown or
 * circular stays as it is written.
 */
export class Interpolation {
  readonly #pom: DeclaredPom
  readonly #system: SystemProperties
  readonly #budget: Budget
  /** The values of `project.…`, without that prefix. */
  readonly #model: ReadonlyMap<string, string | undefined>
  readonly #values = new Map<string, string | undefined>()
  #depth = 0

  constructor(pom: DeclaredPom, system: SystemProperties, budget: Budget) {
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
      }),
    )
  }

  text(written: string): string {
    this.#budget.spend('characters of text', written.length)
    if (!written.includes('${')) return written
    let length = written.length
    return written.replace(/\$\{([^${}]+)\}/g, (expression, name: string) => {
      const value = this.#valueOf(name) ?? expression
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

  #valueOf(name: string): string | undefined {
    if (this.#values.has(name) || this.#depth >= DEPTH_MAX) return this.#values.get(name)
    // A property that refers to itself finds this.
    this.#values.set(name, undefined)
    this.#depth++
    const written = this.#lookUp(name)
    const value = written && this.text(written)
    this.#depth--
    this.#values.set(name, value)
    return value
  }

  /** In the order of Maven's value sources. The last is the deprecated form, as `${version}`. */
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
