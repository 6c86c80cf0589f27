import { hash } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { dirname, join } from 'node:path'
import { findCentral } from '../../../src/build-tools/maven-central.ts'
import type { Running } from './bench.ts'

const PUBLIC = '/repository/public/'

/** The ending of an empty file that records a 404. */
const MISSING = '.missing'

export type RecordedUpstream = Awaited<ReturnType<typeof startRecordedUpstream>>

/**
 * Starts a stand-in for Central, which sends checksums in headers. It serves `directory`, and
 * records there what it lacks. So it also has the POMs that a proxy guesses in vain.
 */
export async function startRecordedUpstream(directory: string, running: Running) {
  const files = new Map()
  const server = createServer({ keepAliveTimeout: 60_000 }, async ({ url }, response) => {
    const { pathname } = new URL(url, upstream.origin)
    if (!pathname.startsWith(PUBLIC)) return response.writeHead(404).end()
    const path = pathname.slice(PUBLIC.length)
    upstream.requests.push(path)
    if (!files.has(path)) files.set(path, load(path))
    try {
      const { status, headers, body } = await files.get(path)
      response.writeHead(status, headers).end(body)
    } catch (cause) {
      console.error(`${path} cannot be recorded: ${cause.message}`)
      files.delete(path)
      response.writeHead(503).end()
    }
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  running.push({ close: async () => void server.close().closeAllConnections() })
  const origin = `http://127.0.0.1:${server.address().port}`
  const upstream = { origin, requests: [] as string[], recordedCount: 0 }
  const central = await findCentral(process.env, origin)
  if (!central.ok) throw new Error(central.error.message)
  return upstream

  async function load(path: string) {
    const file = join(directory, path)
    if (!existsSync(file) && !existsSync(file + MISSING)) await record(path, file)
    if (!existsSync(file)) return { status: 404 }
    const body = readFileSync(file)
    const headers = { 'Content-Length': body.length, 'X-Checksum-SHA1': hash('sha1', body) }
    return { status: 200, headers, body }
  }

  async function record(path: string, file: string) {
    upstream.recordedCount += 1
    const response = await fetch(`${central.value.url.replace(/\/$/, '')}/${path}`)
    const body = await response.bytes()
    mkdirSync(dirname(file), { recursive: true })
    if (response.status === 404) return writeFileSync(file + MISSING, '')
    if (!response.ok) throw new Error(`Central responds with ${response.status}`)
    writeFileSync(`${file}.sha1`, hash('sha1', body))
    writeFileSync(file, body)
  }
}
