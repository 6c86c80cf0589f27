import { TrustRule } from '../../../api-types/trust.ts'
import type { Unavailable } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { type ControlAccess, ControlTable, type Unconfirmed } from '../control-table.ts'

export const TRUST_PREFIX = 'access/trust/'

/** Stores the cluster's trust rules in the control state, one key per rule. */
export class TrustStore {
  readonly #table: ControlTable<TrustRule>

  constructor(access: ControlAccess, onChange: (rules: readonly TrustRule[]) => void) {
    this.#table = new ControlTable<TrustRule>({
      access,
      prefix: TRUST_PREFIX,
      parse: (_name, json) => TrustRule.safeParse(json).data,
      onChange: (rows) => onChange(rows.map(({ value }) => value)),
    })
  }

  open(): Promise<void> {
    return this.#table.open()
  }

  close(): void {
    this.#table.close()
  }

  /** Returns all rules, sorted by name. */
  async list(): Promise<Result<readonly TrustRule[], Unavailable>> {
    const rows = await this.#table.read()
    return rows.ok ? ok(rows.value.map(({ value }) => value)) : rows
  }

  /** Adds a rule. Returns false if a rule with this name already exists. */
  async add(rule: TrustRule): Promise<Result<boolean, Unconfirmed>> {
    const key = TRUST_PREFIX + rule.name
    const written = await this.#table.write(
      [{ kind: 'put', key, value: JSON.stringify(rule) }],
      [{ key, revision: 'absent' }],
    )
    if (written.ok) return ok(true)
    return written.error.kind === 'conflict' ? ok(false) : err(written.error)
  }

  /** Removes a rule and returns it. Returns undefined if it does not exist. */
  async remove(name: string): Promise<Result<TrustRule | undefined, Unconfirmed>> {
    const rules = await this.list()
    if (!rules.ok) return rules
    const rule = rules.value.find((each) => each.name === name)
    if (rule === undefined) return ok(undefined)
    const written = await this.#table.write([{ kind: 'delete', key: TRUST_PREFIX + name }])
    // A write without preconditions cannot conflict; the check only narrows the error type.
    if (written.ok || written.error.kind === 'conflict') return ok(rule)
    return err(written.error)
  }
}
