/** Applies the `ignore` list of a request, and counts what it hides. */
import type { Comparison, Declaration } from '../../api-types/compare.ts'

export class Ignored {
  readonly #patterns: readonly string[]
  readonly #used = new Set<string>()
  readonly #dependents = new Set<string>()
  readonly #references = new Set<string>()
  #changes = 0

  constructor(patterns: readonly string[] = []) {
    this.#patterns = patterns
  }

  /** A class includes its nested classes, and a package, with or without `.*`, its subpackages. */
  matchesClass(className: string): boolean {
    return this.#matches((pattern) => {
      const prefix = pattern.replace(/\.\*$/, '').replaceAll('$', '.')
      return `${className.replaceAll('$', '.')}.`.startsWith(`${prefix}.`)
    })
  }

  hidesChange({ className }: Declaration): boolean {
    const isHidden = this.matchesClass(className)
    if (isHidden) this.#changes++
    return isHidden
  }

  /** Reports whether the list has the `g:a:v`, or its `g:a`. */
  matchesArtifact(name: string): boolean {
    return this.#matches((it) => it.includes(':') && `${name}:`.startsWith(`${it}:`))
  }

  hidesDependent(name: string): boolean {
    const isHidden = this.matchesArtifact(name)
    if (isHidden) this.#dependents.add(name)
    return isHidden
  }

  countReference(key: string): void {
    this.#references.add(key)
  }

  summary(): Comparison['ignored'] {
    if (this.#patterns.length === 0) return undefined
    return {
      changes: this.#changes,
      references: this.#references.size,
      dependents: this.#dependents.size,
      unused: this.#patterns.filter((pattern) => !this.#used.has(pattern)),
    }
  }

  #matches(isMatch: (pattern: string) => boolean): boolean {
    const matching = this.#patterns.filter(isMatch)
    for (const pattern of matching) this.#used.add(pattern)
    return matching.length > 0
  }
}
