/**
 * Reads and writes the record of what earlier runs have migrated. The record is stored in Aether.
 */
import {
  getMigrationRecord,
  MIGRATION_ENTRIES_MAX,
  updateMigrationRecord,
} from '../api-types/import.ts'
import { ok, type Result } from '../base/result.ts'
import { callRepository } from '../client/api.ts'
import type { Failure } from '../client/failure.ts'
import type { Server } from '../client/server.ts'

/** Record entries by key, such as `repositories central`. Most values are JSON. */
export type MigrationRecord = ReadonlyMap<string, string>

/**
 * Maximum length of the entries in one request. A JSON body is limited to 64 KiB, and escaping
 * makes entries longer.
 */
const REQUEST_LENGTH_MAX = 24 * 1_024

/** Reads the record for a source server. */
export async function readRecord(
  server: Server,
  source: string,
): Promise<Result<MigrationRecord, Failure>> {
  const response = await callRepository(server, getMigrationRecord, { source })
  if (!response.ok) return response
  return ok(new Map(response.value.entries.map(([key, value]) => [`${key}`, `${value}`])))
}

/** Writes the entries that differ between `before` and `after`. */
export async function updateRecord(
  server: Server,
  source: string,
  before: MigrationRecord,
  after: MigrationRecord,
): Promise<Result<void, Failure>> {
  const requests: [string, string | null][][] = []
  let requestLength = 0
  for (const key of new Set([...before.keys(), ...after.keys()])) {
    const value = after.get(key)
    if (value === before.get(key)) continue
    const entryLength = key.length + (value?.length ?? 0)
    const current = requests.at(-1)
    const hasRoom =
      current !== undefined &&
      current.length < MIGRATION_ENTRIES_MAX &&
      requestLength + entryLength <= REQUEST_LENGTH_MAX
    if (!hasRoom) {
      requests.push([])
      requestLength = 0
    }
    requests.at(-1)?.push([key, value ?? null])
    requestLength += entryLength
  }
  for (const entries of requests) {
    const written = await callRepository(server, updateMigrationRecord, { source, entries })
    if (!written.ok) return written
  }
  return ok(undefined)
}
