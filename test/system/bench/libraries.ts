/** Libraries of an upstream, with sizes that are distributed like those of public libraries. */
import { createHash, randomBytes } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { seededRandom } from '../../support/twin/random.ts'

/** Log-normal sizes. The median POM has 5 KB, and the median jar 90 KB. */
const SIZES = {
  pom: { medianBytes: 5_000, sigma: 0.9, maxBytes: 500_000 },
  jar: { medianBytes: 90_000, sigma: 1.6, maxBytes: 20_000_000 },
}

export type Kind = keyof typeof SIZES

/** Writes one file of each library with its checksum, and returns the paths in a random order. */
export function writeLibraries(repository: string, kind: Kind, count: number): string[] {
  const random = seededRandom(count)
  const { medianBytes, sigma, maxBytes } = SIZES[kind]
  const files = Array.from({ length: count }, (_, library) => {
    const normal = Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random())
    const sizeBytes = Math.min(Math.round(medianBytes * Math.exp(sigma * normal)), maxBytes)
    const [groupId, artifactId] = [`org.group${library % 100}`, `library${library}`]
    const path = `${groupId.replace('.', '/')}/${artifactId}/1.0/${artifactId}-1.0.${kind}`
    const bytes = kind === 'pom' ? pomOf(groupId, artifactId, '1.0', sizeBytes) : jarOf(sizeBytes)
    const file = join(repository, path)
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, bytes)
    writeFileSync(`${file}.sha1`, createHash('sha1').update(bytes).digest('hex'))
    return { path, rank: random() }
  })
  return files.sort((a, b) => a.rank - b.rank).map(({ path }) => path)
}

export function pomOf(groupId: string, artifactId: string, version: string, sizeBytes: number) {
  const ids = `<groupId>${groupId}</groupId><artifactId>${artifactId}</artifactId>`
  const padding = `<!--${randomBytes(sizeBytes >> 1).toString('hex')}-->`
  const content = `${ids}<version>${version}</version><packaging>pom</packaging>${padding}`
  return Buffer.from(`<project><modelVersion>4.0.0</modelVersion>${content}</project>`)
}

export function jarOf(sizeBytes: number) {
  return Buffer.concat([Buffer.from('PK\x03\x04'), randomBytes(sizeBytes)])
}
