import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { descriptor, writeJar } from '../../cli/fixture.ts'
import { hex, noise } from '../../maven/protocol/client.ts'
import type { Server } from '../../support/fixture/server.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { type Actor, pomPath, startCompany } from './fixture.ts'

let admin: Actor
let anonymous: Actor
/** May deploy `com.acme.shop`, and read `central`. */
let shop: Actor
let upstream: Upstream
let server: Server

const SECRET = pomPath('com.acme.payments:ledger:1.0')

beforeAll(async () => {
  upstream = await Upstream.start()
  ;({ admin, anonymous, server } = await startCompany())
  await admin.ok(`repo add central --url ${upstream.url}`)
  const artifacts = ['shop:cart', 'payments:ledger', 'shopping:list', 'oss:tool']
  for (const artifact of artifacts) await admin.deploy(`com.acme.${artifact}:1.0`)
  // Both lie in or beside the directory of the group com.acme.shop, and belong to com.acme.
  await admin.deploy('com.acme:shop:seven')
  await admin.deploy('com.acme:shop.hidden:1.0')
  await admin.deploy('com.acme.shop:cart:2.0-SNAPSHOT', 'snapshots')
  shop = await admin.createToken('shop --role deploy --group com.acme.shop')
  await admin.ok('grant token:shop read --repository central')
})

afterAll(async () => {
  await upstream.close()
  await server.stop()
})

const linksOf = ({ text }) => [...text.matchAll(/href="(?!\.\.)([^"]+)"/g)].map(([, link]) => link)
const versionsOf = ({ text }) => [...text.matchAll(/<version>(.*?)</g)].map(([, each]) => each)

test.each([
  ['com.acme.shop:checkout:1.0', 201],
  ['com.acme.shop.web:pages:1.0', 201],
  ['com.acme.shopping:cart:1.0', 403],
  ['com.acme.payments:ledger:1.1', 403],
  ['com.acme:shop:8.0', 403],
  ['com.acme:shop.web:1.0', 403],
  ['com:acme:1.0', 403],
])('a token for com.acme.shop deploys %s: %i', async (coordinates, status) => {
  expect(await shop.deploy(coordinates)).toBe(status)
})

test('the command line deploys and resolves with a limited token', async () => {
  const jar = await writeJar(shop.home, 'cli.jar', descriptor('com.acme.shop', 'cli', '1.0'))
  await shop.ok(`deploy ${jar}`)
  expect(await shop.ok('versions com.acme.shop:cli')).toBe('1.0  (release, latest)')
  await shop.ok('resolve com.acme.shop:cli:RELEASE -o got.jar')
  const other = await writeJar(shop.home, 'other.jar', descriptor('com.acme.oss', 'cli', '1.0'))
  expect((await shop.run(`deploy ${other}`)).stderr).toContain('403')
})

test('a refused upload names the right that is missing', async () => {
  const { text } = await shop.send('PUT', `releases/${SECRET}`, 'other bytes')
  expect(text).toContain('It needs permission to deploy com.acme.payments in releases.')
  expect(await shop.deploy('com.acme.shop:cart:1.0', 'infra')).toBe(403)
})

test('a form of Nexus is held to the same rights, wherever it names its group', async () => {
  const upload = async (groupId: string, isFileFirst: boolean) => {
    const fields = Object.entries({ groupId, artifactId: 'form', version: '1' })
    const file = [
      ['asset1', new Blob(['jar'])],
      ['asset1.extension', 'jar'],
    ]
    const form = new FormData()
    for (const [name, value] of isFileFirst ? [...file, ...fields] : [...fields, ...file]) {
      form.append(`maven2.${name}`, value)
    }
    return (await shop.send('POST', '/service/rest/v1/components?repository=releases', form)).status
  }
  expect(await upload('com.acme.payments', true)).toBe(403)
  expect(await upload('com.acme.payments', false)).toBe(403)
  expect(await upload('com.acme.shop', true)).toBe(204)
})

