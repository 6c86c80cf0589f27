/** `BackupSource` and `RestoreTarget` as requests to `/api/v1/backup/` of a server. */
import type {
  BackupSource,
  BackupStart,
  ControlRecord,
  RestoreEnd,
  RestoreTarget,
  SourcePage,
} from '../../../backup/index.ts'
import { BinaryReader } from '../../../base/binary.ts'
import type { Digest } from '../../../base/ids.ts'
import type { Result } from '../../../base/result.ts'
import type { Server } from '../../client/server.ts'
import { type Failure, refused } from '../../output/failure.ts'
import { download } from './download.ts'

/** A request has failed. Thrown, since the ports reject. */
export class RequestFailed extends Error {
  readonly failure: Failure

  constructor(failure: Failure) {
    super(failure.message)
    this.failure = failure
  }
}

export function sourceOf(server: Server): BackupSource {
  return {
    begin: () => ask<BackupStart>(server, 'POST', 'lease', 'lease'),
    async renew(lease) {
      const path = withQuery('lease', { lease })
      return (await ask<{ isHeld: boolean }>(server, 'PUT', path, 'isHeld')).isHeld
    },
    async end(lease, createdMs) {
      await ask(server, 'DELETE', withQuery('lease', { lease, createdMs }))
    },
    async control() {
      return (await ask<{ control: ControlRecord[] }>(server, 'GET', 'control', 'control')).control
    },
    async cursors() {
      return (await ask<{ cursors: string[] }>(server, 'GET', 'cursors', 'cursors')).cursors
    },
    async page(query) {
      const reader = new BinaryReader(await bytesOf(server, withQuery('page', query)))
      const head = JSON.parse(reader.sizedText()) as Omit<SourcePage, 'bytes'>
      return head.cursor === undefined ? undefined : { ...head, bytes: reader.rest() }
    },
    async readBlob(digest, start, into) {
      const path = withQuery('blob', { digest, start, size: into.length })
      const body = await bytesOf(server, path, into)
      if (body.length !== into.length) return false
      if (body !== into) into.set(body)
      return true
    },
  }
}

export function targetOf(server: Server): RestoreTarget {
  return {
    async begin(backup) {
      await ask(server, 'PUT', withQuery('restore', { backup }))
    },
    async retainBlobs(backup, blobs) {
      const path = withQuery('restore/references', { backup })
      return (await ask<{ missing: Digest[] }>(server, 'PUT', path, 'missing', { blobs })).missing
    },
    async putBlob(backup, { digest, reference, sizeBytes, open }) {
      const url = urlOf(server, withQuery('restore/blob', { backup, digest, reference }))
      unwrap(await server.upload(url, { file: digest, sizeBytes, open, onProgress: () => {} }))
    },
    async putEntries(backup, page) {
      unwrap(await server.put(urlOf(server, withQuery('restore/entries', { backup })), page))
    },
    finish(backup, control) {
      const path = withQuery('restore/control', { backup })
      return ask<RestoreEnd>(server, 'PUT', path, 'renamedTokens', { control })
    },
  }
}

async function bytesOf(server: Server, path: string, into?: Uint8Array): Promise<Uint8Array> {
  const body = unwrap(await download(server, urlOf(server, path), into))
  if (body === undefined) throw unsupported(server)
  return body
}

/** The JSON of the answer, which has to have `field`. */
async function ask<T extends object>(
  server: Server,
  method: 'GET' | 'POST' | 'PUT' | 'DELETE',
  path: string,
  field?: keyof T,
  content?: object,
): Promise<T> {
  const answer = await server.ask(method, `${API}${path}`, content)
  if (!answer.ok && answer.error.statusCode === 404) throw unsupported(server)
  const value = unwrap(answer)
  const isObject = typeof value === 'object' && value !== null
  if (!isObject || (field !== undefined && !(field in value))) throw unsupported(server)
  return value as T
}

const API = '/api/v1/backup/'

function urlOf(server: Server, path: string): string {
  return `${server.url}${API}${path}`
}

function withQuery(path: string, query: Record<string, string | number | undefined>): string {
  const given = Object.entries(query).filter(([, value]) => value !== undefined)
  return `${path}?${new URLSearchParams(given.map(([name, value]) => [name, `${value}`]))}`
}

function unwrap<T>(result: Result<T, Failure>): T {
  if (result.ok) return result.value
  throw new RequestFailed(result.error)
}

function unsupported({ url }: Server): RequestFailed {
  const next = 'Upgrade it, or name another one with --server <url>.'
  return new RequestFailed(refused(`${url} is no Aether server with backups`, next))
}
