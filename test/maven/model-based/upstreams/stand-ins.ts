/** The upstreams of a typical company, independent of the transport that reaches them. */
import { hash } from 'node:crypto'
import type { Reply } from '../../../support/twin/remotes.ts'

/**
 * `portal` redirects to `central` what it does not have. `mixed` keeps releases and SNAPSHOTs
 * together. `vendor` is a release repository of Artifactory. `bucket` is S3.
 */
export const SERVERS = ['central', 'snapshots', 'portal', 'mixed', 'vendor', 'bucket']

const BUILD = { timestamp: '20200102.030405', number: 7 }
const EMPTY_ZIP = `PK\x05\x06${'\0'.repeat(18)}`

export function listPath(library: string): string {
  return `${library.replace(/[.:]/g, '/')}/maven-metadata.xml`
}

export function filePath(library: string, version: string, ending = '.pom'): string {
  const fileVersion = version.replace('SNAPSHOT', `${BUILD.timestamp}-${BUILD.number}`)
  const name = `${library.split(':')[1]}-${fileVersion}${ending}`
  return `${library.replace(/[.:]/g, '/')}/${version}/${name}`
}

export class StandIns {
  readonly #urlOf: (server: string) => string
  readonly #files = new Map<string, { body: string; timeMs: number }>()
  readonly #versions = new Map<string, string[]>()

  constructor(urlOf: (server: string) => string) {
    this.#urlOf = urlOf
  }

  /** Publishes a POM, whose name is the server's, with a jar and metadata. */
  publish(server, library, version, options = {}): void {
    const { timeMs = Date.UTC(2020, 0), body = '', endings = ['.pom', '.jar'] } = options
    const put = (path, text) => this.#files.set(`${server}/${path}`, { body: text, timeMs })
    const [groupId, artifactId] = library.split(':')
    const names = `<groupId>${groupId}</groupId><artifactId>${artifactId}</artifactId>`
    const metadata = (inner) => `<metadata>${names}<versioning>${inner}</versioning></metadata>`
    const project = `${names}<version>${version}</version><name>${server}</name>${body}`
    const pom = `<project><modelVersion>4.0.0</modelVersion>${project}</project>`
    for (const ending of endings) {
      put(filePath(library, version, ending), ending === '.pom' ? pom : EMPTY_ZIP)
    }
    const versions = [...(this.#versions.get(`${server} ${library}`) ?? []), version]
    this.#versions.set(`${server} ${library}`, versions)
    const list = versions.map((each) => `<version>${each}</version>`).join('')
    put(listPath(library), metadata(`<versions>${list}</versions>`))
    if (!version.endsWith('SNAPSHOT')) return
    const build = `<timestamp>${BUILD.timestamp}</timestamp><buildNumber>${BUILD.number}</buildNumber>`
    const buildList = listPath(library).replace(/[^/]+$/, `${version}/$&`)
    put(buildList, metadata(`<snapshot>${build}</snapshot>`))
  }

  respond(server: string, path: string): Reply {
    const file = this.#files.get(`${server}/${path.replace(/\.sha1$/, '')}`)
    if (file === undefined) return this.#missing(server, path)
    const sha1 = hash('sha1', file.body)
    if (path.endsWith('.sha1')) return { body: sha1 }
    const headers = { 'last-modified': new Date(file.timeMs).toUTCString() }
    if (['central', 'snapshots', 'vendor'].includes(server)) headers['x-checksum-sha1'] = sha1
    return { body: file.body, headers }
  }

  #missing(server: string, path: string): Reply {
    if (server === 'portal') {
      return { status: 303, headers: { location: `${this.#urlOf('central')}/${path}` } }
    }
    if (server === 'bucket') {
      const body = '<Error><Code>AccessDenied</Code><Message>Access Denied</Message></Error>'
      return { status: 403, body }
    }
    if (server !== 'vendor' || !path.includes('SNAPSHOT')) return { status: 404 }
    const message = `The repository 'libs' rejected the resolution of an artifact 'libs:${path}' due to conflict in the snapshot release handling policy.`
    return { status: 409, body: JSON.stringify({ errors: [{ status: 409, message }] }) }
  }
}