test('a hidden artifact looks like one that does not exist, and no upstream is asked', async () => {
  const absent = SECRET.replaceAll('ledger', 'absent').replace('com/acme', 'org/none')
  upstream.answer(SECRET, { body: '<project>of a stranger</project>' })
  for (const repository of ['public', 'central']) {
    for (const ending of ['', '.sha1']) {
      const answers = await Promise.all(
        [SECRET, absent].map(async (path) => {
          const { status, text } = await shop.get(`${repository}/${path}${ending}`)
          return [status, JSON.parse(text).detail.replace(path, '<path>')]
        }),
      )
      expect(answers[0]).toEqual([404, `'${repository}' has no <path>.`])
      expect(answers[1]).toEqual(answers[0])
    }
  }
  expect(await shop.status('public/com/acme/payments/ledger/maven-metadata.xml')).toBe(404)
  expect(upstream.requests.filter(({ path }) => path.includes('ledger'))).toEqual([])
  expect(await shop.status(`releases/${SECRET}`)).toBe(403)
  expect(await shop.status(`releases/${absent}`)).toBe(403)
})

test('merged metadata has the versions of the members that the reader may see', async () => {
  const path = 'public/com/acme/shop/cart/maven-metadata.xml'
  const reader = await admin.createToken('released --repository releases')
  expect(versionsOf(await shop.get(path))).toEqual(['1.0', '2.0-SNAPSHOT'])
  const limited = await reader.get(path)
  expect(versionsOf(limited)).toEqual(['1.0'])
  expect((await reader.get(`${path}.sha1`)).text).toBe(hex('sha1', limited.text))
  expect(await shop.status('public/com/acme/shop/maven-metadata.xml')).toBe(404)
  expect(versionsOf(await reader.get('public/com/acme/shop/maven-metadata.xml'))).toEqual(['seven'])
})

test('listings lead to what may be read, and show nothing else', async () => {
  const lister = await admin.createToken('lister --repository releases --group com.acme.shop')
  expect(linksOf(await lister.get('/repository/'))).toEqual(['public/', 'releases/'])
  expect(linksOf(await lister.get('public/'))).toEqual(['com/'])
  expect(linksOf(await lister.get('public/com/acme/'))).toEqual(['shop/'])
  const below = linksOf(await lister.get('public/com/acme/shop/'))
  expect(below).toContain('cart/')
  expect(below.filter((link) => /seven|maven-metadata/.test(link))).toEqual([])
  expect(await lister.status('public/com/acme/shop/seven/')).toBe(404)
  expect(await lister.status('public/com/acme/payments/')).toBe(403)
  for (const name of ['snapshots', 'absent']) {
    const { status, text } = await lister.get(`${name}/`)
    expect([status, text.includes('central')]).toEqual([403, false])
  }
  const { text } = await lister.get('/service/rest/v1/repositories')
  expect(
    JSON.parse(text)
      .map(({ name }) => name)
      .sort(),
  ).toEqual(['public', 'releases'])
})

test('the search of Nexus and calls find only what may be read', async () => {
  const search = (group: string, name: string) =>
    shop.status(
      `/service/rest/v1/search/assets/download?group=${group}&name=${name}&version=1.0&maven.extension=pom`,
    )
  expect(await search('com.acme.shop', 'cart')).toBe(302)
  expect(await search('com.acme.payments', 'ledger')).toBe(404)
  const call = (method: string, input: object) =>
    shop.send('POST', `/api/v1/call/artifact-repo/${method}`, JSON.stringify(input))
  expect((await call('versions', { artifact: 'com.acme.shop:cart' })).text).toContain('1.0')
  expect((await call('versions', { artifact: 'com.acme.payments:ledger' })).text.trim()).toBe('[]')
  const artifact = 'com.acme.payments:ledger:pom:1.0'
  expect((await call('exists', { artifact })).text.trim()).toBe('false')
  expect((await call('resolve', { artifact })).text).not.toContain('releases')
  expect((await call('deploy', { artifact, repository: 'releases', content: '' })).status).toBe(403)
})

