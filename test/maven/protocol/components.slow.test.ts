import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type Server, startServer } from '../../support/fixture/server.ts'
import { type Answer, Client, detailOf, head, metadataNaming, noise, Wire } from './client.ts'

const COMPONENTS = '/service/rest/v1/components'
/** So many may be under way at once. */
const FORMS_MAX = 64
const UPLOAD_BYTES_MAX = 8 * 1_024 * 1_024

let server: Server
let client: Client

beforeAll(async () => {
  server = await startServer({ env: { AETHER_UPLOAD_BYTES_MAX: String(UPLOAD_BYTES_MAX) } })
  client = new Client(server)
})

afterAll(async () => {
  client.close()
  await server.stop()
})

/** The form in the order of Nexus's documentation: a file, then what it is. */
function formOf(artifactId: string, jar: Uint8Array<ArrayBuffer>, version = '1.0'): FormData {
  const form = new FormData()
  form.set('maven2.groupId', 'org.form')
  form.set('maven2.artifactId', artifactId)
  form.set('maven2.version', version)
  form.set('maven2.generate-pom', 'true')
  form.set('maven2.asset1', new Blob([jar]), 'app.jar')
  form.set('maven2.asset1.extension', 'jar')
  form.set('maven2.asset2', new Blob(['sources']), 'app-sources.jar')
  form.set('maven2.asset2.classifier', 'sources')
  form.set('maven2.asset2.extension', 'jar')
  return form
}

const POST = `POST ${COMPONENTS}?repository=releases`
const TYPE = 'Content-Type: multipart/form-data; boundary=b'
const END = '\r\n--b--\r\n'

/** A form as it is sent, up to somewhere in its file. */
function beginningOf(artifactId: string, version: string): string {
  const fields = { groupId: 'org.form', artifactId, version, 'asset1.extension': 'jar' }
  const part = '--b\r\nContent-Disposition: form-data; name='
  const before = Object.entries(fields).map(
    ([name, value]) => `${part}"maven2.${name}"\r\n\r\n${value}\r\n`,
  )
  return `${before.join('')}${part}"maven2.asset1"; filename="a.jar"\r\n\r\n${'x'.repeat(200_000)}`
}

/** Status and detail of the answer. */
async function post(
  body: FormData,
  repository = 'releases',
  headers: Record<string, string> = {},
): Promise<readonly [number, string]> {
  const url = `${server.url}${COMPONENTS}?repository=${repository}`
  const answer = await fetch(url, { method: 'POST', body, headers })
  const told = await answer.text()
  return [answer.status, told === '' ? '' : JSON.parse(told).detail]
}

