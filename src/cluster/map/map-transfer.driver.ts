import { randomUUID } from 'node:crypto'
import type { PartitionId, RequestId } from '../../base/ids.ts'
import type { Version } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { ExportPage, ExportQuery, MapEntry } from './export-call.ts'
import { isSpaceName, writeFault } from './limit.ts'
import { type RoutedRefusal, settled } from './map-router.driver.ts'
import type { PartitionExport } from './partition-export.driver.ts'
import { Space, type SpaceParts } from './space.driver.ts'

/** The entries exceed the limits of one write to the map. */
export type InvalidEntries = { readonly kind: 'invalid'; readonly reason: string }

/** Reads whole partitions and writes entries of any space, wherever the primaries are. */
export class MapTransfer {
  readonly #parts: SpaceParts & { readonly exporter: PartitionExport }

  constructor(parts: SpaceParts & { readonly exporter: PartitionExport }) {
    this.#parts = parts
  }

  /** As `PartitionExport.cursor`. */
  async cursor(partition: PartitionId): Promise<Result<string, RoutedRefusal>> {
    const { router, exporter } = this.#parts
    const here = () => exporter.cursor(partition)
    if (router === undefined) return settled(await here())
    return router.route<'cursor'>({ partition }, { kind: 'cursor', partition }, here)
  }

  /** As `PartitionExport.version`. Feature `partition-version`. */
  async version(partition: PartitionId): Promise<Result<Version, RoutedRefusal>> {
    const { router, exporter } = this.#parts
    const here = () => exporter.version(partition)
    if (router === undefined) return settled(await here())
    const kind = 'partition-version'
    return router.route<typeof kind>({ partition }, { kind, partition }, here)
  }

  /** As `PartitionExport.page`. */
  async page(
    partition: PartitionId,
    query: ExportQuery,
  ): Promise<Result<ExportPage | undefined, RoutedRefusal>> {
    const { router, exporter } = this.#parts
    const here = () => exporter.page(partition, query)
    if (router === undefined) return settled(await here())
    return router.route<'export'>({ partition }, { kind: 'export', partition, query }, here)
  }

  /** Puts entries of one partition key in one write. They get a new version. */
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
      ? writeFault({ partitionKey, operations, requestId })
      : 'invalid space name'
    if (reason !== undefined) return err({ kind: 'invalid', reason })
    // Not `map.space`, which would fix the space's consistency before its owner has named it.
    const target = new Space(space, isEventual ? 'eventual' : 'strong', this.#parts)
    const written = await target.write(partitionKey, operations, { requestId })
    return written.ok ? ok(undefined) : written
  }
}