test('the list of repositories, the search and aether why show only what may be read', async () => {
  const reader = await admin.createToken('searcher --repository releases --group com.acme.shop')
  const listed = JSON.parse((await reader.get('/service/rest/v1/repositories')).text)
  expect(listed.map(({ name }) => name).sort()).toEqual(['public', 'releases'])
  const found = async (actor: Actor) => {
    const { text } = await actor.get('/api/v1/services/artifact-repo/search?text=acme')
    return JSON.parse(text).artifacts.filter((it) => /cart|ledger|shop/.test(it.artifactId))
  }
  await expect.poll(async () => (await found(admin)).length).toBe(4)
  expect(await found(reader)).toEqual([
    {
      groupId: 'com.acme.shop',
      artifactId: 'cart',
      version: '1.0',
      versions: 1,
      repositories: ['releases'],
    },
  ])
  expect(await shop.ok('why com.acme.shop:cart:1.0')).toContain('releases')
  expect(await reader.ok('why com.acme.shop:cart:1.0')).toContain('comes from releases')
  expect((await reader.run('why com.acme.payments:ledger:1.0')).stderr).toContain('403')
  await admin.ok('grant token:searcher read --repository central')
  expect(await reader.ok('why com.acme.shop:cart:9.0')).toContain('central is not queried')
  expect(await reader.ok('why com.acme.shop:cart:9.0')).toContain('only a part of public')
  expect(await reader.ok('why com.acme.shop:cart:9.0 --repository releases')).not.toContain('grant')
  const misspelt = await reader.run('why com.acme.shop:cart:1.0 --repository maven-public')
  expect(misspelt.stderr).toContain('maven-public does not exist, or you may not use it')
  const whyOf = async (artifact: string) => (await shop.ok(`why ${artifact}`)).replace(artifact, '')
  expect(await whyOf('com.acme.payments:ledger:1.0')).toBe(await whyOf('org.none:absent:1.0'))
})

test('the start page offers a mirror of Central only to those who may read its proxy', async () => {
  const reader = await admin.createToken('starter --repository releases')
  const pages = await Promise.all([shop, reader].map((each) => each.get('/')))
  const shown = pages.map(({ status, text }) => [status, text.includes('<mirrorOf>external:*')])
  expect(shown).toEqual([
    [200, true],
    [200, false],
  ])
})

test('the metadata of a group completes no version of the artifact at the same path', async () => {
  const path = 'releases/com/acme/mall/maven-metadata.xml'
  const hint =
    '<metadata><versioning><versions><version>1.0</version></versions></versioning></metadata>'
  const mall = await admin.createToken('mall --role deploy --group com.acme.mall')
  await admin.send('PUT', 'releases/com/acme/mall/1.0/mall-1.0.jar', 'jar')
  expect((await mall.send('PUT', path, hint)).status).toBe(200)
  expect(await admin.status(path)).toBe(404)
  await admin.send('PUT', path, hint)
  expect(versionsOf(await admin.get(path))).toEqual(['1.0'])
})

test('only a directory that may be seen redirects to its listing', async () => {
  expect(await shop.status('releases/com/acme/shop/cart')).toBe(301)
  expect(await shop.status('releases/com/acme/shop/seven')).toBe(404)
})

test('aether usage names no hidden repository', async () => {
  const reader = await admin.createToken('counter --repository releases')
  await reader.ok('usage com.acme.shop:cart --repository public')
  for (const name of ['snapshots', 'absent']) {
    const { stderr } = await reader.run(`usage com.acme.shop:cart --repository ${name}`)
    expect(stderr).toContain('403')
    expect(stderr).not.toContain('central')
  }
})

test('an offline upstream answers for a hidden artifact as for an unknown one', async () => {
  const grant = 'anonymous read --repository central'
  onTestFinished(async () => {
    await admin.ok('repo set central --no-offline')
    await admin.run(`access revoke ${grant}`)
  })
  await admin.ok('repo set central --offline')
  const paths = [SECRET, pomPath('com.acme.payments:other:1.0'), pomPath('org.none:other:1.0')]
  const statuses = (actor: Actor, name: string) =>
    Promise.all(paths.map((path) => actor.status(`${name}/${path}`)))
  expect(await statuses(shop, 'public')).toEqual([403, 403, 403])
  expect(await statuses(shop, 'central')).toEqual([403, 403, 403])
  // Builds ask for optional files of the artifacts that they see, and need the 404.
  const reader = await admin.createToken('offline --repository releases')
  await admin.ok('grant token:offline read --repository central')
  expect(await reader.status(`public/${SECRET.replace('.pom', '.module')}`)).toBe(404)
  await admin.ok(`grant ${grant}`)
  expect(await statuses(anonymous, 'public')).toEqual([401, 401, 401])
})

