import type { ServerResponse } from 'node:http'
import { finished } from 'node:stream/promises'
import * as backup from '../../../api-types/backup.ts'
import { BYTES } from '../../../api-types/endpoint.ts'
import { CHUNK_BYTES_MAX, type SourcePage } from '../../../backup/index.ts'
import { encodeBinary } from '../../../base/binary.ts'
import { AetherError, isDamage } from '../../../base/fault.ts'
import { ok } from '../../../base/result.ts'
import { Semaphore } from '../../../base/semaphore.ts'
import { type BackupParts, BackupRefusal } from '../../backup/cluster-access.ts'
import { ClusterSource } from '../../backup/cluster-source.ts'
import { ClusterTarget } from '../../backup/cluster-target.ts'
import { type ApiRefusal, badRequest, refusalOf } from '../api-refusal.ts'
import { STATUS_BY_KIND } from '../error-status.ts'
import { acceptStream, readBytes } from '../request.ts'
import { type Route, rawRoute, route } from '../route.ts'

/** Size limit of a restore page, which must hold the largest write of the map. */
const PAGE_BYTES_MAX = 8 * 1_024 * 1_024

/** Limits on chunk downloads: concurrent transfers of up to 4 MiB each, and queued requests. */
const CONCURRENT_CHUNKS_MAX = 8
const CHUNKS_WAITING_MAX = 64

/**
 * Returns the backup and restore routes. `ClusterSource` and `ClusterTarget` report errors by
 * throwing, so each route converts those exceptions to responses.
 */
export function backupRoutes(parts: BackupParts): Route[] {
  const source = new ClusterSource(parts)
  const routes = [
    ...sourceRoutes(source, parts.transfer.partitionCount),
    blobRoute(source),
    ...targetRoutes(new ClusterTarget(parts)),
  ]
  return routes.map(({ endpoint, serve }) => ({
    endpoint,
    serve: (request) => Promise.resolve(serve(request)).catch(toRefusalOrRethrow),
  }))
}

function sourceRoutes(source: ClusterSource, partitionCount: number): Route[] {
  return [
    route(backup.copyData, async ({ query }) => ok(await source.copyData(query.run))),

    route(backup.beginBackup, async () => ok({ ...(await source.begin()), encryptsUsers: true })),

    route(backup.renewBackup, async ({ query }) => ok({ isHeld: await source.renew(query.lease) })),

    route(backup.endBackup, async ({ query }) => {
      await source.end(query.lease, query.createdMs)
      return ok({})
    }),

    route(backup.readControl, async ({ exchange, audit }) => {
      await audit('all data and secrets')
      exchange.response.setHeader('Cache-Control', 'no-store')
      return ok({ control: await source.control() })
    }),

    route(backup.readCursors, async () => ok({ cursors: await source.cursors() })),

    rawRoute(backup.readPage, async ({ query, exchange }) => {
      if (query.partition >= partitionCount) return badRequest('There is no such partition.')
      const page = await source.page(query)
      if (query.damage === undefined) requireUndamaged(page)
      const { bytes = new Uint8Array(), ...head } = page ?? {}
      const body = encodeBinary((writer) => writer.sizedText(JSON.stringify(head)).bytes(bytes))
      return sendBytes(exchange.response, body)
    }),
  ]
}

/** Throws if the page has unreadable entries. An older CLI would treat such a page as complete. */
function requireUndamaged(page: SourcePage | undefined): void {
  const damaged = page?.unreadableRecords?.[0] ?? page?.unreadableBlobs?.[0]
  if (damaged === undefined) return
  const next =
    'This CLI version cannot skip damaged data. To skip it and back up everything else, use the same CLI version as the server.'
  throw new AetherError('data-damaged', `${damaged} is damaged`, next)
}

function blobRoute(source: ClusterSource): Route {
  const transfers = new Semaphore(CONCURRENT_CHUNKS_MAX, CHUNKS_WAITING_MAX)
  // The buffers are reused across chunks, and can be garbage-collected between backups.
  let pool = new WeakRef<Uint8Array[]>([])
  return rawRoute(backup.readBlob, async ({ query, exchange: { response } }) => {
    const isSent = await transfers.run(async () => {
      const buffers = pool.deref() ?? []
      pool = new WeakRef(buffers)
      const buffer = buffers.pop() ?? new Uint8Array(CHUNK_BYTES_MAX)
      const bytes = buffer.subarray(0, query.size)
      const isRead = await source.readBlob(query.digest, query.start, bytes)
      sendBytes(response, isRead ? bytes : new Uint8Array())
      // Reuse the buffer only on success: the socket of a disconnected client may still refer to
      // it.
      await finished(response).then(
        () => buffers.push(buffer),
        () => {},
      )
      return true
    })
    if (isSent) return undefined
    throw new BackupRefusal(
      'unavailable',
      'Too many backups are reading from this node.',
      'Try again.',
    )
  })
}

function targetRoutes(target: ClusterTarget): Route[] {
  return [
    route(backup.beginRestore, async ({ query }) => {
      await target.begin(query.backup)
      return ok({})
    }),

    route(backup.restoreReferences, async ({ query, body }) =>
      ok({ missing: await target.retainBlobs(query.backup, body.blobs) }),
    ),

    route(backup.restoreBlob, async ({ query, exchange }) => {
      const open = () => acceptStream(exchange)
      await target.putBlob(query.backup, { digest: query.digest, reference: query.reference, open })
      return ok({})
    }),

    route(backup.restoreEntries, async ({ query, exchange }) => {
      const page = await readBytes(exchange, PAGE_BYTES_MAX)
      if (!page.ok) return page
      await target.putEntries(query.backup, page.value)
      return ok({})
    }),

    route(backup.finishRestore, async ({ query, body }) =>
      ok(await target.finish(query.backup, body.control)),
    ),

    route(backup.takeOver, async ({ audit }) => {
      const wasHeld = await target.takeOver()
      if (wasHeld) await audit('restored server')
      return ok({ wasHeld })
    }),
  ]
}

function sendBytes(response: ServerResponse, body: Uint8Array): undefined {
  response.writeHead(200, { 'Content-Type': BYTES.mediaType, 'Content-Length': body.length })
  response.end(body)
}

const BACKUP_STATUS = {
  ...STATUS_BY_KIND,
  'no-space': { status: 507, title: 'Insufficient storage' },
}

function toRefusalOrRethrow(error: unknown): ApiRefusal {
  if (isDamage(error)) {
    const { message: detail, next } = error
    return { problem: { status: 500, title: 'Stored data is damaged', detail, next } }
  }
  if (!(error instanceof BackupRefusal)) throw error
  const { kind, message: detail, next } = error
  return refusalOf({ ...BACKUP_STATUS[kind], detail, kind, next })
}
