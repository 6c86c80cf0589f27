/** Values kept for each first input: an artifact is read through only a few groups. */
const VALUES_MAX = 4

/** The references are weak, since the caches of the inputs limit their memory. */
type Entry<Value> = { readonly others: readonly WeakRef<object>[]; readonly value: Value }

/** Caches values that are derived from immutable objects, while the first of them lives. */
export class Derived<Value> {
  readonly #entries = new WeakMap<object, readonly Entry<Value>[]>()

  of(inputs: readonly object[], derive: () => Value): Value {
    const [first] = inputs
    if (first === undefined) return derive()
    const isSame = ({ others }: Entry<Value>) =>
      others.length === inputs.length - 1 && others.every((it, at) => it.deref() === inputs[at + 1])
    const known = this.#entries.get(first) ?? []
    const found = known.find(isSame) ?? {
      others: inputs.slice(1).map((each) => new WeakRef(each)),
      value: derive(),
    }
    if (found === known[0]) return found.value
    const rest = known.filter((each) => each !== found)
    this.#entries.set(first, [found, ...rest].slice(0, VALUES_MAX))
    return found.value
  }
}
