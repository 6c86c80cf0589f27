/** Central's answer corrects a deploy's claims. The upstream lists directories as Central does. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { parseLayout } from '../../../../src/maven/model/layout.ts'
import { claimMethods } from '../../../../src/maven/policy/claims/claim-admin.ts'
import { targetNamed } from '../../../../src/maven/policy/claims/claim-target.ts'
import { proxySettings } from '../../../../src/maven/repositories/repository.ts'
import { checkClaims } from '../../../../src/safeguards/doctor/claim-checks.ts'
import { createPrincipal } from '../../../../src/slice/index.ts'
import { listingsOf } from '../../../support/fixture/central-listings.ts'
import { file, openProxy } from '../../proxy/proxy-fixture.ts'

const POM = '<project><packaging>pom</packaging></project>'
const CENTRAL = 'https://upstream.example/maven2'
const SECOND = 'https://second.example'
const ADMIN = createPrincipal({
  name: 'root',
  isAnonymous: false,
  permissions: [{ action: 'administer' }],
})

let proxy: Awaited<ReturnType<typeof openProxy>>
let published: string[]
let count = 0

beforeEach(async () => {
  published = []
  proxy = await openProxy()
  publish('org.open:lib')
})
afterEach(() => proxy.close())

function pomOf(name: string, version = '9') {
  const [groupId, artifactId] = name.split(':')
  return `${groupId.replaceAll('.', '/')}/${artifactId}/${version}/${artifactId}-${version}.pom`
}

function publish(...names: string[]) {
  published.push(...names.map((name) => pomOf(name)))
  for (const [path, body] of listingsOf(published))
    proxy.remotes.answer(`${CENTRAL}/${path}`, { body })
}

function useUpstream(name: string, settings: object) {
  const members = [...new Set(['r', name, 'central'])]
  proxy.restart({ [name]: proxySettings(settings), public: { type: 'group', members } })
}

async function deploy(name: string, { isBuilt = true } = {}) {
  const files = [{ layout: parseLayout(pomOf(name, '1-own')), record: { isBuilt } }]
  await proxy.core.claims.make(files, { repository: 'r', by: 'ci', timeMs: proxy.store.nowMs() })
  await proxy.put(pomOf(name, '1-own'), POM)
}

const check = () => proxy.core.claimCheck.run(new AbortController().signal)
const listed = () => proxy.asked().filter((path) => !path.includes('.'))

/** Reports whether a build gets a new version of the artifact, which only this upstream has. */
async function isServed(name: string, url = CENTRAL) {
  const path = pomOf(name, `9.${++count}`)
  proxy.remotes.answer(`${url}/${path}`, file(POM))
  return (await proxy.get(path)) === POM
}

async function call(name: string, input: object) {
  const methods = claimMethods(
    () => proxy.core,
    () => ({ catchUp: async () => true }),
  )
  const result = await methods
    .find((it) => it.describe().name === name)
    .invoke(input, { principal: ADMIN })
  return result.ok ? result.value : result.error.kind
}

async function doctor() {
  const repositories = { ok: true, value: { repositories: [{ type: 'proxy' }] } }
  const findings = checkClaims({
    repositories,
    claims: { ok: true, value: await call('claims', {}) },
  })
  return findings.filter(({ status }) => status !== 'ok').map(({ next }) => next)
}

