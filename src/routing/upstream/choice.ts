/** A program that may take a request, as far as the choice has to know it. */
export type Candidate = {
  /** Where it is reached: stays the same when the routes change. */
  readonly upstream: object
  /** Requests without an answer, for each of its instances. */
  readonly load: number
  /** The instance has failed again and again, so it gets requests only when there is no other. */
  readonly isEjected: boolean
}

/**
 * The program for a request: out of the first group that has one, the less loaded of two at random.
 * That spreads requests nearly as well as asking all for their load, and an idle one does not get
 * everything at once. Those at `tried` did not take the request; `random` gives numbers from 0 to
 * 1.
 */
export function choose<Program extends Candidate>(
  groups: readonly (readonly Program[])[],
  tried: readonly object[],
  random: () => number,
): Program | undefined {
  for (const isEjected of [false, true]) {
    for (const group of groups) {
      const able = group.filter((it) => it.isEjected === isEjected && !tried.includes(it.upstream))
      if (able.length > 0) return lessLoaded(able, random)
    }
  }
  return undefined
}

function lessLoaded<Program extends Candidate>(
  able: readonly Program[],
  random: () => number,
): Program | undefined {
  if (able.length === 1) return able[0]
  const at = Math.floor(random() * able.length)
  const step = 1 + Math.floor(random() * (able.length - 1))
  const [one, other] = [able[at], able[(at + step) % able.length]]
  return one && other && other.load < one.load ? other : one
}