test('a checksum does not get a copy of a hidden file', async () => {
  const jar = noise(100_000, 'hidden')
  await admin.send('PUT', `releases/${SECRET.replace('.pom', '.jar')}`, jar)
  const headers = { 'X-Checksum-Deploy': 'true', 'X-Checksum-SHA256': hex('sha256', jar) }
  const copy = 'releases/com/acme/shop/copy/1/copy-1.jar'
  expect((await shop.send('PUT', copy, undefined, headers)).status).toBe(404)
})

test('a grant to delete reaches no artifact of the group above', async () => {
  const cleaner = await admin.createToken('cleaner --group com.acme.shop')
  const remove = async (path: string) => (await cleaner.send('DELETE', `releases/${path}`)).status
  await admin.deploy('com.acme.shop:old:1.0')
  expect(await remove('com/acme/shop/old/1.0/')).toBe(403)
  await admin.ok('grant token:cleaner delete --repository releases --group com.acme.shop')
  for (const path of ['com/acme/', 'com/acme/shop/', 'com/acme/shop/seven/', SECRET]) {
    expect(await remove(path), path).toBe(403)
  }
  expect(await remove('com/acme/shop/old/1.0/')).toBe(204)
})

test('what is granted to anonymous is open to all, and the rest asks for credentials', async () => {
  const tool = `public/${pomPath('com.acme.oss:tool:1.0')}`
  const grant = 'anonymous read --repository releases --group com.acme.oss'
  expect(await anonymous.status(tool)).toBe(401)
  await admin.ok(`grant ${grant}`)
  expect([await anonymous.status(tool), await shop.status(tool)]).toEqual([200, 200])
  expect(await anonymous.status(`public/${SECRET}`)).toBe(401)
  // The snapshots may have it, which only credentials can tell.
  const missing = await anonymous.get(tool.replaceAll('1.0', '9.0'))
  expect([missing.status, missing.headers.has('www-authenticate')]).toEqual([401, true])
  await admin.ok(`access revoke ${grant}`)
  expect(await anonymous.status(tool)).toBe(401)
  expect(await admin.audit()).toEqual(
    expect.arrayContaining([
      'admin grant to anonymous to read com.acme.oss in releases',
      'admin revoke to anonymous to read com.acme.oss in releases',
    ]),
  )
})

test.each([
  ['delete com.acme.shop:cart:1.0', 'delete'],
  ['token list', 'administer'],
])('the refusal of aether %s names the missing right', async (line, right) => {
  expect((await shop.run(line)).stderr).toContain(`It needs permission to ${right}.`)
})

test('access check explains the decision for each member of a group', async () => {
  const check = await admin.run('access check token:shop read public/org.lib:lib:1.0')
  expect(check.stdout.split('\n')).toEqual([
    'no: token:shop may not read org.lib:lib in releases',
    'no: token:shop may not read org.lib:lib in snapshots',
    'yes: token:shop may read org.lib:lib in central, via the grant to token:shop (read everything in central)',
    '',
  ])
  const refused = await admin.run(`access check token:shop deploy releases/${SECRET}`)
  expect(refused.exitCode).toBe(1)
  expect(refused.stdout).toContain('  deploy com.acme.shop, via the role deploy of token:shop')
})

