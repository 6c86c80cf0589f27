import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { SERVICE_GROUP } from '../../../../src/slice/index.ts'
import { type Actor, startCompany } from '../../../node/access/fixture.ts'
import type { Server } from '../../../support/fixture/server.ts'
import { Upstream } from '../../../support/fixture/upstream.ts'
import { hex, noise } from '../../protocol/client.ts'
import { found, pomOf, publish, read, stemOf, zipOf } from './fixture.ts'

let admin: Actor
let anonymous: Actor
/** May read `com.acme.shop`. */
let shop: Actor
let server: Server
let upstream: Upstream
let cartJar: Buffer
let ledgerJar: Buffer

const CART = 'com.acme.shop:cart'
const LEDGER = 'com.acme.payments:ledger:1.0'
const SCRIPT = noise(200_000, 'script').toString('hex')

const PARENT = `<packaging>pom</packaging><url>javascript:alert(1)</url>
  <licenses><license><name>MIT</name><url>https://example.com/mit</url></license></licenses>
  <dependencyManagement><dependencies><dependency>
    <groupId>org.remote</groupId><artifactId>text</artifactId><version>3</version>
  </dependency></dependencies></dependencyManagement>`

beforeAll(async () => {
  upstream = await Upstream.start()
  ;({ admin, anonymous, server } = await startCompany('', { env: { AETHER_REQUEST_LOG: 'true' } }))
  await admin.ok(`repo add central --url ${upstream.url}`)
  shop = await admin.createToken('shop --group com.acme.shop --role read')
  const remote = pomOf('org.remote:text:3', { more: '<name>Remote Strings</name>' })
  upstream.answer(`${stemOf('org.remote:text:3')}.pom`, { body: remote })
  await admin.get(`public/${stemOf('org.remote:text:3')}.pom`)
  await publish(admin, 'com.acme.shop:parent:1', { more: PARENT })
  await publish(admin, `${CART}:1.2`, { classes: ['com.acme.OldBasket'], needs: ['org.old:a:1'] })
  await publish(admin, `${CART}:1.9`, { needs: ['org.old:a:1'] })
  await publish(admin, `${CART}:2.0-SNAPSHOT`)
  cartJar = await publish(admin, `${CART}:1.10`, {
    parent: 'com.acme.shop:parent:1',
    more: '<description>Holds what\n\tcustomers buy</description>',
    needs: ['org.remote:text', `${LEDGER}:test`],
    classes: ['com.acme.ShoppingCart', 'com.acme.ShoppingCart$Item'],
    files: {
      '-javadoc.jar': await zipOf({ 'index.html': '<h1>Cart</h1>', 'a b/large.js': SCRIPT }),
      '-sources.jar': await zipOf({ 'com/acme/Cart.java': 'class Cart {}', 'x.html': '<b>' }),
    },
  })
  ledgerJar = await publish(admin, LEDGER, {
    classes: ['com.acme.payments.ShoppingLedger'],
    needs: ['org.remote:text:2'],
    files: { '-javadoc.jar': 'no jar' },
  })
  await admin.send('PUT', 'releases/com/acme/payments/notes.txt', 'notes')
  await found(admin, '')
})

afterAll(async () => {
  await upstream.close()
  await server.stop()
})

