/** The recorded requests of real builds, and made-up files of the recorded sizes for them. */
import { hash, randomBytes } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

export const RECORDING = join(import.meta.dirname, 'recorded-builds.tsv')

export type Recorded = {
  readonly method: string
  readonly status: number
  readonly sizeBytes: number
  readonly path: string
}

/** Each further copy asks for the same files in groups of its own, as other projects would. */
export function recordedRequests(copies = 1): Recorded[] {
  const lines = readFileSync(RECORDING, 'utf8').trimEnd().split('\n')
  const rows = lines.filter((line) => !line.startsWith('#')).map((line) => line.split('\t'))
  return Array.from({ length: copies }).flatMap((_, copy) =>
    rows.map(([method, status, sizeBytes, path]) => ({
      method,
      status: Number(status),
      sizeBytes: Number(sizeBytes),
      path: copy === 0 ? path : `copy${copy}/${path}`,
    })),
  )
}

/** Returns requests for 400 small libraries, where the cost per request matters more than bytes. */
export function smallRequests(): Recorded[] {
  const sizes = { pom: 3_000, 'pom.sha1': 40, jar: 60_000, 'jar.sha1': 40 }
  return Array.from({ length: 400 }).flatMap((_, index) =>
    Object.entries(sizes).map(([extension, sizeBytes]) => {
      const path = `org/lib${index % 40}/a${index}/1.0/a${index}-1.0.${extension}`
      return { method: 'GET', status: 200, sizeBytes, path }
    }),
  )
}

/** The bytes of the files that these requests get, each counted once. */
export function distinctBytes(requests: readonly Recorded[]): number {
  const sizes = new Map(requests.map(({ path, sizeBytes }) => [path, sizeBytes]))
  return sizes.values().reduce((sum, sizeBytes) => sum + sizeBytes, 0)
}

/** Writes the files that the requests get, each with its checksum, as an upstream has them. */
export function writeFiles(directory: string, requests: readonly Recorded[]): void {
  const found = requests.filter(({ status, path }) => status === 200 && !path.endsWith('.sha1'))
  for (const [path, sizeBytes] of new Map(found.map((it) => [it.path, it.sizeBytes]))) {
    const body = contentOf(path, sizeBytes)
    mkdirSync(dirname(join(directory, path)), { recursive: true })
    writeFileSync(join(directory, path), body)
    writeFileSync(join(directory, `${path}.sha1`), hash('sha1', body))
  }
}

/** As much of its format as a proxy checks. */
function contentOf(path: string, sizeBytes: number): Buffer {
  const names = path.split('/').slice(0, -1)
  if (path.endsWith('/maven-metadata.xml')) return Buffer.from(metadataOf(names, sizeBytes))
  if (path.endsWith('.module')) return Buffer.from('{"formatVersion":"1.1"}'.padEnd(sizeBytes))
  if (!path.endsWith('.pom')) return Buffer.concat([ZIP_MAGIC, randomBytes(sizeBytes - 4)])
  const ids = `${idsOf(names.slice(0, -1))}<version>${names.at(-1)}</version>`
  const pom = `<project><modelVersion>4.0.0</modelVersion>${ids}</project>`
  return Buffer.from(pom.padEnd(sizeBytes))
}

const ZIP_MAGIC = Buffer.from('PK\x03\x04')

/** What a version takes in a real file, with its indentation. */
const VERSION_BYTES = 32

function metadataOf(names: readonly string[], sizeBytes: number): string {
  const length = Math.ceil(sizeBytes / VERSION_BYTES)
  const versions = Array.from({ length }, (_, minor) => `<version>1.${minor}</version>`).join('')
  const versioning = `<versioning><versions>${versions}</versions></versioning>`
  return `<metadata>${idsOf(names)}${versioning}</metadata>`
}

function idsOf(names: readonly string[]): string {
  const groupId = names.slice(0, -1).join('.')
  return `<groupId>${groupId}</groupId><artifactId>${names.at(-1)}</artifactId>`
}
