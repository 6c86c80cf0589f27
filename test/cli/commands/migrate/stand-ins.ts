/**
 * Servers to migrate from that cannot run in a test. Each answers as its product's source and
 * documents say, which its comment names.
 */
import { hash } from 'node:crypto'
import type { ServerResponse } from 'node:http'
import { startServer } from '../../fixture.ts'
import { recordedAnswers } from './recorded.ts'

/** The content by `<repository>/<path>`. A test may change it. */
type Files = Map<string, string>

export const LOGIN = { user: 'admin', password: 'admin123' }

const BASIC = `Basic ${btoa(`${LOGIN.user}:${LOGIN.password}`)}`
const MODIFIED = 'Wed, 01 Jan 2020 00:00:00 GMT'

function send(response: ServerResponse, status: number, body: unknown = '', headers = {}): true {
  const text = typeof body === 'string' ? body : JSON.stringify(body)
  response.writeHead(status, { 'content-length': Buffer.byteLength(text), ...headers }).end(text)
  return true
}

/** The names in a directory; those of directories end with a slash. */
function namesIn(files: Files, directory: string): readonly string[] {
  const below = [...files.keys()].filter((path) => path.startsWith(directory))
  return [...new Set(below.map((path) => /^[^/]*\/?/.exec(path.slice(directory.length))[0]))]
}

type ArtifactoryRepository = {
  readonly key: string
  readonly type: 'LOCAL' | 'REMOTE' | 'VIRTUAL'
  readonly url?: string
  readonly repositories?: readonly string[]
  readonly packageType?: string
  readonly defaultDeploymentRepo?: string
  readonly handleSnapshots?: boolean
}

/** JFrog's cloud sends larger downloads on to its object store. */
export const REDIRECT_BYTES_MIN = 1_024 * 1_024

/**
 * Artifactory below `/artifactory`, by `AccessFilter` and `RepoFilter` of its open source, and by
 * "Get Repositories", "Get Repository Configuration", "General Configuration" and "Direct Cloud
 * Storage Download" of JFrog's documents. The free edition has only the XML configuration, and the
 * paid one here only the JSON. `forwarded` has what it would have asked its upstreams.
 */
export async function startArtifactory(
  edition: 'free' | 'paid',
  repositories: readonly ArtifactoryRepository[],
  files: Files,
) {
  const forwarded: string[] = []
  const store = await startServer(({ url, headers }, response) =>
    // S3 refuses a signed URL that comes with a second login.
    headers.authorization
      ? send(response, 400)
      : send(response, 200, files.get(url.slice(1).replace(/\?.*/, ''))),
  )
  const find = (key: string) => repositories.find((each) => each.key === key)
  /** A virtual repository asks its local members first, then caches, then upstreams. */
  const placeOf = (key: string, path: string) => {
    const { type, repositories: members = [key] } = find(key) ?? {}
    if (type === undefined) return `${key}/${path}`
    const remotes = members.filter((member) => find(member).type === 'REMOTE')
    const places = [...members, ...remotes.map((it) => `${it}-cache`)].map((it) => `${it}/${path}`)
    const place = places.find((each) => files.has(each))
    if (remotes.length > 0 && (!place || path.endsWith('maven-metadata.xml'))) forwarded.push(path)
    return place
  }
  const server = await startServer(({ url, method, headers }, response) => {
    const refuse = (status: number, message: string, more = {}) =>
      send(response, status, { errors: [{ status, message }] }, more)
    if (url.startsWith('/ui/'))
      return send(response, 200, '<html>', { 'content-type': 'text/html' })
    if (!url.startsWith('/artifactory/')) return refuse(404, 'Not Found')
    const path = decodeURIComponent(url.slice('/artifactory/'.length))
    if (path === '') return send(response, 302, '', { location: '/ui/' })
    if (path === 'api/system/ping') return send(response, 200, 'OK')
    if (headers.authorization !== BASIC) {
      const challenge = { 'www-authenticate': 'Basic realm="Artifactory Realm"' }
      return refuse(401, 'Authentication is required', challenge)
    }
    if (path === 'api/repositories') {
      const listed = repositories.map(({ key, type, url = `${server.url}/artifactory/${key}` }) => {
        return { key, type, url, packageType: find(key).packageType ?? 'Maven' }
      })
      return send(response, 200, listed)
    }
    if (path === 'api/system/configuration' && edition === 'free') {
      return send(response, 200, descriptorOf(repositories))
    }
    if (path.startsWith('api/repositories/')) {
      if (edition === 'free')
        return refuse(400, 'This REST API is available only in Artifactory Pro')
      const { type, ...settings } = find(path.split('/')[2])
      const defaults = { handleReleases: true, handleSnapshots: true }
      return send(response, 200, { rclass: type.toLowerCase(), ...defaults, ...settings })
    }
    const [, key, rest] = /^([^/]*)\/?(.*)/.exec(path)
    const names = namesIn(files, path.replace(/\/?$/, '/'))
    if (names.length > 0 || (rest === '' && find(key.replace(/-cache$/, '')))) {
      if (!path.endsWith('/')) return send(response, 302, '', { location: `${url}/` })
      const links = ['../', ...names].map((it) => `<a href="${it}">${it}</a>  01-Jan-2020 00:00  -`)
      const page = `<h1>Index of ${path}</h1>\n<pre>${links.join('\n')}\n</pre>`
      return send(response, 200, page, { 'content-type': 'text/html' })
    }
    const place = placeOf(key, rest)
    const body = files.get(place)
    if (body === undefined) return refuse(404, 'File not found.')
    if (method === 'GET' && body.length >= REDIRECT_BYTES_MIN) {
      return send(response, 302, '', { location: `${store.url}/${place}?X-Amz-Signature=1` })
    }
    const described = { 'x-checksum-sha1': hash('sha1', body), 'last-modified': MODIFIED }
    return send(response, 200, body, described)
  })
  return { url: `${server.url}/artifactory`, requests: server.requests, forwarded }
}