describe('with listings', () => {
  test('a patched library adds its version, and hides nothing', async () => {
    publish('org.kit:kit', 'org.kit:kit-parent', 'org.kit:other', 'org.kit.extra:more')
    for (const name of ['org.kit:kit-parent', 'org.kit:kit']) await deploy(name)
    await check()
    await deploy('org.kit:kit')
    for (const path of published) {
      proxy.remotes.answer(path, file(POM))
      expect(await proxy.get(path), path).toBe(POM)
    }
    const addition = pomOf('org.kit:kit', '1-own').replace('.pom', '.module')
    proxy.remotes.answer(addition, file('{}'))
    expect(await proxy.get(addition)).toBe('not-found')
    const events = proxy.events.filter(({ by }) => by === 'claim-check')
    expect(events.map(({ action, subject }) => `${action} ${subject}`)).toEqual([
      'unclaim org.kit.*',
      'unclaim org.kit',
      'share org.kit:kit-parent with central',
      'share org.kit:kit with central',
    ])
    expect(await doctor()).toEqual([])
  })

  test("only a vendor's own jar stays claimed, also for an upstream that is added later", async () => {
    publish('com.db.jdbc:pool', 'com.db.security:pki')
    await deploy('com.db.jdbc:driver')
    await check()
    useUpstream('second', { url: SECOND })
    await deploy('com.db.jdbc:driver')
    expect(await isServed('com.db.jdbc:tools', SECOND)).toBe(true)
    expect(await isServed('com.db.text:icu', SECOND)).toBe(true)
    expect(await isServed('com.db.jdbc:driver')).toBe(false)
  })

  test.each([
    ['com.acme.shop:cart', ['com/acme/', '']],
    ['io.github.alice.shop:cart', ['io/github/alice/', '']],
    ['fr.gouv.acme.shop:cart', ['fr/gouv/acme/', '']],
    ['acme.shop:cart', ['']],
    ['data.pipeline:cart', ['']],
    ['abx.shop:cart', ['']],
    ['org.eclipse.acme:cart', ['org/eclipse/', '']],
    ['org.open.shop:cart', ['org/open/']],
    ['org.open:cart', ['org/open/', 'org/open/lib/']],
  ])('the question about %s is %j, once', async (name, paths) => {
    await deploy(name)
    await check()
    expect(listed()).toEqual(paths)
    proxy.restart()
    await check()
    expect(listed()).toEqual([])
    expect(await isServed(name)).toBe(false)
  })

  test.each([true, false])('what appears on Central later opens nothing (%s)', async (isBuilt) => {
    await deploy('com.acme.shop:cart', { isBuilt })
    await check()
    publish('com.acme.billing:ledger', 'com.acme.shop:stock')
    proxy.restart()
    for (const name of ['com.acme.billing:ledger', 'com.acme.shop:stock']) await deploy(name)
    await check()
    for (const name of ['com.acme.billing:ledger', 'com.acme.shop:stock', 'com.acme.crm:x']) {
      expect(await isServed(name), name).toBe(false)
    }
    expect(await proxy.why(pomOf('com.acme.crm:x'))).not.toContain('claim share')
  })

  test('a directory of subgroups is neither that groupId nor that artifact', async () => {
    publish('net.orbit.oss:toolkit')
    await deploy('net.orbit:oss')
    await check()
    expect(await isServed('net.orbit.oss:toolkit')).toBe(true)
    expect(await isServed('net.orbit:oss')).toBe(false)
    expect(await isServed('net.orbit:unreleased')).toBe(false)
  })

  test('doctor names each organisation that is not claimed, until someone decides', async () => {
    publish('net.orbit.oss:toolkit', 'com.db.text:icu')
    for (const name of ['com.acme:a', 'net.orbit.shop:a', 'com.db.jdbc:a']) await deploy(name)
    await check()
    expect(await doctor()).toEqual([
      expect.stringMatching(/claim add com\.db,.*claim remove 'com\.db\.\*'$/),
      expect.stringContaining('claim add net.orbit,'),
    ])
    await call('add-claim', { target: 'net.orbit' })
    await call('remove-claim', { target: 'com.db.*' })
    expect(await doctor()).toEqual([])
    expect(await call('remove-claim', { target: 'com.typo.*' })).toBe('not-found')
  })

  test("an administrator's decisions stand", async () => {
    publish('net.orbit.oss:toolkit', 'org.kit:kit')
    await deploy('net.orbit.shop:cart')
    await call('add-claim', { target: 'net.orbit' })
    await deploy('net.orbit.oss:toolkit')
    await deploy('org.kit:kit')
    await check()
    await call('unshare-claim', { target: 'org.kit:kit', upstream: 'central' })
    proxy.restart()
    await deploy('org.kit:kit')
    await check()
    expect(listed().filter((path) => path.startsWith('net'))).toEqual([])
    expect(await isServed('net.orbit.oss:toolkit')).toBe(false)
    expect(await isServed('org.kit:kit')).toBe(false)
    expect(await doctor()).toEqual([])
  })

  test('claims from before the upgrade stand, and doctor proposes to lift them', async () => {
    publish('org.kit:kit', 'org.kit:other')
    for (const name of ['org.kit:kit', 'com.acme:app']) await deploy(name)
    for await (const { value } of proxy.claimStore.entries('')) {
      const [name, entry] = value
      await proxy.claimStore.entry(targetNamed(name)).update(() => ({ ...entry, check: undefined }))
    }
    await deploy('org.kit:other')
    await check()
    for (const name of ['org.kit:kit', 'org.kit:other']) expect(await isServed(name)).toBe(false)
    const [next, ...more] = await doctor()
    expect(more).toEqual([])
    expect(next.replace(/.*: aether /, '').split(' && aether ')).toEqual([
      "claim remove 'org.kit.*'",
      'claim remove org.kit',
      'claim share org.kit:kit --with central',
      'claim share org.kit:other --with central',
    ])
    for (const target of ['org.kit', 'org.kit.*']) await call('remove-claim', { target })
    await deploy('org.kit:kit')
    await check()
    expect(await isServed('org.kit:third')).toBe(true)
  })

  test('a proxy that is added after the deploy is asked', async () => {
    publish('org.kit:kit')
    proxy.restart({ central: proxySettings({ url: CENTRAL, offline: true }) })
    await deploy('org.kit:kit')
    await check()
    proxy.restart()
    await check()
    expect(await isServed('org.kit:kit')).toBe(true)
  })

  test('an answer that comes a week after the deploy only leads to a proposal', async () => {
    await deploy('com.late.shop:cart')
    proxy.pass(8 * 24 * 60)
    publish('com.late.shop:cart')
    await check()
    expect(await isServed('com.late.shop:cart')).toBe(false)
    expect(await isServed('com.late.evil:x')).toBe(false)
    expect(await doctor()).toEqual([expect.stringContaining('claim add com.late,')])
  })

  test('a mirror of Central that is added later gets the shares too, until an unshare', async () => {
    publish('org.kit:kit', 'org.kit:other')
    for (const name of ['org.kit:kit', 'org.kit:other']) await deploy(name)
    await check()
    await call('unshare-claim', { target: 'org.kit:other', upstream: 'central' })
    useUpstream('central-mirror', { url: SECOND })
    await check()
    expect(await isServed('org.kit:kit', SECOND)).toBe(true)
    expect(await isServed('org.kit:other', SECOND)).toBe(false)
  })

  test('the metadata of our groupId is not requested, although its organisation is public', async () => {
    await deploy('org.open.secret:cart')
    await check()
    proxy.asked()
    await proxy.get('org/open/secret/maven-metadata.xml')
    expect(proxy.asked()).toEqual([])
    await proxy.get('org/open/lib/maven-metadata.xml')
    expect(proxy.asked()).toContain('org/open/lib/maven-metadata.xml')
  })

  test('questions are paced', async () => {
    for (let at = 0; at < 50; at++) await deploy(`com.own${at}:app`)
    const startMs = proxy.store.nowMs()
    await check()
    expect(listed()).toHaveLength(51)
    expect(proxy.store.nowMs() - startMs).toBeGreaterThanOrEqual(20_000)
  })
})

