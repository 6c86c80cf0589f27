/**
 * The work that one effective POM may take, with all its parents and BOMs. Large platforms, such as
 * Spring Cloud or Quarkus, come to some hundred POMs of a few megabytes together.
 */
const LIMITS = {
  POMs: 5_000,
  'bytes of POMs': 32_000_000,
  /** Each counts again wherever it is inherited or imported. */
  'dependencies and properties': 1_000_000,
  /** Text is counted after properties are replaced. */
  'characters of text': 64_000_000,
}

type Unit = keyof typeof LIMITS

export class Budget {
  readonly #left = { ...LIMITS }
  readonly #poms = new Set<string>()

  /** Throws `OverBudget`. */
  spend(unit: Unit, amount: number): void {
    this.#left[unit] -= amount
    if (this.#left[unit] < 0) throw new OverBudget(`more than ${LIMITS[unit]} ${unit}`)
  }

  /** The same for a POM, which counts once however often it is used. */
  spendOnPom(name: string, sizeBytes: number): void {
    if (this.#poms.has(name)) return
    this.#poms.add(name)
    this.spend('POMs', 1)
    this.spend('bytes of POMs', sizeBytes)
  }
}

export class OverBudget extends Error {}