describe('search', () => {
  test.each([
    ['CART', [`${CART}:1.10`]],
    ['acme.shop ca', [`${CART}:1.10`]],
    ['customers buy', [`${CART}:1.10`]],
    ['remote strings', ['org.remote:text:3']],
    ['com.acme.shop:', [`${CART}:1.10`, 'com.acme.shop:parent:1']],
    [`implementation("${CART}:1.9")`, [`${CART}:1.9`]],
    [`${CART}:2.0-SNAPSHOT`, [`${CART}:2.0-SNAPSHOT`]],
    ['cart-1.2.jar', [`${CART}:1.2`]],
    ['Shopping', [LEDGER, `${CART}:1.10`]],
    ['import com.acme.payments.ShoppingLedger;', [LEDGER]],
    ['oldbask', [`${CART}:1.2`]],
    ['notes', []],
    ['artifact-repo', []],
    ['"><script>\u0000', []],
  ])('finds by %j', async (text, hits) => {
    expect(await found(admin, text)).toEqual(hits)
  })

  test('describes a hit, and says when the version is not here', async () => {
    expect(await read(admin, 'search', { q: `${CART}:7` })).toMatchObject({
      kind: 'coordinates',
      hits: [
        {
          version: '1.10',
          missingVersion: '7',
          versions: 4,
          repositories: ['releases', 'snapshots'],
          description: 'Holds what customers buy',
        },
      ],
      hasMore: false,
      isIndexing: false,
    })
    expect(await read(admin, 'search', { q: 'acme', limit: 1 })).toMatchObject({ hasMore: true })
    expect(await found(admin, 'cart', { repository: 'snapshots' })).toEqual([
      `${CART}:2.0-SNAPSHOT`,
    ])
  })

  test.each(['sha1', 'sha256'])('finds a file by its %s', async (algorithm) => {
    const { hits } = await read(admin, 'search', { q: hex(algorithm, cartJar) })
    expect(hits).toMatchObject([{ version: '1.10', path: `${stemOf(`${CART}:1.10`)}.jar` }])
    expect(await found(admin, hex(algorithm, cartJar).replace(/.{8}$/, '0'.repeat(8)))).toEqual([])
  })

  test('finds a deploy at once, and nothing in the trash until it is restored', async () => {
    const jar = await publish(admin, 'org.fresh:news:1', { classes: ['org.fresh.Headline'] })
    const searchAll = () =>
      Promise.all(['news', 'Headline', hex('sha1', jar)].map((text) => found(admin, text)))
    expect(await searchAll()).toEqual(Array(3).fill(['org.fresh:news:1']))
    expect((await found(admin, ''))[0]).toBe('org.fresh:news:1')
    await admin.ok('delete org.fresh:news')
    expect(await searchAll()).toEqual([[], [], []])
    await admin.ok('trash restore org.fresh:news')
    expect(await searchAll()).toEqual(Array(3).fill(['org.fresh:news:1']))
  })

  test('aether search prints a table, and builds the index again', async () => {
    expect(await admin.ok('search ShoppingCart')).toMatch(/cart:1\.10 .* com\.acme\.ShoppingCart$/)
    expect((await admin.json('search --reindex')).artifacts).toBeGreaterThan(3)
    expect(await admin.ok('search no such thing')).toContain('Nothing was found')
  })
})

test('a limited reader finds nothing of other groups', async () => {
  for (const text of ['ledger', LEDGER, 'ShoppingLedger', hex('sha1', ledgerJar), 'text']) {
    expect(await found(shop, text)).toEqual([])
  }
  const { entries } = await read(shop, 'browse', { path: 'com/acme' })
  expect(entries.map(({ name }) => name)).toEqual(['shop'])
  expect(await shop.status('/api/v1/browse?path=com/acme/payments')).toBe(404)
  expect(await shop.status('/api/v1/artifacts/com.acme.payments:ledger')).toBe(404)
  expect(await shop.status('/api/v1/artifacts/com.acme.payments:ledger/versions/1.0')).toBe(404)
  const { dependents } = await read(shop, 'artifacts/org.remote:text/dependents', { limit: 1 })
  expect(dependents).toMatchObject([{ artifactId: 'cart' }])
  const { dependencies } = await read(shop, `artifacts/${CART}/versions/1.10/pom`)
  expect(dependencies.map(({ isHere }) => isHere)).toEqual([false, false])
  const sha1 = hex('sha1', ledgerJar)
  expect((await read(shop, '/service/rest/v1/search', { sha1 })).items).toEqual([])
})

