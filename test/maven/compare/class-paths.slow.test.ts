import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { jarOf } from '../../support/fixture/jar.ts'
import { indexed } from '../advisories/osv/fixture.ts'
import { affected, record } from '../advisories/osv/osv.ts'
import { pomOf, stemOf } from '../search/on-nodes/fixture.ts'
import {
  breakingGate,
  build,
  compileAll,
  deploy,
  gate,
  importing,
  local,
  managing,
  markOf,
  node,
  offer,
  parentPom,
  pomNeeding,
  proxy,
  release,
  releaseWith,
  start,
  stop,
  upgrade,
  upstream,
} from './dependents-fixture.ts'

const NEEDS_CODEC = '{ { new org.codec.Codec(); } }'

const SOURCES = {
  'org.log.api.Api': '{ public void gone() {} public void kept() {} }',
  'org.log.core.Core': '{ { new org.log.api.Api(); } }',
  'org.log.core.Heir': 'extends org.log.api.Api { public void kept() {} }',
  'org.log.core.Orphan': 'extends org.log.api.Api {}',
  'org.log.core.Tar': '{}',
  'org.log.bridge.Bridge': '{ { new org.log.api.Api().gone(); } }',
  'com.acme.Caller': '{ { new org.log.api.Api().gone(); } }',
  'com.acme.Shop': '{ { new org.log.core.Core(); } }',
  'com.acme.Creator': '{ { new org.log.core.Orphan(); } }',
  'com.acme.Assigner': '{ org.log.api.Api get() { return new org.log.core.Orphan(); } }',
}

const NEW_SOURCES = {
  'org.log.api.Api': '{ public void added() {} public void kept() {} }',
  'org.log.core.Core': '{ { new org.log.api.Api().added(); } }',
  'org.log.core.Heir': 'extends org.log.api.Api { { added(); } }',
  'org.log.core.Orphan': '{}',
  'org.log.core.Tar': NEEDS_CODEC,
  'org.log.core.Plugin': NEEDS_CODEC,
  'org.log.bridge.Bridge': '{}',
  'org.codec.Codec': '{}',
  'org.log.bridge.Prober':
    '{ { try { new org.log.api.Api().added(); } catch (NoSuchMethodError e) {} } }',
  'com.acme.Starter': '{ { new org.log.api.Api().added(); } }',
  'com.acme.Packer': '{ { new org.log.core.Tar(); } }',
}

let old: Record<string, [string, Buffer]>
let now: typeof old

beforeAll(async () => {
  await start()
  old = await compileAll('old', SOURCES)
  now = await compileAll('new', NEW_SOURCES)
}, 120_000)

afterAll(stop)

const requested = (name) => upstream.requests.some(({ path }) => path.startsWith(stemOf(name)))

/** Offers `core`, whose version 2 needs version 2 of `api`. Returns the old jars as in a fat jar. */
async function offerLog(group) {
  await offer(`${group}:api:2`, [now.Api])
  await offer(`${group}:core:2`, [now.Core], [`${group}:api:2`])
  return [
    ['BOOT-INF/lib/api-1.jar', await offer(`${group}:api:1`, [old.Api])],
    ['BOOT-INF/lib/core-1.jar', await offer(`${group}:core:1`, [old.Core], [`${group}:api:1`])],
  ]
}