function descriptorOf(repositories: readonly ArtifactoryRepository[]): string {
  const lists = ['local', 'remote', 'virtual'].map((kind) => {
    const entries = repositories
      .filter(({ type }) => type === kind.toUpperCase())
      .map(({ key, repositories = [], handleSnapshots = true }) => {
        const members = repositories.map((it) => `<repositoryRef>${it}</repositoryRef>`).join('')
        const settings =
          kind === 'virtual'
            ? `<repositories>${members}</repositories>`
            : `<handleReleases>true</handleReleases><handleSnapshots>${handleSnapshots}</handleSnapshots>`
        return `<${kind}Repository><key>${key}</key><type>maven</type>${settings}</${kind}Repository>`
      })
    return `<${kind}Repositories>${entries.join('')}</${kind}Repositories>`
  })
  return `<?xml version="1.0" encoding="UTF-8" standalone="yes"?>
    <config xmlns="http://artifactory.jfrog.org/xsd/3.1.4">${lists.join('')}</config>`
}

/**
 * Reposilite 3.6.2, by `MavenEndpoints`, `MavenApiEndpoints`, `SettingsEndpoints` and
 * `RepositoryService` of its source. `mirrors` has each repository with the addresses that it
 * mirrors. They are asked for what it lacks, and first for metadata: that is in `forwarded`.
 */
export async function startReposilite(mirrors: Record<string, readonly string[]>, files: Files) {
  const forwarded: string[] = []
  const detailsOf = (directory: string, name: string) =>
    name.endsWith('/')
      ? { name: name.slice(0, -1), type: 'DIRECTORY' }
      : { name, type: 'FILE', contentLength: files.get(directory + name).length }
  const server = await startServer(({ url, headers }, response) => {
    const page = (status: number) =>
      send(response, status, '<html><div id="app">', { 'content-type': 'text/html' })
    if (url === '/') return page(200)
    if (url === '/api/settings/domain/maven') {
      if (headers.authorization !== BASIC) return send(response, 401, { status: 401 })
      const repositories = Object.entries(mirrors).map(([id, references]) => {
        return { id, proxied: references.map((reference) => ({ reference, store: true })) }
      })
      return send(response, 200, { repositories })
    }
    if (url === '/api/maven/details') {
      const all = Object.keys(mirrors).map((name) => ({ name, type: 'DIRECTORY' }))
      return send(response, 200, { name: '/', type: 'DIRECTORY', files: all })
    }
    const [, api, repository, gav = ''] = /^\/(api\/maven\/details\/)?([^/]+)\/?(.*)/.exec(url)
    // The route for files needs a path below the repository.
    if (!(repository in mirrors) || (!api && gav === '')) return page(404)
    const path = decodeURIComponent(`${repository}/${gav}`)
    const directory = path.replace(/\/?$/, '/')
    const names = namesIn(files, directory)
    if (names.length > 0 || gav === '') {
      const children = names.map((name) => detailsOf(directory, name))
      return api ? send(response, 200, { type: 'DIRECTORY', files: children }) : page(200)
    }
    const isAsked = !files.has(path) || gav.includes('maven-metadata.xml')
    if (isAsked && mirrors[repository].length > 0) forwarded.push(gav)
    if (!files.has(path)) return page(404)
    return send(response, 200, files.get(path), { 'last-modified': MODIFIED })
  })
  return { url: server.url, requests: server.requests, forwarded }
}

/**
 * The recorded Nexus, for tests that are too quick for the real one. A test may change `answers`.
 * A group answers with the first member that has the file, and only to a login.
 */
export async function startRecordedNexus(files: Files) {
  const answers = recordedAnswers()
  const repositories = () => answers.get('v1/repositorySettings')
  const named = (name: string) => repositories().find((each) => each.name === name)
  const assetsOf = (name: string) =>
    [...files]
      .filter(([path]) => path.startsWith(`${name}/`))
      .map(([path, body]) => ({
        path: path.slice(name.length),
        format: named(name).format,
        checksum: { sha1: hash('sha1', body) },
        fileSize: body.length,
        lastModified: new Date(MODIFIED).toISOString(),
        lastDownloaded: null,
      }))
  const server = await startServer(({ url, headers }, response) => {
    const api = /^\/service\/rest\/(.*)/.exec(url)?.[1]
    if (api === 'v1/status') return send(response, 200)
    if (headers.authorization !== BASIC) return send(response, 401)
    if (answers.has(api)) return send(response, 200, answers.get(api))
    if (api === 'v1/repositories') {
      const listed = repositories().map(({ name, format, type, proxy }) => {
        return { name, format, type, attributes: { proxy } }
      })
      return send(response, 200, listed)
    }
    if (api?.startsWith('v1/assets?')) {
      return send(response, 200, { items: assetsOf(api.split('=')[1]), continuationToken: null })
    }
    const [, name, path] = /^\/repository\/([^/]+)\/(.*)/.exec(decodeURIComponent(url)) ?? []
    if (path === '' && named(name)?.format === 'maven2') {
      const link = `<a href="../../service/rest/repository/browse/${name}/">HTML index</a>`
      return send(response, 200, link)
    }
    const members = named(name)?.group?.memberNames ?? [name]
    const body = members.map((member) => files.get(`${member}/${path}`)).find(Boolean)
    return body === undefined ? send(response, 404) : send(response, 200, body)
  })
  return { url: server.url, requests: server.requests, answers, named }
}