test.each([
  ['grant payments read', 2, 'must be user:<name>'],
  ['grant group:a read --group com.acme.*', 2, 'must be a groupId'],
  [
    'grant group:a read --repository release',
    1,
    "no repository 'release'. Available repositories:",
  ],
  ['grant group:a read --repository public', 1, 'Specify a member: releases, snapshots, central'],
  ['grant token:absent read', 1, "no token 'absent'"],
  ['grant token:shpo read', 1, 'did you mean shop?'],
  ['grant group:a read --artifact com.acme', 2, 'needs group:artifact'],
  ['grant group:a read --artifact com.acme:parent:1.0', 2, 'without * or version'],
  ['grant group:a read --artifact com.acme:parent --group com.acme', 2, 'a grant accepts only one'],
  ['grant anonymous admin', 1, 'Only user:<name> and group:<name>'],
  ['grant group:a admin --group com.acme', 1, 'cannot be restricted'],
  ['token create a --role admin --group com.acme', 1, 'cannot be restricted'],
  ['token create a --expires 90', 2, 'is not a valid duration'],
  ['access revoke group:a read', 1, 'There is no grant to group:a'],
  ['login', 1, 'has no identity provider'],
])('%s is refused', async (command, exitCode, message) => {
  expect(await admin.run(command)).toMatchObject({
    exitCode,
    stderr: expect.stringContaining(message),
  })
})

test.each([
  ['user:alice', 'matches nobody: there is no identity provider, and no local user'],
  ['blueprint:absent', 'there is no blueprint absent yet'],
])('a grant to %s is stored with a warning', async (who, warning) => {
  expect(await admin.run(`grant ${who} read`)).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining(warning),
  })
})

test.each([
  [
    '--group com.acme.paymnts',
    'does not match any stored artifacts yet; did you mean com.acme.payments?',
  ],
  ['--artifact com.acem.oss:tool', 'did you mean com.acme.oss:tool?'],
  ['--artifact com.acme.oss:toll', 'did you mean com.acme.oss:tool?'],
  ['--group com.acme.oss.tool', 'did you mean the artifact com.acme.oss:tool?'],
  [
    '--group com.acme.oss --repository snapshots',
    'does not match any stored artifacts in snapshots yet\n',
  ],
])('a grant with %s is stored with a warning', async (limit, warning) => {
  const grant = () => admin.run(`grant blueprint:absent read ${limit}`)
  await expect.poll(async () => (await grant()).stderr).toContain(warning)
  expect((await grant()).stderr).toContain('there is no blueprint absent yet')
})

test.each(['--group com.acme.shop', '--artifact com.acme:shop', '--artifact com.acme:shop.hidden'])(
  'a grant with %s, which is stored here, gets no such warning',
  async (limit) => {
    const granted = await admin.run(`grant blueprint:absent read ${limit}`)
    expect(granted).toMatchObject({ exitCode: 0, stderr: expect.not.stringContaining('nothing') })
  },
)

test('a grant on one artifact opens neither its group nor the group of the same path', async () => {
  for (const name of [':web:1.0', ':web:next', ':web.core:1.0', ':other:1.0', '.web:ui:1.0']) {
    await admin.deploy(`org.firm${name}`)
  }
  const metadata = 'releases/org/firm/web/maven-metadata.xml'
  const plugin = (prefix: string) =>
    `<metadata><plugins><plugin><prefix>${prefix}</prefix><artifactId>ui</artifactId></plugin></plugins></metadata>`
  await admin.send('PUT', metadata, plugin('secret'))
  const team = await admin.createToken('team --group org.none')
  await admin.ok('grant token:team read --repository releases --artifact org.firm:web')
  const statusOf = (name: string) => team.status(`releases/${pomPath(`org.firm${name}:1.0`)}`)
  const statuses = await Promise.all([':web', ':web.core', ':other', '.web:ui'].map(statusOf))
  expect(statuses).toEqual([200, 403, 403, 403])
  const listed = await team.get(metadata)
  expect([versionsOf(listed).sort(), listed.text.includes('secret')]).toEqual([
    ['1.0', 'next'],
    false,
  ])
  expect((await team.get(`${metadata}.sha1`)).text).toBe(hex('sha1', listed.text))
  expect(linksOf(await team.get('public/org/firm/'))).toEqual(['web/'])
  const below = linksOf(await team.get('public/org/firm/web/'))
  expect(below.filter((link) => link.endsWith('/'))).toEqual(['next/', '1.0/'])
  expect(await team.status('public/org/firm/web/1.0/')).toBe(200)
  expect(await team.status('public/org/firm/web/ui/')).toBe(404)
  const found = async () => JSON.parse((await team.get('/api/v1/search?q=firm')).text)
  await expect.poll(async () => JSON.stringify(await found())).toContain('org.firm')
  expect(JSON.stringify(await found())).not.toMatch(/web\.core|other|\.web/)
  expect(await team.ok('whoami')).toContain('read org.firm:web in releases')
  expect(await admin.ok('access list token:team')).toContain('org.firm:web')
  await admin.ok('access check token:team read releases/org.firm:web:1.0')

  await admin.ok('grant token:team delete --artifact org.firm:web')
  expect([await team.deploy('org.firm:web:2.0'), await team.deploy('org.firm.web:ui:2.0')]).toEqual(
    [201, 403],
  )
  expect((await team.send('PUT', metadata, plugin('foreign'))).status).toBe(200)
  expect((await admin.get(metadata)).text).not.toContain('foreign')
  expect((await team.send('DELETE', 'releases/org/firm/web/')).status).toBe(403)
  await team.ok('delete org.firm:web:2.0')
  await team.ok('trash restore org.firm:web:2.0')
})