describe('an upgrade', () => {
  test('raises what the dependent does not hold back, and otherwise says what to raise', async () => {
    const nested = await offerLog('org.a')
    const needs = ['org.a:core:1']
    const held = { needs, more: managing(['org.a:api:1']) }
    await release('com.acme.a:free:1', [old.Shop], needs)
    await release('com.acme.a:declared:1', [old.Shop], [...needs, 'org.a:api:1'])
    await releaseWith('com.acme.a:managed:1', [old.Shop], held)
    await releaseWith('com.acme.a:fat:1', [old.Shop, ...nested], held)
    const marks = ['org.a:core:1', 'org.a:api:1'].flatMap(markOf)
    await releaseWith('com.acme.a:shaded:1', [old.Shop, old.Core, old.Api, ...marks], held)

    const { answers, byName, exitCode, dependents } = await upgrade('org.a:core:2')
    expect([exitCode, answers.free]).toEqual([1, 'links'])
    const advice = { changes: [{ library: 'org.a:api', from: '1', to: '2' }], answer: 'links' }
    for (const name of ['declared', 'managed', 'fat', 'shaded']) {
      expect(byName[name], name).toMatchObject({
        status: 'unaffected',
        answer: 'may-break',
        advice,
      })
    }
    expect(dependents.thirdParty).toMatchObject([
      { library: 'org.a:core:2', references: [{ member: 'void added()', isMissing: true }] },
    ])
    const text = await node.run('diff', 'org.a:core:1', '2', '--fail-on', 'dependents')
    expect(text.exitCode).toBe(0)
    expect(text.stdout).toContain('Also raise org.a:api to 2\n  com.acme.a:declared:1 then links')
    expect(await upgrade('org.a:core:2', 'org.a:api:2')).toMatchObject({
      exitCode: 0,
      with: ['org.a:api:2'],
    })
    expect((await upgrade('org.a:core:2', '--ignore', 'org.log.core.Core')).exitCode).toBe(0)
  })

  test('is checked for the users of a blocked version', async () => {
    await offerLog('org.m')
    await release('com.acme.m:shop:1', [old.Core], ['org.m:api:1'])
    await release('com.acme.m:caller:1', [old.Caller], ['org.m:api:1'])
    await upgrade('org.m:api:2')
    await node.json('block', 'org.m:api:1', '--reason', 'faulty')
    const { answers, from } = await upgrade('org.m:api:2')
    expect([from, answers]).toEqual(['1', { shop: 'links', caller: 'would-break' }])
  })

  test('checks its advice, and follows it to further modules', async () => {
    await offerLog('org.b')
    await offer('org.b:core:3', [old.Core, now.Heir], ['org.b:api:2'])
    await offer('org.b:bridge:1', [old.Bridge])
    await offer('org.b:bridge:2', [now.Bridge])
    const needs = ['org.b:core:1', 'org.b:api:1']
    await release('com.acme.b:shop:1', [old.Shop], [...needs, 'org.b:bridge:1'])
    await release('com.acme.b:stuck:1', [old.Caller], needs)
    const { shop, stuck } = (await upgrade('org.b:core:3')).byName
    expect(shop.advice).toMatchObject({
      changes: [{ library: 'org.b:api' }, { library: 'org.b:bridge', to: '2' }],
      answer: 'links',
    })
    expect(stuck.advice).toBeUndefined()
    // Two repaired references in a library do not make up for one that breaks in its own code.
    await offer('org.b:core:4', [now.Core, now.Heir], ['org.b:api:2'])
    expect((await upgrade('org.b:core:4')).byName.stuck.advice).toBeUndefined()
  })

  test('of several libraries also forces those that it newly brings', async () => {
    await offerLog('org.l')
    await offer('org.l:tar:1', [old.Tar])
    await offer('org.l:tar:2', [old.Bridge], ['org.l:api:1'])
    await release('com.acme.l:shop:1', [], ['org.l:tar:1'])
    expect((await upgrade('org.l:tar:2')).answers).toEqual({ shop: 'links' })
    expect((await upgrade('org.l:tar:2', 'org.l:api:2')).answers).toEqual({ shop: 'may-break' })
  })

  test('needs an optional library only if a class that linked before uses it', async () => {
    const optional = [['org.c-codec:codec:2'], '<optional>true</optional>']
    await offer('org.c-codec:codec:2', [now.Codec])
    await offer('org.c:tar:1', [old.Tar])
    await offer('org.c:tar:2', [old.Tar, now.Plugin], ...optional)
    await offer('org.c:tar:3', [now.Tar, now.Plugin], ...optional)
    await offer('org.c:tar:4', [now.Tar], ...optional)
    await release('com.acme.c:shop:1', [now.Packer], ['org.c:tar:1'])
    expect((await upgrade('org.c:tar:2')).answers).toEqual({ shop: 'links' })
    expect((await gate(['org.c:tar:3', '4'])).answers).toEqual({ shop: 'links' })
    expect((await gate(['org.c:tar:2', '3'])).byName.shop.advice).toEqual({
      changes: [{ library: 'org.c-codec:codec', to: '2' }],
      answer: 'links',
      remaining: [],
    })
    await release('com.acme.c:other:1', [], ['org.c:tar:1'])
    expect((await gate(['org.c:tar:2', '3'])).answers.other).toBe('links')
    expect((await upgrade('org.c:tar:3')).answers.other).toBe('may-break')
  })

  test('needs a required library that is excluded, even in a new class', async () => {
    await offer('org.n:codec:2', [now.Codec])
    await offer('org.n:tar:1', [old.Tar])
    await offer('org.n:tar:2', [old.Tar, now.Plugin], ['org.n:codec:2'])
    const all =
      '<exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>'
    await release(
      'com.acme.n:shop:1',
      [],
      [],
      pomNeeding('com.acme.n:shop:1', ['org.n:tar:1'], all),
    )
    expect((await upgrade('org.n:tar:2')).byName.shop).toMatchObject({
      answer: 'may-break',
      advice: { changes: [{ library: 'org.n:codec' }] },
    })
  })

  test('shows what is already broken, without failing the older levels', async () => {
    await offerLog('org.d')
    await offer('org.d:api:1.5', [old.Api])
    await offer('org.d:report:1', [now.Core, now.Prober], ['org.d:api:2'])
    await release('com.acme.d:shop:1', [], ['org.d:api:1', 'org.d:report:1'])
    expect(await gate(['org.d:api:1.5', '--from-used'])).toMatchObject({
      exitCode: 0,
      byName: {
        shop: {
          status: 'unaffected',
          answer: 'already-broken',
          advice: { changes: [{ to: '2' }] },
        },
      },
      dependents: {
        thirdParty: [],
        alreadyBroken: [{ library: 'org.d:report:1', totalReferences: 1 }],
      },
    })
    expect((await upgrade('org.d:api:1.5')).exitCode).toBe(1)
    expect((await upgrade('org.d:api:2')).exitCode).toBe(0)
    expect((await gate(['org.d:api:1', '1.5'])).answers).toEqual({ shop: 'links' })
  })

  test('of a BOM or parent reaches those that have it at any depth', async () => {
    await offerLog('org.e')
    for (const [version, cached] of [
      [1, ['.pom']],
      [2, []],
    ]) {
      const [bom, boot] = [`org.e:bom:${version}`, `org.e:boot:${version}`]
      await proxy(bom, [], cached, parentPom(bom, managing([`org.e:api:${version}`])))
      await proxy(boot, [], cached, parentPom(boot, importing(bom)))
      for (const name of [bom, boot]) upstream.answer(`${stemOf(name)}.jar`, { status: 404 })
    }
    const needs = ['org.e:core:1']
    const parent = 'org.e:boot:1'
    await releaseWith('com.acme.e:child:1', [old.Caller], { needs, parent })
    await releaseWith('com.acme.e:pinned:1', [old.Caller], { needs: ['org.e:api:1'], parent })
    await releaseWith('com.acme.e:importer:1', [old.Shop], {
      needs,
      more: importing('org.e:bom:1'),
    })
    await release('com.acme.e:apart:1', [old.Caller], needs)
    const children = { child: 'would-break', pinned: 'links' }
    expect((await upgrade('org.e:boot:2')).answers).toEqual(children)
    expect((await gate(['org.e:bom:1', '2'])).answers).toEqual({ ...children, importer: 'links' })
    await releaseWith('com.acme.e:orphan:1', [], { parent: 'org.e:lost:1' })
    expect((await upgrade('org.e:bom:2')).answers.orphan).toBe('not-checked')
  })

  test('doubts only the classes that may treat an object as its lost supertype', async () => {
    await offer('org.f:api:1', [old.Api])
    await offer('org.f:core:1', [old.Orphan, old.Heir], ['org.f:api:1'])
    await offer('org.f:api:2', [now.Api])
    await offer('org.f:core:2', [now.Orphan, now.Heir], ['org.f:api:2'])
    await release('com.acme.f:creator:1', [old.Creator], ['org.f:core:1'])
    await release('com.acme.f:assigner:1', [old.Assigner], ['org.f:core:1'])
    const { answers, api } = await upgrade('org.f:core:2')
    expect(answers).toEqual({ creator: 'links', assigner: 'not-checked' })
    expect(JSON.stringify([api.breaking, api.uncertain])).not.toContain('Heir')
  })
})

