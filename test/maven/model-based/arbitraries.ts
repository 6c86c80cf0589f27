/** The words in which `sequences.ts` is written. Steps always come as lists, so that they join. */
import * as fc from 'fast-check'
import type { Step } from './universe.ts'

type Steps = fc.Arbitrary<Step[]>

/** An object whose fields are given as values or as arbitraries. */
export function fields(given: object) {
  const arbitraryOf = (value) => (value instanceof fc.Arbitrary ? value : fc.constant(value))
  return fc.record(
    Object.fromEntries(Object.entries(given).map(([name, value]) => [name, arbitraryOf(value)])),
  )
}

export function step(kind: string, given = {}): Steps {
  return fc.tuple(fields({ kind, ...given }))
}

export function inOrder(...parts: Steps[]): Steps {
  return fc.tuple(...parts).map((lists) => lists.flat())
}

export function repeated(part: Steps, count: number): Steps {
  return inOrder(...Array(count).fill(part))
}

export function sometimes(part: Steps): Steps {
  return fc.oneof(part, inOrder())
}

export function weighted<T>(...choices: [number, fc.Arbitrary<T>][]): fc.Arbitrary<T> {
  return fc.oneof(...choices.map(([weight, arbitrary]) => ({ weight, arbitrary })))
}

export function mostly<T>(usual: fc.Arbitrary<T>, rare: fc.Arbitrary<T>): fc.Arbitrary<T> {
  return weighted([3, usual], [1, rare])
}
