import { hash } from 'node:crypto'
import { AnyGrant } from '../../api-types/grants.ts'
import type { Row } from '../../base/parsed-entries.ts'
import { OPERATIONS_MAX, type Unavailable } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { type ControlAccess, ControlTable, type Unconfirmed } from './control-table.ts'

export const GRANT_PREFIX = 'access/grant/'

/** Grant limit: 50 for each of 200 teams. Every node holds them all in memory. */
export const GRANTS_MAX = 10_000

/** Stores the cluster's grants in the control state, one key per grant. */
export class GrantStore {
  readonly #table: ControlTable<AnyGrant>

  constructor(access: ControlAccess, onChange: (grants: readonly AnyGrant[]) => void) {
    this.#table = new ControlTable({
      access,
      prefix: GRANT_PREFIX,
      parse: (_name, json) => AnyGrant.safeParse(json).data,
      onChange: (rows) => onChange(rows.map(({ value }) => value)),
    })
  }

  open(): Promise<void> {
    return this.#table.open()
  }

  close(): void {
    this.#table.close()
  }

  /** Returns all grants, sorted by subject, repository and groupId. */
  async list(): Promise<Result<readonly AnyGrant[], Unavailable>> {
    const rows = await this.#table.read()
    if (!rows.ok) return rows
    const keyed = rows.value.map(({ value: grant }) => ({ grant, sortKey: identityOf(grant) }))
    keyed.sort((a, b) => (a.sortKey < b.sortKey ? -1 : 1))
    return ok(keyed.map(({ grant }) => grant))
  }

  /** Adds a grant. Returns false if it already exists. */
  async add(
    grant: AnyGrant,
  ): Promise<Result<boolean, Unconfirmed | { readonly kind: 'too-many' }>> {
    if (this.#table.rows.length >= GRANTS_MAX) return err({ kind: 'too-many' })
    const key = keyOf(grant)
    const written = await this.#table.write(
      [{ kind: 'put', key, value: JSON.stringify(grant) }],
      [{ key, revision: 'absent' }],
    )
    if (written.ok) return ok(true)
    return written.error.kind === 'conflict' ? ok(false) : err(written.error)
  }

  /** Removes a grant. Returns false if it does not exist. */
  async remove(grant: AnyGrant): Promise<Result<boolean, Unconfirmed>> {
    const key = keyOf(grant)
    const removed = await this.#removeWhere((row) => row.key === key)
    return removed.ok ? ok(removed.value > 0) : removed
  }

  /**
   * Removes all grants of a subject. Call it when deleting the subject, or a later subject with the
   * same name would inherit them.
   */
  removeAllOf(subject: string): Promise<Result<number, Unconfirmed>> {
    return this.#removeWhere(({ value }) => value.subject === subject)
  }

  async #removeWhere(
    shouldRemove: (row: Row<AnyGrant>) => boolean,
  ): Promise<Result<number, Unconfirmed>> {
    const rows = await this.#table.read()
    if (!rows.ok) return rows
    const deletes = rows.value
      .filter(shouldRemove)
      .map(({ key }) => ({ kind: 'delete' as const, key }))
    for (let start = 0; start < deletes.length; start += OPERATIONS_MAX) {
      const written = await this.#table.write(deletes.slice(start, start + OPERATIONS_MAX))
      if (!written.ok && written.error.kind !== 'conflict') return err(written.error)
    }
    return ok(deletes.length)
  }
}

function keyOf(grant: AnyGrant): string {
  return GRANT_PREFIX + hash('sha256', identityOf(grant)).slice(0, 32)
}

/** Returns a unique key for the grant. The separator is safe: no field contains a line break. */
function identityOf({
  subject,
  repository = '',
  groupId = '',
  action,
  blueprint,
}: AnyGrant): string {
  return [subject, repository, groupId, action, ...(blueprint ? [blueprint] : [])].join('\n')
}