describe('without an answer', () => {
  test.each([
    ['has credentials', 'central', { url: CENTRAL, username: 'ci', password: 'x' }],
    ['has a private address', 'central', { url: 'https://old.internal' }],
    ['denies the groupId', 'central', { url: CENTRAL, deny: ['org'] }],
    ['has only SNAPSHOTs', 'central', { url: CENTRAL, versions: 'snapshot' }],
    ['has another name', 'anyone', { url: CENTRAL }],
  ])('a proxy that %s is not asked', async (_, name, settings) => {
    proxy.restart({
      central: proxySettings({ url: CENTRAL, offline: true }),
      [name]: proxySettings(settings),
    })
    await deploy('org.open:lib')
    await check()
    expect(proxy.asked()).toEqual([])
  })

  test('private_groups is not asked about', async () => {
    await deploy('com.own.shop:cart')
    await check()
    expect(proxy.asked()).toEqual([])
  })

  const PAGE = '<a href="docs/">Documentation</a> <a href="/org/">org/</a> <a href="../">../</a>'
  test.each([
    ['404', { status: 404 }, 2],
    ['403', { status: 403 }, 2],
    ['a web page', { body: PAGE }, 2],
    ['a redirect', { status: 302, headers: { location: `${SECOND}/` } }, 2],
    ['429', { status: 429 }, 1],
    ['503', { status: 503 }, 1],
    ['half a page', { body: '<a href="kit/">kit/</a>'.repeat(9), fault: 'cut' }, 1],
  ])('after %s the claim stands, and questions stop for a while', async (_, reply, requests) => {
    for (const path of ['', 'org/kit/']) proxy.remotes.answer(`${CENTRAL}/${path}`, reply)
    for (const name of ['org.kit:kit', 'org.zoo:zoo']) await deploy(name)
    await check()
    await check()
    expect(listed()).toHaveLength(requests)
    expect(await isServed('org.kit:other')).toBe(false)
    publish('org.kit:kit')
    proxy.pass(61)
    await check()
    expect(await isServed('org.kit:kit')).toBe(true)
  })

  test.each([
    ['org.kit.*', 'org.kit.core:kit', 'org.kit:parent', 'org.kit.text:icu'],
    ['com.google.*', 'com.google.kit:kit', 'com.google:parent', 'com.google.kit:icu'],
    ['jkit.*', 'jkit:kit', 'jkit:parent', 'jkit.text:icu'],
  ])(
    'one command for %s opens a library, its parent and its siblings',
    async (target, ...names) => {
      proxy.restart({ central: proxySettings({ url: 'https://old.internal' }) })
      for (const name of names.slice(0, 2)) await deploy(name)
      const command = `aether claim share '${target}' --with central`
      for (const name of names) expect(await proxy.why(pomOf(name))).toContain(command)
      expect(await doctor()).toEqual([expect.stringContaining(command)])
      await call('share-claim', { target, upstream: 'central' })
      await deploy(names[0])
      for (const name of names)
        expect(await isServed(name, 'https://old.internal'), name).toBe(true)
      expect(await doctor()).toEqual([])
    },
  )
})

