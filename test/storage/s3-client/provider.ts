/**
 * A stand-in for what providers do and no server on this machine does: the checksum of Object Lock,
 * one change of a key a second, archives, refusals, and downloads that break off.
 */
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { onTestFinished } from 'vitest'
import { useEndpoint } from './fixture.ts'

type Stored = { body: Buffer; modifiedMs: number; storageClass?: string; isArchived?: boolean }

/** Serves the bucket `bucket` until the test ends, and points the AWS variables at it. */
export async function startProvider() {
  const changedMs = new Map<string, number>()
  const provider = {
    objects: new Map<string, Stored>(),
    /** Answers every request with this status, code and message. */
    refusal: undefined as [number, string, string] | undefined,
    /** How many of the next downloads end after their first half. */
    brokenDownloads: 0,
    /** Reports whether requests for the key get no response. */
    isSilent: (_key: string) => false,
    /** The XML that ends a listing's page, by the request's continuation token. */
    pageEnds: {} as Record<string, string>,
    /** The keys that were changed twice within a second. */
    tooFast: [] as string[],
    archive(key: string, storageClass = 'GLACIER') {
      Object.assign(provider.objects.get(key), { storageClass, isArchived: true, modifiedMs: 0 })
    },
  }
  const server = createServer(async (request, response) => {
    const { pathname, searchParams } = new URL(request.url, 'http://s3')
    const key = decodeURIComponent(pathname).replace(/^\/bucket\/?/, '')
    const body = await buffer(request)
    const fail = (status: number, code: string, text = code) =>
      response
        .writeHead(status)
        .end(`<Error><Code>${code}</Code><Message>${text}</Message></Error>`)
    if (provider.isSilent(key)) return
    if (provider.refusal) return fail(...provider.refusal)
    if (request.method === 'PUT' || request.method === 'DELETE') {
      if (performance.now() - changedMs.get(key) < 1_000) provider.tooFast.push(key)
      changedMs.set(key, performance.now())
    }
    if (request.method === 'PUT') {
      const hasChecksum = request.headers['content-md5'] === hash('md5', body, 'base64')
      if (!hasChecksum) return fail(400, 'InvalidRequest', 'Object Lock needs Content-MD5')
      provider.objects.set(key, { body, modifiedMs: Date.now() })
      return response.end()
    }
    if (request.method === 'DELETE') {
      provider.objects.delete(key)
      return response.writeHead(204).end()
    }
    if (key === '') {
      const end = provider.pageEnds[searchParams.get('continuation-token') ?? 'first'] ?? ''
      const entries = listing(provider.objects, searchParams.get('prefix'))
      return response.end(`<ListBucketResult>${entries}${end}</ListBucketResult>`)
    }
    const found = provider.objects.get(key)
    if (found === undefined) return fail(404, 'NoSuchKey')
    if (found.isArchived && request.method === 'GET') return fail(403, 'InvalidObjectState')
    response.writeHead(200, {
      'content-length': found.body.length,
      'last-modified': new Date(found.modifiedMs).toUTCString(),
      ...(found.isArchived && { 'x-amz-archive-status': 'ARCHIVE_ACCESS' }),
    })
    if (request.method === 'HEAD' || provider.brokenDownloads === 0) return response.end(found.body)
    provider.brokenDownloads--
    response.write(found.body.subarray(0, found.body.length / 2), () => response.socket.end())
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const credentials = { accessKeyId: 'key', secretAccessKey: 'secret' }
  const restore = useEndpoint(`http://127.0.0.1:${server.address().port}`, credentials)
  const stop = () => server.close().closeAllConnections()
  onTestFinished(() => {
    restore()
    stop()
  })
  return Object.assign(provider, { stop })
}

function listing(objects: ReadonlyMap<string, Stored>, prefix: string | null): string {
  const entries = [...objects]
    .filter(([key]) => key.startsWith(prefix ?? ''))
    .map(([key, { body, modifiedMs, storageClass = 'STANDARD' }]) => {
      const time = `<LastModified>${new Date(modifiedMs).toISOString()}</LastModified>`
      const size = `<Size>${body.length}</Size><StorageClass>${storageClass}</StorageClass>`
      return `<Contents><Key>${key}</Key>${time}${size}</Contents>`
    })
  return entries.join('')
}
