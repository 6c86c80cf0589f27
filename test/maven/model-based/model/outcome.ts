/**
 * An answer that the manual allows, and what it changes. A rule returns several where the manual
 * leaves a choice, and the real answer then picks one.
 */
export type Outcome = { answer: unknown; effect?: () => void }

/** Answers that change nothing. */
export function anyOf(...answers: unknown[]): Outcome[] {
  return answers.map((answer) => ({ answer }))
}

/** The outcomes, unless there is a reason to refuse. Of several reasons, any may be given. */
export function unless(refusals: readonly unknown[], ...outcomes: Outcome[]): Outcome[] {
  return refusals.length > 0 ? anyOf(...refusals) : outcomes
}

export function when<T>(condition: unknown, ...values: T[]): T[] {
  return condition ? values : []
}