describe('the gate', () => {
  test('fails if a starter brings or drops what the company calls', async () => {
    await offerLog('org.g')
    await release('com.acme.g:starter:1', [], ['org.g:api:1'])
    await release('com.acme.g:shop:1', [old.Caller], ['com.acme.g:starter:1'])
    const next = 'com.acme.g:starter:2'
    for (const needs of [['org.g:api:2'], []]) {
      const jar = await local(next, [], pomNeeding(next, needs))
      expect(await breakingGate(jar)).toMatchObject({ exitCode: 1, statuses: { shop: 'affected' } })
    }
    const { token } = await node.json(
      'token',
      'create',
      'g',
      '--role',
      'read',
      '--group',
      'com.acme.g',
    )
    const hidden = await gate([await local(next, []), '--ignore', 'com.acme.g:shop'], token)
    expect(hidden.failure).toContain('aether grant')
    const withoutPom = node.write('starter-2.jar', await jarOf([], [now.Starter]))
    expect((await upgrade('com.acme.g:starter', withoutPom)).answers).toEqual({ shop: 'links' })
    await release(next, [now.Starter], ['org.g:api:1'])
    expect((await gate(['com.acme.g:starter'])).byName.shop).toMatchObject({
      status: 'affected',
      references: [{ library: next }],
    })
  })

  test("passes the shaded dependencies in a local jar's POM", async () => {
    const [first, next] = ['com.acme.m:lib:1', 'com.acme.m:lib:2']
    const jar = await build(first, [old.Shop], pomNeeding(first, ['org.m:shaded:1']))
    await deploy(first, { '.jar': jar, '.pom': pomOf(first) })
    await release('com.acme.m:shop:1', [], [first])
    const built = await local(next, [old.Shop], pomNeeding(next, ['org.m:shaded:2']))
    expect(await gate([built])).toMatchObject({ exitCode: 0, answers: { shop: 'links' } })
  })

  test('fails on an unknown class path only if the dependencies have changed', async () => {
    const nested = await offerLog('org.h')
    await offer('org.h:core:1.1', [old.Core], ['org.h:api:1'])
    await release('com.acme.h:bare:1', [old.Shop, ...nested])
    expect((await upgrade('org.h:core:1.1')).exitCode).toBe(0)
    expect(await breakingGate('org.h:core:1', '2')).toMatchObject({
      exitCode: 1,
      statuses: { bare: 'not-checked' },
    })
    expect((await upgrade('org.h:core:2', 'org.h:api:2')).exitCode).toBe(0)

    const tested = pomNeeding('com.acme.h:lib:1', ['org.h:junit:1'], '<scope>test</scope>')
    await release('com.acme.h:lib:1', [old.Shop], [], tested)
    await release('com.acme.h:shop:1', [], ['com.acme.h:lib:1'])
    const pom = pomOf('com.acme.h:lib:2', {
      parent: 'com.acme.h:unreleased:2',
      needs: ['org.h:junit:'],
    })
    const jar = await local('com.acme.h:lib:2', [old.Shop], pom)
    expect(await gate([jar])).toMatchObject({ exitCode: 0, answers: { shop: 'not-checked' } })
    expect((await upgrade(jar)).exitCode).toBe(1)
  })
})

