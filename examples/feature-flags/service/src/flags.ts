import { CallError, type MapSpace, type SliceContext } from 'aether/slice'

export type Flags = Readonly<Record<string, boolean>>

/** The flags of each blueprint, as one entry of the replicated map. */
export class FlagStore {
  readonly #context: SliceContext
  readonly #space: MapSpace

  constructor(context: SliceContext) {
    this.#context = context
    this.#space = context.map.space('flags')
  }

  async read(blueprint: string): Promise<Flags> {
    return (await this.#entry(blueprint)).flags
  }

  /** Replaces the flags, and begins again when another node has changed them meanwhile. */
  async update(blueprint: string, change: (flags: Flags) => Flags): Promise<Flags> {
    for (;;) {
      const { flags, condition } = await this.#entry(blueprint)
      const changed = change(flags)
      const value = Buffer.from(JSON.stringify(changed))
      const written = await this.#space.write(
        blueprint,
        [{ kind: 'put', sortKey: 'flags', value, condition }],
        { requestId: this.#context.newRequestId() },
      )
      if (written.ok) return changed
      const { kind } = written.error
      if (kind === 'outcome-unknown') throw new CallError(kind, 'The flags may have changed.')
      if (kind !== 'conflict') throw new CallError('overloaded', `Nothing was changed: ${kind}.`)
    }
  }

  async #entry(blueprint: string) {
    const found = await this.#space.get(blueprint, 'flags')
    // Never "no flags": applications would switch their features off.
    if (!found.ok) throw new CallError('overloaded', found.error.reason)
    if (found.value === undefined) return { flags: {}, condition: 'absent' as const }
    const flags: Flags = JSON.parse(new TextDecoder().decode(found.value.value))
    return { flags, condition: found.value.version }
  }
}