test('a block on a hidden artifact does not show, not even after its deletion', async () => {
  await admin.deploy('com.acme.payments:takeover:1.0')
  const targets = [
    'com.acme.payments:takeover',
    'com.acme.shop:bad',
    'org.lib:bad',
    hex('sha1', 'x'),
  ]
  for (const target of targets) await admin.ok(`block ${target} --reason leaks`)
  await admin.ok('delete com.acme.payments:takeover:1.0')
  const { blocks } = await shop.json('block list')
  expect(blocks.map(({ target }) => target).sort()).toEqual(['com.acme.shop:bad', 'org.lib:bad'])
  const path = pomPath('com.acme.payments:takeover:1.0')
  for (const name of ['public', 'central']) {
    const { status, text } = await shop.get(`${name}/${path}.sha1`)
    expect([status, JSON.parse(text).detail]).toEqual([404, `'${name}' has no ${path}.`])
  }
  const input = JSON.stringify({ artifact: 'com.acme.payments:takeover:pom:1.0' })
  const called = await shop.send('POST', '/api/v1/call/artifact-repo/resolve', input)
  const javadoc = await shop.get('/javadoc/com.acme.payments/takeover/1.0/')
  expect([called.text.includes('leaks'), javadoc.status]).toEqual([false, 404])
  expect(await shop.ok('why com.acme.payments:takeover:1.0')).not.toContain('leaks')
  expect(await shop.ok('why org.lib:bad:1.0')).toContain('leaks')
  expect((await shop.get(`public/${pomPath('org.lib:bad:1.0')}`)).text).toContain('leaks')
  for (const target of targets) await admin.ok(`unblock ${target}`)
})

test('a new token does not get the grants of a revoked one of its name', async () => {
  await admin.createToken('twice --repository central')
  await admin.ok('grant token:twice deploy')
  await admin.ok('token revoke twice')
  const again = await admin.createToken('twice --repository central')
  expect(await again.deploy('com.acme.twice:app:1.0')).toBe(403)
})

test('a token shows its last use, and ends when it expires', async () => {
  const find = async (name: string) =>
    (await admin.json('token list')).tokens.find((token) => token.name === name)
  const used = await admin.createToken('used --expires 90d')
  expect((await find('used')).lastUsedMs).toBeUndefined()
  expect(await used.status('')).toBe(200)
  const { createdMs, expiresMs, lastUsedMs } = await find('used')
  expect(lastUsedMs).toBeGreaterThanOrEqual(createdMs)
  expect(Math.round((expiresMs - createdMs) / 86_400_000)).toBe(90)
  const expired = await (await admin.createToken('short --expires 1ms')).get('')
  expect([expired.status, JSON.parse(expired.text).kind]).toEqual([401, 'token-expired'])
})