test('a limited reader learns nothing from a parent that it may not read', async () => {
  const parent = 'org.hidden:base:1'
  const more = '<properties><password>sesame</password></properties>'
  await publish(admin, parent, { more, needs: ['org.hidden:tool:7'] })
  const child = 'com.acme.shop.spy:probe:1'
  await publish(admin, child, { parent, more: '<description>${password}</description>' })
  expect(await found(shop, 'probe')).toEqual([child])
  expect(await found(shop, 'sesame')).toEqual([])
  for (const query of [{}, { version: '7' }]) {
    const path = 'artifacts/org.hidden:tool/dependents'
    expect((await read(shop, path, query)).dependents).toEqual([])
    expect((await read(admin, path, query)).dependents).toHaveLength(2)
  }
  await admin.ok(`delete ${child}`)
})

test('blocked versions are marked in the API, and left out where tools choose', async () => {
  await publish(admin, 'org.risky:lib:1')
  const bad = await publish(admin, 'org.risky:lib:2')
  await publish(admin, 'org.risky:lib:3', { files: { '-javadoc.jar': await zipOf({ a: 'a' }) } })
  await admin.ok('block org.risky:lib:3 --reason CVE')
  await admin.ok(`block ${hex('sha1', bad)} --reason malware`)
  expect(await found(admin, 'risky')).toEqual(['org.risky:lib:1'])
  expect(await admin.ok('search org.risky:lib:3')).toContain('BLOCKED: CVE')
  const { latest, versions } = await read(admin, 'artifacts/org.risky:lib')
  expect([latest, versions.map(({ blocked }) => blocked?.reason)]).toEqual([
    '1',
    ['CVE', 'malware', undefined],
  ])
  expect((await admin.get('releases/org/risky/lib/')).text.match(/(?<=href=")\d/g)).toEqual(['1'])
  const { items } = await read(admin, '/service/rest/v1/search', { group: 'org.risky' })
  expect(items.map(({ version }) => version)).toEqual(['1'])
  expect((await admin.get('/badge/org.risky/lib.svg')).text).toContain('maven: 1<')
  expect(await admin.status('/javadoc/org.risky/lib/3/a')).toBe(403)
})

test('a search for an advisory that cannot be checked fails, also with --json', async () => {
  const { exitCode, stdout, stderr } = await admin.run('search CVE-2021-44228 --json')
  expect([exitCode, JSON.parse(stdout).hits]).toEqual([1, []])
  expect(stderr).toContain('warning: CVE-2021-44228 was not checked')
  expect(stderr).not.toContain('/api/v1/')
})

describe('details', () => {
  test('list versions in the order of Maven, in pages', async () => {
    const first = await read(admin, `artifacts/${CART}`, { limit: 3 })
    const second = await read(admin, `artifacts/${CART}`, { after: first.next })
    const versions = [...first.versions, ...second.versions].map(({ version }) => version)
    expect(versions).toEqual(['2.0-SNAPSHOT', '1.10', '1.9', '1.2'])
    expect([first.latest, first.total, second.next]).toEqual(['1.10', 4, undefined])
    const listing = await admin.get('public/com/acme/shop/cart/')
    expect(listing.text.match(/(?<=href=")\d[^/]*/g)).toEqual(versions.reverse())
  })

  test('name files, checksums, and who deployed them or which upstream had them', async () => {
    const version = await read(admin, `artifacts/${CART}/versions/1.10`)
    expect(version).toMatchObject({ publisher: 'admin', packaging: 'jar', totalFiles: 4 })
    expect(version.files.find(({ name }) => name === 'cart-1.10.jar')).toMatchObject({
      bytes: cartJar.length,
      sha256: hex('sha256', cartJar),
    })
    const fetched = await read(admin, 'artifacts/org.remote:text/versions/3')
    expect([fetched.publisher, fetched.upstream]).toEqual([
      undefined,
      expect.stringContaining(upstream.url),
    ])
  })

  test('say whether the group public has the version', async () => {
    await admin.ok('repo add apart --type hosted --no-public')
    await admin.deploy('org.apart:tool:1', 'apart')
    const path = 'artifacts/org.apart:tool/versions/1'
    expect((await read(admin, path)).isOutsidePublic).toBe(true)
    expect((await read(admin, `artifacts/${CART}/versions/1.10`)).isOutsidePublic).toBeUndefined()
    await admin.ok('delete org.apart:tool:1 --repository apart --purge')
  })

  test('take licence and dependencies from the effective POM', async () => {
    expect(await read(admin, `artifacts/${CART}/versions/1.10/pom`)).toEqual({
      description: 'Holds what customers buy',
      packaging: 'jar',
      managesVersions: true,
      inherited: ['url', 'licenses'],
      licenses: [{ name: 'MIT', spdx: 'MIT', url: 'https://example.com/mit' }],
      parent: 'com.acme.shop:parent:1',
      dependencies: [
        { groupId: 'org.remote', artifactId: 'text', version: '3', scope: 'compile', isHere: true },
        expect.objectContaining({ artifactId: 'ledger', scope: 'test', isHere: true }),
      ],
    })
    await publish(admin, 'org.orphan:child:1', { parent: 'org.orphan:gone:1' })
    const { problem } = await read(admin, 'artifacts/org.orphan:child/versions/1/pom')
    expect(problem).toContain('org.orphan:gone:1')
  })

  test('show no more than a hundred licences', async () => {
    const more = `<licenses>${'<license><name>MIT</name></license>'.repeat(101)}</licenses>`
    await publish(admin, 'org.legal:terms:1', { more })
    const { licenses, problem } = await read(admin, 'artifacts/org.legal:terms/versions/1/pom')
    expect([licenses.length, problem]).toEqual([100, expect.stringContaining('100 licences')])
  })

  test('list who depends on an artifact now, or on one version ever', async () => {
    const path = 'artifacts/org.remote:text/dependents'
    const first = await read(admin, path, { limit: 1 })
    const second = await read(admin, path, { after: first.next })
    expect([...first.dependents, ...second.dependents]).toMatchObject([
      { artifactId: 'ledger', version: '1.0', requires: '2', scope: 'compile' },
      { artifactId: 'cart', version: '1.10', requires: '3' },
    ])
    expect((await read(admin, 'artifacts/org.old:a/dependents')).dependents).toEqual([])
    const { dependents } = await read(admin, 'artifacts/org.old:a/dependents', { version: '1' })
    expect(dependents).toMatchObject([{ artifactId: 'cart', version: '1.9', requires: '1' }])
  })

  test('follow a parent that arrives late or is replaced', async () => {
    const users = async (query) =>
      (await read(admin, 'artifacts/org.late:lib/dependents', query)).dependents
    const publishParent = (version) =>
      publish(admin, 'org.late:base:1', { more: `<properties><v>${version}</v></properties>` })
    await publish(admin, 'org.late:app:1', {
      parent: 'org.late:base:1',
      needs: ['org.late:lib:${v}'],
    })
    expect(await users({})).toMatchObject([{ artifactId: 'app' }])

    await publishParent('1')
    await expect.poll(() => users({ version: '1' }), { timeout: 20_000 }).toHaveLength(1)
    await admin.ok('delete org.late:base --force')
    await publishParent('2')
    await expect.poll(() => users({}), { timeout: 20_000 }).toMatchObject([{ requires: '2' }])
    expect(await users({ version: '1' })).toEqual([])
    await admin.ok('delete org.late:app')
  })

  test('say where an artifact runs', async () => {
    const [service] = (await read(admin, 'services')).services
    const path = `artifacts/${SERVICE_GROUP}:${service.name}`
    const { deployments } = await read(admin, path, { repository: 'infra' })
    expect(deployments).toMatchObject([{ kind: 'service', name: service.name }])
  })

  test('browse from a group to the files, with sizes', async () => {
    const entriesOf = async (path: string) => (await read(admin, 'browse', { path })).entries
    const [payments, group] = await entriesOf('com/acme')
    expect([payments.files, group.kind, group.artifacts]).toEqual([4, 'directory', 2])
    const [cart] = await entriesOf(group.path)
    expect(cart).toMatchObject({ kind: 'artifact', artifact: CART, version: '1.10', files: 10 })
    const versions = await entriesOf(cart.path)
    expect(versions.reduce((sum, { bytes }) => sum + bytes, 0)).toBe(cart.bytes)
    expect((await entriesOf(versions[1].path)).map(({ kind }) => kind)).toEqual(
      Array(4).fill('file'),
    )
    expect((await entriesOf(payments.path)).map(({ name }) => name)).toEqual([
      'ledger',
      'notes.txt',
    ])
  })

  test.each([
    ['browse?path=a/../b', 400],
    ['browse?after=x', 400],
    ['artifacts/cart', 400],
    [`artifacts/${CART}:1.10`, 400],
    [`artifacts/${CART}/versions/7`, 404],
    [`artifacts/${CART}/dependents?after=%00`, 400],
    [`search?q=${'a'.repeat(2_000)}:${'b'.repeat(2_000)}`, 200],
    [`search?q=a:b:${'1'.repeat(4_000)}`, 200],
    ['search?q=a&repository=other', 404],
  ])('answer case %# of bad input', async (path, status) => {
    expect(await admin.status(`/api/v1/${path}`)).toBe(status)
  })
})

describe('the contents of jars', () => {
  test('open with a ticket alone, sandboxed', async () => {
    const { javadocPath, sourcesPath } = await read(shop, `artifacts/${CART}/versions/1.10`)
    const page = await anonymous.get(`/${javadocPath}`)
    expect([page.text, page.headers.get('Content-Type')]).toEqual(['<h1>Cart</h1>', 'text/html'])
    expect(page.headers.get('Content-Security-Policy')).toMatch(/^sandbox (?!.*same-origin)/)
    expect((await anonymous.get(`/${javadocPath}a%20b/large.js`)).text === SCRIPT).toBe(true)
    expect((await anonymous.get(`/${sourcesPath}`)).text).toContain('href="com/acme/Cart.java"')
    const source = await anonymous.get(`/${sourcesPath}x.html`)
    expect(source.headers.get('Content-Type')).toMatch(/^text\/plain/)
    await expect.poll(() => server.output.stderr).toContain('/~/x.html')
    expect(server.output.stderr).not.toContain(javadocPath)
  })

  test('are kept from other sites when credentials have opened them', async () => {
    const POLICY = 'Cross-Origin-Resource-Policy'
    const path = '/javadoc/com.acme.shop/cart/1.10/index.html'
    for (const each of [path, '/sources/com.acme.shop/cart/1.10/']) {
      expect((await shop.get(each)).headers.get(POLICY)).toBe('same-origin')
    }
    const headers = { Authorization: `Bearer ${server.token}`, 'Upgrade-Insecure-Requests': '1' }
    const page = await fetch(server.url + path, { headers })
    expect([page.url, await page.text()]).toEqual([
      expect.stringContaining('/~'),
      expect.stringMatching(/^<h1>Cart<\/h1><script>/),
    ])
    expect(page.headers.get(POLICY)).toBeNull()
  })

  test('can be fetched by their own pages, which have no origin, only with a ticket', async () => {
    const { javadocPath } = await read(shop, `artifacts/${CART}/versions/1.10`)
    const answers = [
      await anonymous.get(`/${javadocPath}index.html`),
      await shop.get('/javadoc/com.acme.shop/cart/1.10/index.html'),
    ]
    const allowed = answers.map(({ headers }) => headers.get('Access-Control-Allow-Origin'))
    expect(allowed).toEqual(['*', null])
  })

  test('need credentials without the ticket of that very jar', async () => {
    const { javadocPath } = await read(shop, `artifacts/${CART}/versions/1.10`)
    for (const path of [
      javadocPath.replace(/~.*/, ''),
      javadocPath.replace('javadoc', 'sources'),
      javadocPath.replace('releases', 'snapshots'),
      javadocPath.replace('~', '~1'),
    ]) {
      expect(await anonymous.status(`/${path}`)).toBe(401)
    }
  })

  test('have a stable URL for the latest version, and say what is missing', async () => {
    const { headers } = await shop.get('/javadoc/com.acme.shop/cart/latest/index.html')
    expect(headers.get('Location')).toBe('../../../../javadoc/com.acme.shop/cart/1.10/index.html')
    expect(await shop.status('/javadoc/com.acme.shop/cart/1.10/index.html')).toBe(200)
    expect(await shop.status('/javadoc/com.acme.shop/cart/1.10/other.html')).toBe(404)
    expect((await shop.get('/sources/com.acme.shop/cart/1.9/')).text).toContain('no sources jar')
    expect((await admin.get('/javadoc/com.acme.payments/ledger/1.0/')).text).toContain('not a jar')
  })
})

test('a badge shows the latest release, and its label as text', async () => {
  const { text, headers } = await shop.get('/badge/com.acme.shop/cart.svg?label=%3Cb%3E')
  expect(headers.get('Content-Type')).toBe('image/svg+xml')
  expect(text).toContain('<title>&#60;b&#62;: 1.10</title>')
})

describe('the search of Nexus', () => {
  const SEARCH = '/service/rest/v1/search'

  test('identifies a jar by its SHA-1, with its POM beside it', async () => {
    const sha1 = hex('sha1', cartJar)
    const { items, continuationToken } = await read(admin, `${SEARCH}/`, { sha1 })
    expect([items, continuationToken]).toMatchObject([
      [{ format: 'maven2', group: 'com.acme.shop', name: 'cart', version: '1.10' }],
      null,
    ])
    expect(items[0].assets.map(({ maven2 }) => maven2.extension)).toContain('pom')
    expect((await read(admin, `${SEARCH}/assets`, { sha1 })).items).toMatchObject([
      {
        downloadUrl: `${server.url}/repository/releases/${stemOf(`${CART}:1.10`)}.jar`,
        checksum: { sha1 },
        maven2: { groupId: 'com.acme.shop', artifactId: 'cart', version: '1.10', extension: 'jar' },
      },
    ])
    const { headers } = await admin.get(`${SEARCH}/assets/download?sha1=${sha1}`)
    expect(headers.get('Location')).toMatch(/releases.*cart-1\.10\.jar$/)
  })

  test.each([
    [{ name: 'car*', prerelease: 'false' }, ['1.10', '1.9', '1.2']],
    [{ q: 'cart', version: '1.*', sort: 'version', direction: 'asc' }, ['1.2', '1.9', '1.10']],
    [{ group: 'com.acme.*', 'maven.classifier': 'javadoc', sort: 'name' }, ['1.10', '1.0']],
    [{ name: 'cart', format: 'npm' }, []],
  ])('filters and sorts by %j', async (query, versions) => {
    expect((await read(admin, SEARCH, query)).items.map(({ version }) => version)).toEqual(versions)
  })

  test('goes through all components with continuation tokens', async () => {
    const all = Array.from({ length: 60 }, (_, index) => `org.paged:p${index % 2}:${index}`)
    await Promise.all(all.map((coordinates) => admin.deploy(coordinates)))
    await found(admin, '')
    const first = await read(admin, SEARCH, { group: 'org.paged' })
    const { continuationToken } = first
    const second = await read(admin, SEARCH, { group: 'org.paged', continuationToken })
    const seen = [...first.items, ...second.items].map(
      (it) => `${it.group}:${it.name}:${it.version}`,
    )
    expect([first.items.length, second.continuationToken]).toEqual([50, null])
    expect(seen.sort()).toEqual(all.sort())
  })

  test.each([
    'md5=0',
    'sha1=0',
    'sort=size',
    'continuationToken=x',
    'maven.classifier=sources&maven.classifier=javadoc',
    'group=a&maven.groupId=b',
  ])('refuses %s', async (query) => {
    expect(await admin.status(`${SEARCH}?${query}`)).toBe(400)
  })
})
