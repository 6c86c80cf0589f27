/**
 * Work limits for building one effective POM, including all its parents and BOMs. Large platforms,
 * such as Spring Cloud or Quarkus, need a few hundred POMs with a few megabytes in total.
 */
const LIMITS = {
  POMs: 5_000,
  'bytes of POMs': 32_000_000,
  /** An entry counts again each time it is inherited or imported. */
  'dependencies and properties': 1_000_000,
  /** Text is counted after properties are replaced. */
  'characters of text': 64_000_000,
}

type Unit = keyof typeof LIMITS

export class Budget {
  readonly #factor: number
  readonly #spent = new Map<Unit, number>()
  readonly #poms = new Set<string>()

  /** `factor` multiplies all limits. */
  constructor(factor = 1) {
    this.#factor = factor
  }

  /** Subtracts from the budget. Throws `OverBudget` if the limit is exceeded. */
  spend(unit: Unit, amount: number): void {
    this.#spent.set(unit, (this.#spent.get(unit) ?? 0) + amount)
    if (this.remaining(unit) < 0) {
      throw new OverBudget(`more than ${this.#factor * LIMITS[unit]} ${unit}`)
    }
  }

  remaining(unit: Unit): number {
    return this.#factor * LIMITS[unit] - (this.#spent.get(unit) ?? 0)
  }

  /** Charges a POM to the budget, once however often it is used. Throws like `spend`. */
  spendOnPom(name: string, sizeBytes: number): void {
    if (this.#poms.has(name)) return
    this.#poms.add(name)
    this.spend('POMs', 1)
    this.spend('bytes of POMs', sizeBytes)
  }
}

export class OverBudget extends Error {}
