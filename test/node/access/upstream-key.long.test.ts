/** Walks every route and admin method, while the upstreams have a key in their URL's path. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { upstreamDigest } from '../../../src/base/upstream-digest.ts'
import { Publisher } from '../../cli/commands/mirror/sides.ts'
import { pomOf } from '../../maven/dependencies/poms.ts'
import { DocumentedApi } from '../api/documented-api.ts'
import { type Actor, pomPath, startCompany } from './fixture.ts'
import { OTHER_ROUTES } from './route-rights.ts'

const KEY = 'k7Qm2xVb9TzR'
const METHODS = '/api/v1/services/artifact-repo'

/** A version that is cached, one that is missing, and one for each way in which a fetch fails. */
const VERSIONS = ['cached', 'missing', 'denied', 'failing', 'corrupt', 'moved']
const ARTIFACTS = VERSIONS.map((name) => `com.vendor:${name}:1`)

let company: Awaited<ReturnType<typeof startCompany>>
let vendor: Publisher
let url: string
let operations: DocumentedApi['operations']
let actors: Record<string, Actor>

beforeAll(async () => {
  ;[company, vendor] = await Promise.all([startCompany(), Publisher.start()])
  const { admin, anonymous } = company
  url = `${vendor.upstream.url}/${KEY}`
  const pathOf = (name: string) => `${KEY}/${pomPath(`com.vendor:${name}:1`)}`
  for (const name of ['cached', 'corrupt']) vendor.file(pathOf(name), pomOf(`com.vendor:${name}:1`))
  vendor.file(pathOf('cached').replace(/pom$/, 'jar'), 'jar')
  const echo = (name: string) => `No entitlement ${KEY} for /maven2/${pathOf(name)}`
  vendor.upstream.answer(`${pathOf('corrupt')}.sha1`, { body: '0'.repeat(40) })
  vendor.upstream.answer(pathOf('denied'), { status: 403, body: echo('denied') })
  vendor.upstream.answer(pathOf('failing'), { status: 400, body: echo('failing') })
  const headers = { Location: `ftp://127.0.0.1:1/${pathOf('moved')}` }
  vendor.upstream.answer(pathOf('moved'), { status: 302, headers })
  await admin.ok(`repo add central --url ${url}`)
  await admin.ok(`repo add gap --url ${url}/other --offline --no-public`)
  await admin.ok('grant anonymous read')
  for (const artifact of ARTIFACTS) await admin.get(`central/${pomPath(artifact)}`)
  await admin.get(`central/${pomPath('com.vendor:cached:1').replace(/pom$/, 'jar')}`)
  await admin.get(`gap/${pomPath('org.other:planned:1')}`)
  // No one but an administrator may do more.
  const deleter = await admin.createToken('deleter --role deploy')
  await admin.ok('grant token:deleter delete')
  actors = { anonymous, deleter, admin }
  ;({ operations } = await DocumentedApi.open(admin.url, admin.token))
})
afterAll(() => Promise.all([company.server.stop(), vendor.upstream.close()]))

/** Returns the requests about an artifact. Each gets the inputs that its operation declares. */
function requestsAbout(artifact: string): [method: string, target: string, body?: string][] {
  const [groupId, artifactId] = artifact.split(':')
  const file = pomPath(artifact)
  const requests = []
  for (const named of [artifact, `${groupId}:${artifactId}`]) {
    const values = {
      ...{ artifact: named, target: named, coordinates: named, library: named, from: named },
      ...{ version: '1', repository: 'central', name: 'central', site: 'plant', path: file },
      ...{ text: artifactId, q: artifactId, withErrors: true, dryRun: true },
    }
    for (const { method, path, parameters = [], requestBody } of operations) {
      const pick = (names: string[]) =>
        names.flatMap((it) => (it in values ? [[it, values[it]]] : []))
      const query = new URLSearchParams(
        pick(parameters.filter((it) => it.in === 'query').map(({ name }) => name)),
      )
      const fields = requestBody?.content['application/json']?.schema?.properties ?? {}
      const body =
        method === 'GET' ? undefined : JSON.stringify(Object.fromEntries(pick(Object.keys(fields))))
      const target = path.replace(/\{(\w+)\}/g, (_, name) => values[name] ?? 'absent')
      requests.push([method, `/api/v1${target}?${query}`, body])
    }
  }
  const directory = file.replace(/[^/]+$/, '')
  const files = [
    file,
    `${file}.sha1`,
    directory,
    directory.replace(/1\/$/, 'maven-metadata.xml'),
    '',
  ]
  for (const repository of ['central', 'public', 'gap']) {
    for (const path of files) requests.push(['GET', `${repository}/${path}`])
    for (const api of ['components', 'assets', 'search', 'search/assets'])
      requests.push(['GET', `/service/rest/v1/${api}?repository=${repository}`])
    requests.push(
      ['GET', `/service/rest/v1/repositories/${repository}`],
      ['GET', `/javadoc/${groupId}/${artifactId}/1/`],
      ['POST', '/api/v1/call/artifact-repo/resolve', JSON.stringify({ repository, artifact })],
    )
  }
  return [...requests, ['PUT', `central/${file}`, 'x'], ['DELETE', `gap/${file}`]]
}