describe('a proxy', () => {
  test('fetches no name that could be internal', async () => {
    const secrets = ['org.i-unheard:secret:2', 'com.acme.i:secret:2']
    await offer('org.i-unheard.sdk:open:1', [])
    for (const name of secrets) await offer(name, [old.Tar])
    await offer('org.i:lib:1', [old.Tar])
    await offer('org.i:lib:2', [], [secrets[1]])
    await release('com.acme.i:starter:1', [old.Creator], ['org.i:lib:1'])
    await release('com.acme.i:shop:1', [], ['com.acme.i:starter:1'])
    const next = 'com.acme.i:starter:2'
    for (const target of [await local(next, [], pomNeeding(next, secrets)), 'org.i:lib:2']) {
      expect((await upgrade(target)).answers.shop).toBe('not-checked')
    }
    await offer('com.firm:open:1', [])
    await release('com.firm.lib:kit:1', [])
    await release('com.firm.lib:kit:2', [], ['com.firm:secret:2'])
    await release('de.brand:web:1', [], ['com.firm.lib:kit:1'])
    expect((await gate(['com.firm.lib:kit'])).answers).toEqual({ web: 'not-checked' })
    expect([...secrets, 'com.firm:secret:2'].filter(requested)).toEqual([])
  })

  test("fetches with the caller's permissions, and no blocked version", async () => {
    await offerLog('org.j')
    await release('com.acme.j:starter:1', [], ['org.j:api:1'])
    await release('com.acme.j:shop:1', [], ['com.acme.j:starter:1'])
    const jar = await local(
      'com.acme.j:starter:2',
      [],
      pomNeeding('com.acme.j:starter:2', ['org.j:api:2']),
    )
    const { token } = await node.json(
      'token',
      'create',
      'j',
      '--role',
      'read',
      '--group',
      'com.acme.j',
    )
    expect((await gate([jar], token)).answers).toEqual({ shop: 'not-checked' })
    expect(upstream.requests.map(({ path }) => path)).not.toContain(`${stemOf('org.j:api:2')}.jar`)
    expect((await gate([jar])).answers).toEqual({ shop: 'links' })
    await node.json('block', 'org.j:api:2', '--reason', 'faulty')
    expect((await gate([jar])).answers).toEqual({ shop: 'not-checked' })
  })
})

