/** The files of `npm run bench -- soak`, and the upstream that has the libraries among them. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { ZipFile } from 'yazl'
import { hex, metadataNaming, noise } from '../../maven/protocol/client.ts'
import { pomOf } from './deploy.ts'

/** Together they have about 160 MB, more than the cache of a node holds. */
export const LIBRARIES = 600

/** The sizes of the libraries' jars, in turn. Every hundredth is larger than a chunk. */
const JAR_BYTES = [8e3, 15e3, 25e3, 40e3, 60e3, 90e3, 150e3, 250e3, 500e3, 1e6]
const LARGE_JAR_BYTES = 6e6

const UPSTREAM_DELAY_MS = 50

export type Coordinates = {
  readonly groupId: string
  readonly artifactId: string
  readonly version: string
}

export function libraryOf(number: number, version: string): Coordinates {
  return { groupId: `org.library${number % 40}`, artifactId: `lib${number}`, version }
}

export function directoryOf({ groupId, artifactId }: Coordinates): string {
  return `${groupId.replaceAll('.', '/')}/${artifactId}`
}

/** The path of a version's files without their extension. A snapshot's has its build's name. */
export function stemOf(coordinates: Coordinates, name = coordinates.version): string {
  return `${directoryOf(coordinates)}/${coordinates.version}/${coordinates.artifactId}-${name}`
}

export function pomFor({ groupId, artifactId, version }: Coordinates): Buffer {
  return Buffer.from(pomOf(groupId, artifactId, version))
}

/** A jar with classes, so that the nodes index it. The same stem gives the same bytes. */
export function jarFor(stem: string, sizeBytes: number): Promise<Buffer> {
  const classes = 10
  const zip = new ZipFile()
  const options = { compress: false, mtime: new Date(2026, 0) }
  const directory = stem.split('/').slice(0, -2).join('/')
  for (let at = 0; at < classes; at++) {
    const content = noise(sizeBytes / classes, `${stem} ${at}`)
    zip.addBuffer(content, `${directory}/Part${at}.class`, options)
  }
  zip.end()
  return buffer(zip.outputStream)
}

export type Upstream = {
  readonly url: string
  /** The SHA-1 of each file that it has sent, by its path. */
  readonly sums: ReadonlyMap<string, string>
  close(): Promise<void>
}

/** Has the files that `contentAt` returns. Several upstreams can share `sums`. */
export async function startUpstream(
  contentAt = libraryFileAt,
  sums = new Map<string, string>(),
): Promise<Upstream> {
  const server = createServer({ keepAliveTimeout: 60_000 }, async (request, response) => {
    const path = (request.url ?? '').slice(1)
    const [bytes] = await Promise.all([contentAt(path), sleep(UPSTREAM_DELAY_MS)])
    if (bytes === undefined) {
      response.writeHead(404).end()
      return
    }
    const sha1 = hex('sha1', bytes)
    sums.set(path, sha1)
    response.writeHead(200, { 'Content-Length': bytes.length, 'X-Checksum-SHA1': sha1 }).end(bytes)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    sums,
    async close() {
      server.close().closeAllConnections()
    },
  }
}

/** Has a POM and a jar for any version of a library, and metadata that list the first one. */
export async function libraryFileAt(path: string): Promise<Buffer | undefined> {
  const [, digits, version] = /^org\/library\d+\/lib(\d+)\/([^/]+)/.exec(path) ?? []
  if (version === undefined) return undefined
  if (version === 'maven-metadata.xml') return Buffer.from(metadataNaming('1.0'))
  const number = Number(digits)
  const library = libraryOf(number, version)
  const stem = stemOf(library)
  if (path === `${stem}.pom`) return pomFor(library)
  if (path !== `${stem}.jar`) return undefined
  return jarFor(stem, number % 100 === 99 ? LARGE_JAR_BYTES : JAR_BYTES[number % 10]!)
}