describe('the form of Nexus', () => {
  it('deploys a version that can be resolved, and may come again', async () => {
    const jar = Buffer.from(noise(300_000, 'form'))
    expect(await post(formOf('app', jar))).toEqual([204, ''])
    expect(await post(formOf('app', jar))).toEqual([204, ''])
    expect((await client.get('releases/org/form/app/1.0/app-1.0.jar')).body.equals(jar)).toBe(true)
    const sources = await client.get('releases/org/form/app/1.0/app-1.0-sources.jar')
    expect(sources.body.toString()).toBe('sources')
    const metadata = await client.get('releases/org/form/app/maven-metadata.xml')
    expect(metadata.body.toString()).toContain('<release>1.0</release>')
    await client.put('releases/org/form/app/maven-metadata.xml', metadataNaming('1.0'))
    const [status, detail] = await post(formOf('app', Buffer.from(noise(300_000, 'other'))))
    expect(status).toBe(409)
    expect(detail).toMatch(/^maven2\.asset1: .* releases are immutable/)
  })

  it('is refused as a whole when it is not what its headers announce', async () => {
    const announced = { 'Content-MD5': '1B2M2Y8AsgTpgAmY7PhCfg==' }
    const [status, detail] = await post(formOf('cut', Buffer.from('jar')), 'releases', announced)
    expect([status, detail]).toEqual([400, expect.stringContaining('the request header says')])
    expect((await client.get('releases/org/form/cut/')).status).toBe(404)
  })

  it('makes one build of a SNAPSHOT', async () => {
    const form = () => formOf('snap', Buffer.from('jar'), '1.0-SNAPSHOT')
    expect((await post(form()))[0]).toBe(400)
    const directory = 'snapshots/org/form/snap/1.0-SNAPSHOT'
    for (const number of [1, 2]) {
      expect(await post(form(), 'snapshots')).toEqual([204, ''])
      const metadata = (await client.get(`${directory}/maven-metadata.xml`)).body.toString()
      const builds = [...metadata.matchAll(/<value>1\.0-[0-9.]+-(\d+)</g)].map((one) => one[1])
      expect(builds).toEqual(Array(3).fill(`${number}`))
    }
    const jar = await client.get(`${directory}/snap-1.0-SNAPSHOT.jar`)
    expect(jar.body.toString()).toBe('jar')
  })

  it('is refused in the middle of a file that is too large, and the client reads why', async () => {
    const large = new Uint8Array(UPLOAD_BYTES_MAX + 1)
    const [status, detail] = await post(formOf('large', large))
    expect(status).toBe(413)
    expect(detail).toMatch(/^maven2\.asset1: The size limit is \d+ bytes/)
  })

  it('is taken after 100 Continue, and no more of it than is needed to refuse it', async () => {
    const length = `Content-Length: ${beginningOf('early', '1.0').length + END.length}`
    const asked = await Wire.connect(server.port)
    await asked.write(head(POST, TYPE, length, 'Expect: 100-continue'))
    expect((await asked.answer())?.status).toBe(100)
    await asked.write(beginningOf('early', '1.0') + END)
    expect((await asked.answer())?.status).toBe(204)
    asked.destroy()

    const refused = await Wire.connect(server.port)
    await refused.write(head(POST, TYPE, 'Content-Length: 40000000'))
    await refused.write(beginningOf('early', '1.0-SNAPSHOT'))
    const answer = await refused.answer()
    expect([answer?.status, detailOf(answer as Answer)]).toEqual([
      400,
      expect.stringContaining('accepts release versions only'),
    ])
    // A client that sends all before it reads can do so.
    for (let sent = 0; sent < 512; sent++) {
      expect(await refused.write('x'.repeat(0x10000))).toBe(true)
    }
    refused.destroy()
  })

  it('leaves nothing when it is cut, and makes room for others', async () => {
    for (let count = 0; count < 2 * FORMS_MAX; count++) {
      const wire = await Wire.connect(server.port)
      await wire.write(head(POST, TYPE, 'Content-Length: 900000') + beginningOf('cut', '1.0'))
      wire.destroy()
    }
    const countUnanswered = async () => {
      const metrics = (await client.send('GET', '/metrics')).body.toString()
      return Number(/\{method="POST",status="0"\} (\d+)/.exec(metrics)?.[1])
    }
    await expect.poll(countUnanswered).toBeGreaterThanOrEqual(2 * FORMS_MAX)
    // One that ends in the middle although its length is right is answered.
    const short = await client.send('POST', `${COMPONENTS}?repository=releases`, {
      headers: { 'Content-Type': 'multipart/form-data; boundary=b' },
      body: beginningOf('cut', '1.0'),
    })

    expect([short.status, detailOf(short)]).toEqual([
      400,
      expect.stringContaining('was interrupted'),
    ])
    expect((await client.get('releases/org/form/cut/1.0/cut-1.0.jar')).status).toBe(404)
    expect((await client.get('releases/org/form/')).body.toString()).not.toContain('cut')
  })

  it.each<[string, number, string, ...string[]]>([
    ['an admin repository', 401, 'infra', TYPE],
    ['wrong credentials', 401, 'releases', TYPE, 'Authorization: Bearer wrong'],
    ['a foreign origin', 403, 'releases', TYPE, 'Origin: https://evil.example'],
    ['a foreign host', 421, 'releases', TYPE, 'Host: evil.example'],
    ['a group', 405, 'public', TYPE],
    ['an unknown repository', 404, 'none', TYPE],
    ['a second repository', 400, 'releases&repository=snapshots', TYPE],
    ['something else than a form', 400, 'releases', 'Content-Type: application/json'],
    ['a condition', 400, 'releases', TYPE, 'If-None-Match: *'],
  ])('is refused without a byte of the body: %s', async (_what, status, name, ...lines) => {
    const wire = await Wire.connect(server.port)
    const [host] = lines.filter((line) => line.startsWith('Host'))
    const request = head(
      `POST ${COMPONENTS}?repository=${name}`,
      ...lines.filter((line) => line !== host),
      'Content-Length: 1000',
      'Expect: 100-continue',
    )
    await wire.write(host === undefined ? request : request.replace(/Host: .*/, host))
    expect((await wire.answer())?.status).toBe(status)
    expect(await wire.rest()).toBe('')
  })

  it('names what there is of the interface of Nexus', async () => {
    for (const [method, target] of [
      ['GET', '/service/rest/v1/tasks'],
      ['POST', '/service/rest/v1/search'],
      ['PUT', `${COMPONENTS}/x`],
    ] as const) {
      const answer = await client.send(method, target)
      expect([answer.status, detailOf(answer)]).toEqual([404, expect.stringContaining(COMPONENTS)])
    }
  })
})

