/** The properties of a program that load balancing needs. */
export type Candidate = {
  /** Identity of the program's connection pool. It stays the same when the routes change. */
  readonly upstream: object
  /** Requests in flight per instance. */
  readonly load: number
  /** True after repeated failures. An ejected program is chosen only if there is no other. */
  readonly isEjected: boolean
}

/**
 * Chooses a program from the first group that has an untried one, by the "power of two choices":
 * the less loaded of two random candidates wins. This balances almost as well as comparing all
 * loads, and does not flood an idle program. `random` returns numbers from 0 to 1.
 */
export function choose<Program extends Candidate>(
  groups: readonly (readonly Program[])[],
  tried: readonly object[],
  random: () => number,
): Program | undefined {
  // The first pass considers healthy programs, and the second pass ejected programs.
  for (const isEjected of [false, true]) {
    for (const group of groups) {
      const eligible = group.filter(
        (program) => program.isEjected === isEjected && !tried.includes(program.upstream),
      )
      if (eligible.length > 0) return pickLessLoaded(eligible, random)
    }
  }
  return undefined
}

function pickLessLoaded<Program extends Candidate>(
  eligible: readonly Program[],
  random: () => number,
): Program | undefined {
  if (eligible.length === 1) return eligible[0]
  const index = Math.floor(random() * eligible.length)
  // The step is between 1 and `length - 1`, so that the two candidates differ.
  const step = 1 + Math.floor(random() * (eligible.length - 1))
  const first = eligible[index]
  const second = eligible[(index + step) % eligible.length]
  if (first === undefined || second === undefined) return first
  return second.load < first.load ? second : first
}
