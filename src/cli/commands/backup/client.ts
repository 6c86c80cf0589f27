/** Implements `BackupSource` and `RestoreTarget` with HTTP requests to a server. */
import * as api from '../../../api-types/backup.ts'
import type { Endpoint } from '../../../api-types/endpoint.ts'
import type { BackupSource, RestoreTarget, SourcePage } from '../../../backup/index.ts'
import { BinaryReader } from '../../../base/binary.ts'
import type { Result } from '../../../base/result.ts'
import { type Arguments, callApi, urlOf } from '../../../client/api.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import type { Server } from '../../../client/server.ts'
import { download } from './download.ts'

/**
 * Wraps a request failure in an Error, because the backup interfaces report errors by rejecting.
 */
export class RequestFailed extends Error {
  readonly failure: Failure

  constructor(failure: Failure) {
    super(failure.message)
    this.failure = failure
  }
}

export function sourceOf(server: Server): BackupSource {
  return {
    copyData: (run) => call(server, api.copyData, { query: { run } }),
    begin: () => call(server, api.beginBackup),
    renew: async (lease) => (await call(server, api.renewBackup, { query: { lease } })).isHeld,
    async end(lease, createdMs) {
      await call(server, api.endBackup, { query: { lease, createdMs } })
    },
    control: async () => (await call(server, api.readControl)).control,
    cursors: async () => (await call(server, api.readCursors)).cursors,
    async page(query) {
      const url = urlOf(server, api.readPage, { query: { ...query, damage: 'list' } })
      const reader = new BinaryReader(await fetchBytes(server, url))
      const head = JSON.parse(reader.sizedText()) as Omit<SourcePage, 'bytes'>
      return head.cursor === undefined ? undefined : { ...head, bytes: reader.rest() }
    },
    async readBlob(digest, start, into) {
      const url = urlOf(server, api.readBlob, { query: { digest, start, size: into.length } })
      const body = await fetchBytes(server, url, into)
      if (body.length !== into.length) return false
      if (body !== into) into.set(body)
      return true
    },
  }
}

export function targetOf(server: Server): RestoreTarget {
  return {
    async begin(backup) {
      await call(server, api.beginRestore, { query: { backup } })
    },
    async retainBlobs(backup, blobs) {
      const args = { query: { backup }, body: { blobs } }
      return (await call(server, api.restoreReferences, args)).missing
    },
    async putBlob(backup, { digest, reference, sizeBytes, open }) {
      const url = urlOf(server, api.restoreBlob, { query: { backup, digest, reference } })
      unwrap(await server.upload(url, { file: digest, sizeBytes, open, onProgress: () => {} }))
    },
    async putEntries(backup, page) {
      unwrap(await server.put(urlOf(server, api.restoreEntries, { query: { backup } }), page))
    },
    finish: (backup, control) =>
      call(server, api.finishRestore, { query: { backup }, body: { control } }),
  }
}

async function fetchBytes(server: Server, url: string, into?: Uint8Array): Promise<Uint8Array> {
  const body = unwrap(await download(server, url, into))
  if (body === undefined) throw unsupported(server)
  return body
}

async function call<E extends Endpoint>(server: Server, endpoint: E, args?: Arguments<E>) {
  const response = await callApi(server, endpoint, args)
  if (!response.ok && response.error.statusCode === 404) throw unsupported(server)
  return unwrap(response)
}

function unwrap<T>(result: Result<T, Failure>): T {
  if (result.ok) return result.value
  throw new RequestFailed(result.error)
}

function unsupported({ url }: Server): RequestFailed {
  const next = 'Upgrade it, or specify another server with --server <url>.'
  return new RequestFailed(refused(`${url} is not an Aether server that supports backups`, next))
}
