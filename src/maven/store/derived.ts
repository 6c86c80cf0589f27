/**
 * Caches values that are derived from an artifact's facts, for as long as the caller passes the
 * same `facts` object. An undefined value is derived again each time.
 */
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
