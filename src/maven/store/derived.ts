import type { ArtifactFacts } from '../model/file-fact.ts'

/** Caches a value derived from an artifact's facts until these change. */
export class Derived<Value> {
  readonly #values = new WeakMap<ArtifactFacts, Map<string, Value>>()

  of(facts: ArtifactFacts, key: string, derive: () => Value): Value {
    let values = this.#values.get(facts)
    if (values === undefined) {
      values = new Map()
      this.#values.set(facts, values)
    }
    let value = values.get(key)
    if (value === undefined) {
      value = derive()
      values.set(key, value)
    }
    return value
  }
}
