/** Caches values that are derived from an artifact's facts, until the facts change. */
export class Derived<Value> {
  readonly #values = new WeakMap<object, Map<string, Value>>()

  of(facts: object, key: string, derive: () => Value): Value {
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