test('findings name one version that exists for a whole family, and its check', async () => {
  await offerLog('org.k')
  for (const [name, versions] of Object.entries({
    api: [1, 1.1, 1.3, 2],
    core: [1, 1.2, 1.3, 2],
  })) {
    const list = versions.map((it) => `<version>${it}</version>`).join('')
    const body = `<metadata><groupId>org.k</groupId><artifactId>${name}</artifactId><versioning><versions>${list}</versions></versioning></metadata>`
    upstream.answer(`org/k/${name}/maven-metadata.xml`, { body })
  }
  await release('com.acme.k:shop:1', [old.Shop], ['org.k:core:1'])
  await node.load(
    record('X-api', 'HIGH', [affected('org.k:api', 'introduced 0', 'fixed 1.1')]),
    record('X-core', 'HIGH', [affected('org.k:core', 'introduced 0', 'fixed 1.2')]),
    record('X-later', 'HIGH', [affected('org.k:core', 'introduced 1.3', 'fixed 2')]),
  )
  await indexed(node)
  for (const args of [['list'], ['check', 'com.acme.k:shop:1']]) {
    const { stdout } = await node.run('advisories', ...args)
    expect(stdout).toContain('Upgrade together in org.k: api, core: 1 → 2')
    const checked = await node.run(.../aether (diff .*)/.exec(stdout)[1].split(' '))
    expect(checked.stdout).toMatch(/^With these 2 upgrades, the only application links\./)
  }
})
