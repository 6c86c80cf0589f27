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

/** Combinations kept for each first input: an artifact is read through only a few groups. */
const COMBINATIONS_MAX = 4

/** The references are weak, since the caches of the inputs limit their memory. */
type Combination<Value> = { readonly inputs: readonly WeakRef<object>[]; readonly value: Value }

/** Caches values that are derived from several immutable objects, while the first of them lives. */
export class Combined<Value> {
  readonly #values = new WeakMap<object, readonly Combination<Value>[]>()

  of(inputs: readonly object[], derive: () => Value): Value {
    const [first] = inputs
    if (first === undefined) return derive()
    const isSame = (other: readonly WeakRef<object>[]) =>
      other.length === inputs.length && other.every((each, at) => each.deref() === inputs[at])
    const known = this.#values.get(first) ?? []
    const found = known.find((each) => isSame(each.inputs)) ?? {
      inputs: inputs.map((each) => new WeakRef(each)),
      value: derive(),
    }
    const others = known.filter((each) => each !== found)
    this.#values.set(first, [found, ...others].slice(0, COMBINATIONS_MAX))
    return found.value
  }
}
