/** Deploys as Maven sends them: four builds at a time, from this process. */
import { hash, randomBytes } from 'node:crypto'
import { Client } from '../../maven/protocol/client.ts'
import { pomOf } from './deploy.ts'
import type { Side } from './replay-sides.ts'

const BUILDS = 4
const JAR_BYTES = 20_000

/** Each build deploys the versions of this many modules in turn. */
const MODULES = 16

let loadCount = 0

export class Deploys {
  readonly #side: Side
  /** Several loads may deploy to one server. */
  readonly #prefix = `app${loadCount++}`
  readonly #versions = new Map<string, string[]>()

  constructor(side: Side) {
    this.#side = side
  }

  /** Resolves with the number of deploys. */
  async run(durationMs: number): Promise<number> {
    const { origin, token } = this.#side
    const headers = token === undefined ? {} : { Authorization: `Basic ${btoa(`ci:${token}`)}` }
    const client = new Client({ port: Number(new URL(origin).port) }, headers)
    const endMs = performance.now() + durationMs
    let count = 0
    const build = async (_, number: number) => {
      for (let turn = 0; performance.now() < endMs; turn++) {
        await this.#deploy(client, `${this.#prefix}-${number}-${turn % MODULES}`)
        count += 1
      }
    }
    await Promise.all(Array.from({ length: BUILDS }, build)).finally(() => client.close())
    return count
  }

  async #deploy(client: Client, artifactId: string): Promise<void> {
    const versions = this.#versions.get(artifactId) ?? []
    this.#versions.set(artifactId, versions)
    const version = `1.${versions.length}`
    versions.push(version)
    const directory = `releases/com/acme/${artifactId}`
    const stem = `${directory}/${version}/${artifactId}-${version}`
    await putWithSums(client, `${stem}.jar`, randomBytes(JAR_BYTES))
    await putWithSums(client, `${stem}.pom`, pomOf('com.acme', artifactId, version))
    await client.get(`${directory}/maven-metadata.xml`)
    await putWithSums(client, `${directory}/maven-metadata.xml`, metadataOf(artifactId, versions))
  }
}

async function putWithSums(client: Client, path: string, body: string | Buffer): Promise<void> {
  const files = { '': body, '.sha1': hash('sha1', body), '.md5': hash('md5', body) }
  for (const [ending, content] of Object.entries(files)) {
    const { status } = await client.put(path + ending, content)
    if (status >= 300) throw new Error(`PUT ${path}${ending} was answered with ${status}`)
  }
}

function metadataOf(artifactId: string, versions: readonly string[]): string {
  const list = versions.map((version) => `<version>${version}</version>`).join('')
  const versioning = `<release>${versions.at(-1)}</release><versions>${list}</versions>`
  const ids = `<groupId>com.acme</groupId><artifactId>${artifactId}</artifactId>`
  return `<metadata>${ids}<versioning>${versioning}</versioning></metadata>`
}