describe('an organisation', () => {
  const OLD = 'https://old.internal'

  test('is claimed although an in-house upstream supplies it, until claim add ends that', async () => {
    useUpstream('old', { url: OLD })
    await isServed('com.acme.legacy:core', OLD)
    for (const name of ['com.acme.shop:cart', 'com.acme.legacy:moved']) await deploy(name)
    await check()
    for (const name of ['com.acme.legacy:core', 'com.acme.shop:util', 'com.acme.crm:x']) {
      expect([await isServed(name, OLD), await isServed(`${name}2`)], name).toEqual([true, false])
    }
    expect(await isServed('com.acme.shop:cart', OLD)).toBe(false)
    expect(proxy.asked().filter((path) => path.includes('cart'))).toEqual([])
    expect(await call('add-claim', { target: 'com.acme' })).toMatchObject({ suppliers: ['old'] })
    expect(await isServed('com.acme.shop:util', OLD)).toBe(false)
  })

  test('ends below its public suffix, but a stored claim covers what it covered', async () => {
    await deploy('fr.gouv.culture.shop:cart')
    await check()
    expect(await isServed('fr.gouv.culture.crm:x')).toBe(false)
    expect(await isServed('fr.gouv.sante:x')).toBe(true)
    const entry = { kind: 'claimed', repository: 'r', by: 'ci', timeMs: 1, sharedWith: [] }
    await proxy.claimStore.entry(targetNamed('fr.gouv.*')).update(() => entry)
    expect(await isServed('fr.gouv.sante:x')).toBe(false)
    await call('remove-claim', { target: 'fr.gouv.*' })
    expect(await isServed('fr.gouv.sante:x')).toBe(true)
    expect(await call('add-claim', { target: 'fr.gouv.sante' })).toHaveProperty('target')
  })
})
