/** The uploads of `mvn deploy` for one module, for tests and benchmarks of what they cost. */
import { createHash } from 'node:crypto'

export type Module = {
  readonly groupId: string
  readonly artifactId: string
  readonly version: string
  readonly jar: Uint8Array
}

/** Returns the nine PUTs in order: the jar, the POM and the metadata, each with two checksums. */
export function uploadsOf(module: Module): (readonly [path: string, body: Buffer<ArrayBuffer>])[] {
  const { groupId, artifactId, version, jar } = module
  const directory = `${groupId.replaceAll('.', '/')}/${artifactId}`
  const file = `${directory}/${version}/${artifactId}-${version}`
  const ids = `<groupId>${groupId}</groupId><artifactId>${artifactId}</artifactId>`
  const pom = `<project><modelVersion>4.0.0</modelVersion>${ids}<version>${version}</version></project>`
  const metadata = `<metadata>${ids}<versioning><versions><version>${version}</version></versions></versioning></metadata>`
  return [
    ...withChecksums(`${file}.jar`, Buffer.from(jar)),
    ...withChecksums(`${file}.pom`, Buffer.from(pom)),
    ...withChecksums(`${directory}/maven-metadata.xml`, Buffer.from(metadata)),
  ]
}

function withChecksums(path: string, body: Buffer<ArrayBuffer>) {
  const checksums = ['sha1', 'md5'].map((algorithm) => {
    const sum = createHash(algorithm).update(body).digest('hex')
    return [`${path}.${algorithm}`, Buffer.from(sum)] as const
  })
  return [[path, body] as const, ...checksums]
}
