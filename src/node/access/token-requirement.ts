import { err, ok, type Result } from '../../base/result.ts'
import { type ControlAccess, ControlTable, type Unconfirmed } from './control-table.ts'

export const TOKENS_REQUIRED = 'access/tokens-required'

/** Cluster-wide flag with which an administrator disables anonymous access on loopback nodes. */
export class TokenRequirement {
  readonly #table: ControlTable<true>

  constructor(access: ControlAccess, onChange: () => void) {
    this.#table = new ControlTable({ access, prefix: TOKENS_REQUIRED, parse: () => true, onChange })
  }

  open(): Promise<void> {
    return this.#table.open()
  }

  close(): void {
    this.#table.close()
  }

  get isSet(): boolean {
    return this.#table.rows.length > 0
  }

  async set(isRequired: boolean): Promise<Result<void, Unconfirmed>> {
    const key = TOKENS_REQUIRED
    const written = await this.#table.write([
      isRequired ? { kind: 'put', key, value: 'true' } : { kind: 'delete', key },
    ])
    // A write without preconditions cannot conflict; the check only narrows the error type.
    if (written.ok || written.error.kind === 'conflict') return ok(undefined)
    return err(written.error)
  }
}
