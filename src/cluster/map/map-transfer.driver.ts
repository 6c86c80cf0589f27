import { randomUUID } from 'node:crypto'
import type { PartitionId, RequestId } from '../../base/ids.ts'
import type { Version } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { ExportPage, ExportQuery, MapEntry } from './export-call.ts'
import { isSpaceName, writeViolation } from './limit.ts'
import { type RoutedRefusal, toRoutedResult } from './map-router.driver.ts'
import type { PartitionExport } from './partition-export.driver.ts'
import { Space, type SpaceParts } from './space.driver.ts'

/**
 * Error for entries that have an invalid space name or key, or exceed the limits of a map write.
 */
export type InvalidEntries = { readonly kind: 'invalid'; readonly reason: string }

/** Reads whole partitions and writes entries of any space, routing each call to its primary. */
export class MapTransfer {
  readonly #parts: SpaceParts & { readonly exporter: PartitionExport }

  constructor(parts: SpaceParts & { readonly exporter: PartitionExport }) {
    this.#parts = parts
  }

  /** Returns the cursor that identifies the partition's committed state. */
  async cursor(partition: PartitionId): Promise<Result<string, RoutedRefusal>> {
    const { router, exporter } = this.#parts
    const callLocally = () => exporter.cursor(partition)
    if (router === undefined) return toRoutedResult(await callLocally())
    return router.route<'cursor'>({ partition }, { kind: 'cursor', partition }, callLocally)
  }

  /** Returns a committed version that includes every write acknowledged so far. */
  async version(partition: PartitionId): Promise<Result<Version, RoutedRefusal>> {
    const { router, exporter } = this.#parts
    const callLocally = () => exporter.version(partition)
    if (router === undefined) return toRoutedResult(await callLocally())
    const kind = 'partition-version'
    return router.route<typeof kind>({ partition }, { kind, partition }, callLocally)
  }

  /** Returns a page of the partition's export, or undefined if the export must be restarted. */
  async page(
    partition: PartitionId,
    query: ExportQuery,
  ): Promise<Result<ExportPage | undefined, RoutedRefusal>> {
    const { router, exporter } = this.#parts
    const callLocally = () => exporter.page(partition, query)
    if (router === undefined) return toRoutedResult(await callLocally())
    return router.route<'export'>({ partition }, { kind: 'export', partition, query }, callLocally)
  }

  /** Stores entries of one partition key in a single write. They get a new version. */
  async write(entries: readonly MapEntry[]): Promise<Result<void, RoutedRefusal | InvalidEntries>> {
    const [first] = entries
    if (first === undefined) return ok(undefined)
    const { space, partitionKey, isEventual } = first
    const operations = entries.map(({ sortKey, value }) => ({
      kind: 'put' as const,
      sortKey,
      value,
    }))
    const requestId = `restore-${randomUUID()}` as RequestId
    const reason = isSpaceName(space)
      ? writeViolation({ partitionKey, operations, requestId })
      : 'invalid space name'
    if (reason !== undefined) return err({ kind: 'invalid', reason })
    // Avoid `map.space`: it would fix the space's consistency before the space's owner has set it.
    const target = new Space(space, isEventual ? 'eventual' : 'strong', this.#parts)
    const written = await target.write(partitionKey, operations, { requestId })
    return written.ok ? ok(undefined) : written
  }
}
