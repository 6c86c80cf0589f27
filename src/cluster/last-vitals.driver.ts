import type { ClusterMember } from './membership/member.driver.ts'
import type { Vitals } from './wire/index.ts'

/** The last published vitals, kept so that single fields can be updated between measurements. */
export class LastVitals {
  readonly #member: ClusterMember
  #last: Vitals | undefined

  constructor(member: ClusterMember) {
    this.#member = member
  }

  get last(): Vitals | undefined {
    return this.#last
  }

  set(vitals: Vitals): void {
    this.#last = vitals
    this.#member.roles.setVitals(vitals)
  }

  /** Publishes the last vitals with these fields replaced. Does nothing before the first `set`. */
  change(part: Partial<Vitals>): void {
    if (this.#last !== undefined) this.set({ ...this.#last, ...part })
  }
}