describe('what scripts read from Nexus', () => {
  const SEARCH = '/service/rest/v1/search/assets/download'
  const OF_APP = 'maven.groupId=org.read&maven.artifactId=app'

  beforeAll(async () => {
    for (const version of ['1.9', '1.10', '2-SNAPSHOT']) {
      const repository = version === '2-SNAPSHOT' ? 'snapshots' : 'releases'
      for (const extension of ['jar', 'pom']) {
        const path = `${repository}/org/read/app/${version}/app-${version}.${extension}`
        await client.put(path, version)
      }
    }
    await client.put('releases/org/read/app/1.9/app-1.9-sources.jar', 'sources')
    for (const file of ['1.9/app-1.9.tar.gz', '1.10/app-1.10-bin.tar.gz']) {
      await client.put(`releases/org/read/app/${file}`, file)
    }
  })

  it.each([
    [`repository=releases&${OF_APP}&maven.extension=jar&maven.classifier=&sort=version`, '1.10'],
    ['group=org.read&name=app&version=1.9&maven.extension=jar&repository=public', '1.9'],
    [`${OF_APP}&maven.extension=jar&sort=version&prerelease=false`, '1.10'],
    [`${OF_APP}&maven.extension=jar&sort=version`, '2-SNAPSHOT'],
    [`${OF_APP}&maven.extension=jar&maven.classifier=sources`, 'sources'],
    [`${OF_APP}&maven.extension=tar.gz&sort=version&direction=DESC`, '1.10/app-1.10-bin.tar.gz'],
    [`${OF_APP}&maven.extension=tar.gz&version=1.10`, '1.10/app-1.10-bin.tar.gz'],
    [`${OF_APP}&maven.extension=tar.gz&maven.classifier=&sort=version`, '1.9/app-1.9.tar.gz'],
  ])('finds a file by %s', async (query, content) => {
    const found = await fetch(`${server.url}${SEARCH}?${query}`)
    expect([found.status, await found.text()]).toEqual([200, content])
  })

  it.each([
    [`${OF_APP}&maven.extension=jar`, 400],
    [`${OF_APP}&maven.extension=war`, 404],
    [`${OF_APP}&maven.extension=jar&q=app`, 400],
    ['maven.groupId=org.*&maven.artifactId=app&maven.extension=jar', 400],
    [`${OF_APP}&maven.extension=jar&repository=other`, 404],
  ])('refuses %s', async (query, status) => {
    expect((await client.send('GET', `${SEARCH}?${query}`)).status).toBe(status)
  })

  it('lists the repositories, and says that it is up', async () => {
    const body = JSON.stringify({ name: 'old-archive', type: 'hosted', adminOnly: true })
    const headers = { Authorization: `Bearer ${server.token}` }
    await client.send('POST', '/api/v1/repositories', { body, headers })
    const read = (path: string) => fetch(`${server.url}/service/rest/v1/${path}`)
    const url = `${server.url}/repository/old-archive`
    const archive = { name: 'old-archive', format: 'maven2', type: 'hosted', url, attributes: {} }
    const listed = await (await read('repositories')).json()
    expect(listed).toContainEqual(archive)
    expect(listed.map(({ name }) => name)).not.toContain('infra')
    expect(await (await read('repositories/Old.Archive')).json()).toEqual(archive)
    expect((await read('repositories/absent')).status).toBe(404)
    expect((await client.send('GET', '/service/rest/v1/status')).status).toBe(200)
  })
})

it('a form needs a token that may deploy', async () => {
  const closed = await startServer({ env: { AETHER_HOSTS: 'repo.example' } })
  const administrator = { Authorization: `Bearer ${closed.token}` }
  const made = await fetch(`${closed.url}/api/v1/tokens`, {
    method: 'POST',
    headers: administrator,
    body: '{"name":"reader","role":"read"}',
  })
  const { token } = (await made.json()) as { token: string }
  const statuses = []
  for (const headers of [{}, { Authorization: `Bearer ${token}` }, administrator]) {
    const body = formOf('token', Buffer.from('jar'))
    const url = `${closed.url}${COMPONENTS}?repository=releases`
    statuses.push((await fetch(url, { method: 'POST', headers, body })).status)
  }
  expect(statuses).toEqual([401, 403, 204])
  expect((await fetch(`${closed.url}/service/`)).status).toBe(401)
  await closed.stop()
})