/** Sends each request once, and returns the responses that contain the key. */
async function findLeaks(actor: Actor, requests: ReturnType<typeof requestsAbout>) {
  const leaks = []
  for (const request of new Set(requests.map((each) => JSON.stringify(each)))) {
    const [method, target, body] = JSON.parse(request)
    const { headers, text } = await actor.send(method, target, body ?? undefined)
    if (`${[...headers]}${text}`.includes(KEY)) leaks.push(`${method} ${target}`)
  }
  return leaks
}

test.each(['anonymous', 'deleter'])('no response to the %s caller has the key', async (name) => {
  const others = Object.keys(OTHER_ROUTES).map((row) => row.split(' '))
  // A delete would take the cached files away from later requests.
  const requests = [...ARTIFACTS.flatMap(requestsAbout), ...others].filter(
    ([, target, body]) => !/\/(?:delete|purge)\?/.test(target) || body?.includes('dryRun'),
  )
  expect(await findLeaks(actors[name], requests)).toEqual([])
  expect((await company.admin.json('why com.vendor:cached:1')).found.url).toBe(url)
})

test('the same requests show an administrator the URL, but no error or setting does', async () => {
  const reads = requestsAbout(ARTIFACTS[0]).filter(([method]) => method === 'GET')
  const shown = await findLeaks(
    company.admin,
    reads.filter(([, target]) => !target.includes('/backup')),
  )
  for (const name of ['list-upstreams', 'public-proxies', 'explain', 'artifact', 'version'])
    expect(shown).toContainEqual(expect.stringContaining(`${METHODS}/${name}?`))
  expect(shown).toContain('GET /service/rest/v1/repositories/central')
  const forBuilds = ['/', ...ARTIFACTS.map((artifact) => `public/${pomPath(artifact)}`)]
  expect(
    await findLeaks(
      company.admin,
      forBuilds.map((path) => ['GET', path]),
    ),
  ).toEqual([])
})

test('the support bundle does not have the key', async () => {
  await company.admin.run('doctor --bundle bundle.json')
  const bundle = readFileSync(join(company.admin.home, 'bundle.json'), 'utf8')
  expect(bundle).toContain(`127.0.0.1:${vendor.upstream.port}/...`)
  expect(bundle).not.toContain(KEY)
})

test("a build still learns the upstream's host and message", async () => {
  const { text } = await company.anonymous.get(`central/${pomPath('com.vendor:denied:1')}`)
  expect(text).toContain(`http://127.0.0.1:${vendor.upstream.port}/... `)
  expect(text).toContain('No entitlement ... for /.../com/vendor/denied/')
})

test('a reader recognizes an upstream by its digest', async () => {
  const read = async (method: string) =>
    JSON.parse((await actors.deleter.get(`${METHODS}/${method}`)).text)
  expect(await read('public-proxies')).toMatchObject({ urls: [], digests: [upstreamDigest(url)] })
  expect((await read('list-upstreams')).remotes[0].urlDigest).toBe(upstreamDigest(`${url}/`))
  expect((await company.anonymous.get('/')).text).toContain(upstreamDigest(url))
})

test.each(['list-upstreams', 'list-wanted', 'list-missing'])(
  'anonymous downloads do not open %s',
  async (method) => {
    const { status, headers } = await company.anonymous.get(`${METHODS}/${method}`)
    expect([status, headers.has('www-authenticate')]).toEqual([401, true])
    const reader = await company.admin.createToken(method)
    expect(await reader.status(`${METHODS}/${method}`)).toBe(200)
  },
)
