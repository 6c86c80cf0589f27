import { beforeAll, describe, expect, test } from 'vitest'
import { startNginx } from '../../support/fixture/nginx.ts'
import { freePort } from '../../support/fixture/port.ts'
import { startServer } from '../../support/fixture/server.ts'
import { Actor, pomPath, startCompany } from '../access/fixture.ts'

const POM = pomPath('com.acme:lib:1')

describe.each([
  ['keeps', '/nexus', ''],
  ['keeps', '/artifactory', ''],
  ['strips', '/tools/maven', '/'],
])('behind a bare proxy_pass that %s the path %s', (_, path, ending) => {
  let admin: Actor
  let url: string

  beforeAll(async () => {
    const [port, ownPort] = [await freePort(), await freePort()]
    url = `http://127.0.0.1:${port}${path}`
    const company = await startCompany(`public_url = "${url}"`, { port: ownPort })
    admin = company.admin.at(`http://127.0.0.1:${ownPort}`)
    await startNginx(port, `location ${path}/ { proxy_pass ${admin.url}${ending}; }`)
    expect(await admin.at(url).deploy('com.acme:lib:1')).toBe(201)
  })

  test('returned and printed URLs begin with public_url', async () => {
    for (const page of ['/', '/service/rest/v1/repositories', '/service/rest/v1/search/assets']) {
      expect((await admin.at(url).get(page)).text, page).toContain(`${url}/repository/`)
    }
    for (const command of [
      'setup maven',
      'repo add team --type hosted',
      'user add ann',
      'stage open',
    ]) {
      expect(await admin.ok(command), command).toContain(`${url}/`)
    }
  })

  test('other hosts, X-Forwarded-Prefix and the URLs of other servers keep working', async () => {
    const headers = { 'X-Forwarded-Host': 'repo.test', 'X-Forwarded-Prefix': '/other' }
    expect((await admin.get('/', headers)).text).toContain('http://repo.test/other/repository/')
    expect(await admin.status(`/artifactory/releases/${POM}`)).toBe(200)
    expect(await admin.status(`/nexus/content/repositories/releases/${POM}`)).toBe(200)
  })

  test('a private file sends browsers to the console, and challenges build tools', async () => {
    const anonymous = new Actor(url)
    const { headers } = await anonymous.get(`releases/${POM}`, { 'Upgrade-Insecure-Requests': '1' })
    const page = new URL(headers.get('location'), `${url}/repository/releases/${POM}`)
    expect(page.href).toBe(`${url}/console/files/releases/${POM}`)
    expect((await fetch(page)).status).toBe(200)
    const java = await anonymous.get(`releases/${POM}`, { Accept: 'text/html, image/gif, */*' })
    expect(java.status).toBe(401)
    expect(java.headers.get('www-authenticate')).toContain('Basic')
  })
})

test('an open loopback node says so, until one command closes it permanently', async () => {
  const server = await startServer({ port: await freePort() })
  const port = await freePort()
  await startNginx(port, `location / { proxy_pass ${server.url}; }`)
  const admin = new Actor(server.url, server.token)
  const visitor = new Actor(`http://127.0.0.1:${port}`)
  for (const command of ['user add ann', 'grant user:ann read']) {
    expect((await admin.run(command)).stderr).toContain('aether access require-tokens')
  }
  expect(await visitor.deploy('com.acme:lib:1')).toBe(201)

  // nginx has replaced the Host, so only the browser can tell that the page is the console.
  const closeFrom = (site) =>
    admin.at(visitor.url).send('PUT', '/api/v1/access/tokens-required', '{"isRequired":true}', {
      'Content-Type': 'application/json',
      Origin: visitor.url,
      'Sec-Fetch-Site': site,
    })
  expect((await closeFrom('same-site')).status).toBe(403)
  expect((await closeFrom('same-origin')).status).toBe(200)
  await admin.ok('access require-tokens')
  expect(await visitor.deploy('com.acme:lib:2')).toBe(401)
  expect((await admin.run('user add bob')).stderr).not.toContain('require-tokens')
  expect((await admin.run('doctor')).stdout).toContain('every request needs a token')

  await server.stop()
  const restarted = await startServer({ data: server.data, port: server.port })
  expect(restarted.output.stdout).not.toContain('without a token')
  expect(await visitor.status(`releases/${POM}`)).toBe(401)
  await admin.ok('access require-tokens --off')
  expect(await visitor.status(`releases/${POM}`)).toBe(200)
})
