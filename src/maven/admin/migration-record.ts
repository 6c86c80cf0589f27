/** The admin methods that `aether migrate` uses to record what it has already migrated. */
import { getMigrationRecord, updateMigrationRecord } from '../../api-types/import.ts'
import { text, utf8 } from '../../base/bytes.ts'
import { sha256Hex } from '../../base/hash.ts'
import type { MapOperation } from '../../base/port.ts'
import { err, ok } from '../../base/result.ts'
import { scanAll } from '../../base/scan.ts'
import { MIGRATION_SPACE } from '../../base/stored-names.ts'
import { type AdminMethod, defineAdminMethod } from '../../slice/index.ts'
import { storeRefusal } from '../model/refusal.ts'
import type { AdminParts } from './parts.ts'

export function migrationRecordMethods(parts: () => AdminParts): readonly AdminMethod[] {
  // Each source server has its own partition key: the SHA-256 of its address.
  const space = () => parts().context.map.space(MIGRATION_SPACE)
  return [
    defineAdminMethod(getMigrationRecord, async ({ source }) => {
      const found = await scanAll(space(), sha256Hex(source))
      if (!found.ok) return err(storeRefusal(found.error))
      const entries = found.value.map(({ sortKey, value }): [string, string] => [
        sortKey,
        text(value),
      ])
      return ok({ entries })
    }),
    defineAdminMethod(updateMigrationRecord, async ({ source, entries }) => {
      const operations = [...new Map(entries)].map(
        ([sortKey, value]): MapOperation =>
          value === null
            ? { kind: 'delete', sortKey }
            : { kind: 'put', sortKey, value: utf8(value) },
      )
      const requestId = parts().context.newRequestId()
      const written = await space().write(sha256Hex(source), operations, { requestId })
      return written.ok ? ok({}) : err(storeRefusal(written.error))
    }),
  ]
}
