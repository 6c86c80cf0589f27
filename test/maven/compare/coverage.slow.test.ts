import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { verdictOf } from '../../../src/api-types/compare-text.ts'
import { affected, record } from '../advisories/osv/osv.ts'
import { pomOf, stemOf } from '../search/on-nodes/fixture.ts'
import {
  below,
  build,
  compileAll,
  deploy,
  gate,
  managing,
  node,
  offer,
  parentPom,
  release,
  start,
  stop,
  upgrade,
} from './dependents-fixture.ts'

const SOURCES = {
  'org.log.api.Api': '{ public void gone() {} }',
  'org.log.core.Core': '{}',
  'com.acme.Caller': '{ { new org.log.api.Api().gone(); } }',
  'com.acme.Harmless': '{}',
}

const NEW_SOURCES = {
  'org.log.api.Api': '{ public void added() {} }',
  'org.log.core.Core': '{ { new org.log.api.Api().added(); } }',
}

let old: Record<string, [string, Buffer]>
let now: typeof old

beforeAll(async () => {
  await start()
  old = await compileAll('old', SOURCES)
  now = await compileAll('new', NEW_SOURCES)
}, 120_000)

afterAll(stop)

/** Offers `api`, whose version 2 breaks `Caller`. Returns version 1 as in a fat jar. */
async function offerApi(group) {
  await offer(`${group}:api:2`, [now.Api])
  return ['BOOT-INF/lib/api-1.jar', await offer(`${group}:api:1`, [old.Api])]
}

describe('a service that has only SNAPSHOTs', () => {
  async function deployBuild(name, number, files, ending = '.jar') {
    const stem = stemOf(name).replace(/SNAPSHOT$/, `20260101.12000${number}-${number}`)
    const pom = pomOf(name, { needs: ['org.a:api:1'] })
    await node.send('PUT', `/repository/snapshots/${stem}${ending}`, await build(name, files, pom))
    await node.send('PUT', `/repository/snapshots/${stem}.pom`, pom)
  }

  test('is checked in its newest build, until it has a release', async () => {
    const nested = await offerApi('org.a')
    await deployBuild('com.acme.a:broken:1-SNAPSHOT', 1, [old.Harmless])
    await deployBuild('com.acme.a:broken:1-SNAPSHOT', 2, [old.Caller])
    await deployBuild('com.acme.a:repaired:1-SNAPSHOT', 1, [old.Caller])
    await deployBuild('com.acme.a:repaired:1-SNAPSHOT', 2, [old.Harmless])
    const fat = [below('BOOT-INF/classes', old.Caller), nested]
    await deployBuild('com.acme.a:fat:1-SNAPSHOT', 1, fat, '-exec.jar')
    expect(await upgrade('org.a:api:2')).toMatchObject({
      exitCode: 1,
      answers: { broken: 'would-break', repaired: 'links', fat: 'would-break' },
    })
    await release('com.acme.a:broken:0.9', [old.Harmless], ['org.a:api:1'])
    expect((await upgrade('org.a:api:2')).answers.broken).toBe('links')
  })
})

describe('a fat jar whose POM lists nothing', () => {
  test('is not checked for a BOM that changes one of its libraries', async () => {
    const nested = await offerApi('org.b')
    for (const [version, api] of Object.entries({ 1: 1, 1.1: 1, 2: 2 })) {
      const bom = `com.acme.b:bom:${version}`
      await deploy(bom, { '.pom': parentPom(bom, managing([`org.b:api:${api}`])) })
    }
    await release('com.acme.b:bare:1', [old.Harmless, nested])
    await release('com.acme.b:other:1', [await offerApi('org.b-other')])
    await release('com.acme.b:declaring:1', [nested], ['org.b:api:1'])
    const current = await build('org.b:api:2', [now.Api])
    await release('com.acme.b:ahead:1', [['BOOT-INF/lib/api-2.jar', current]])

    for (const found of [
      await upgrade('com.acme.b:bom:2'),
      await gate(['com.acme.b:bom:1', '2']),
    ]) {
      expect([found.exitCode, found.answers]).toEqual([1, { bare: 'not-checked' }])
      expect(found.byName.bare.problem).toMatch(/^It contains api 1, .* Publish its dependencies/)
    }
    expect(await gate(['com.acme.b:bom:1', '1.1'])).toMatchObject({ exitCode: 0, answers: {} })
    const together = await upgrade('com.acme.b:bom:2', 'org.b:api:2')
    expect([together.exitCode, together.answers.bare]).toEqual([0, 'links'])
  })

  test('names the libraries with which an upgrade can be checked', async () => {
    const api = await offerApi('org.c')
    const core = await offer('org.c:core:1', [old.Core], ['org.c:api:1'])
    await offer('org.c:core:2', [now.Core], ['org.c:api:2'])
    await offer('org.c:extra:1', [old.Harmless])
    await offer('org.c:core:3', [now.Core], ['org.c:api:2', 'org.c:extra:1'])
    await release('com.acme.c:bare:1', [api, ['BOOT-INF/lib/core-1.jar', core]])
    const { problem } = (await upgrade('org.c:core:2')).byName.bare
    const [, others] = /Publish its dependencies.* together with (.*)\.$/.exec(problem)
    expect((await upgrade('org.c:core:2', ...others.split(' '))).answers.bare).toBe('links')
    expect((await upgrade('org.c:core:3')).byName.bare.problem).not.toContain('together')
  })
})

describe('--only', () => {
  const tokenFor = async (group) =>
    (
      await node.json(
        'token',
        'create',
        group.replaceAll('.', '-'),
        '--role',
        'read',
        '--group',
        group,
      )
    ).token

  test("leaves out other applications' breaks and gaps", async () => {
    await offerApi('org.d')
    await release('com.acme.d:shop:1', [old.Harmless], ['org.d:api:1'])
    await release('com.acme.d:till:1', [old.Caller], ['org.d:api:1'])
    await release('com.acme.d:gap:1', [], ['org.d:api:1', 'com.acme.d:lost:1'])
    await release('com.acme.d:apart:1', [])
    const only = (names) => upgrade('org.d:api:2', '--only', names)
    const passed = await only('com.acme.d:shop:1,com.acme.d:apart')
    expect([passed.exitCode, passed.answers]).toEqual([0, { shop: 'links' }])
    expect(verdictOf(passed).details).toContain(
      'No use of an older version was found in com.acme.d:apart.',
    )
    expect((await only('com.acme.d:shop,com.acme.d:till')).exitCode).toBe(1)
    expect((await only('com.acme.d:gap')).exitCode).toBe(1)
    const text = await node.run('diff', 'org.d:api:2', '--from-used', '--only', 'com.acme.d:shop')
    expect(text.stdout).toMatch(
      /^With the upgrade to 2, the only application links\.\nThe check was limited to com.acme.d:shop\./,
    )
  })

  test('needs no grant for other teams, but doubts an application with hidden dependencies', async () => {
    await release('com.acme.e:lib:1', [old.Api])
    await release('com.acme.e:lib:2', [now.Api])
    await release('com.acme.e:shop:1', [old.Harmless], ['com.acme.e:lib:1'])
    await release('com.acme.hidden:starter:1', [], ['com.acme.e:lib:1'])
    await release('com.acme.e:behind:1', [old.Caller], ['com.acme.hidden:starter:1'])
    const token = await tokenFor('com.acme.e')
    const check = (...flags) =>
      gate(['com.acme.e:lib:2', '--from-used', ...flags], token, 'may-break')
    expect((await check()).failure).toContain('aether grant')
    expect((await check('--only', 'com.acme.e:shop')).exitCode).toBe(0)
    expect(await check('--only', 'com.acme.e:behind')).toMatchObject({
      exitCode: 1,
      answers: { behind: 'not-checked' },
    })
  })

  test('is an error for a name that selects no readable application', async () => {
    for (const name of ['f:lib:1', 'f:lib:2', 'f:shop:1', 'f:shop:2', 'secret:app:1']) {
      await release(`com.acme.${name}`, [old.Harmless])
    }
    const token = await tokenFor('com.acme.f')
    for (const [names, exitCode, message] of [
      ['com.acme.f:shop,com.acme.f:shpo', 1, 'you may read is named "com.acme.f:shpo"'],
      ['com.acme.secret:app', 1, 'you may read is named "com.acme.secret:app"'],
      ['com.acme.f:shop:1', 1, 'neither the latest version nor running'],
      ['shop', 2, 'group:artifact'],
      ['', 2, 'group:artifact'],
    ]) {
      expect(await node.runAs(token, 'diff', 'com.acme.f:lib', '--only', names)).toMatchObject({
        exitCode,
        stderr: expect.stringContaining(message),
      })
    }
  })
})

test('advice prefers a fixed version that links, and otherwise names the advisory', async () => {
  const groups = { 'org.fixed': [now.Api], 'org.breaking': [old.Api], 'org.unpublished': undefined }
  for (const [group, fix] of Object.entries(groups)) {
    await offerApi(group)
    if (fix) await offer(`${group}:api:2.1`, fix)
    await offer(`${group}:core:1`, [old.Core], [`${group}:api:1`])
    await offer(`${group}:core:2`, [now.Core], [`${group}:api:2`])
    await release(`com.acme.${group}:shop:1`, [], [`${group}:core:1`, `${group}:api:1`])
  }
  const ranges = Object.keys(groups).map((it) => affected(`${it}:api`, 'introduced 2', 'fixed 2.1'))
  await node.load(record('X-api', 'HIGH', ranges))
  const adviceFor = async (group) => (await upgrade(`${group}:core:2`)).byName.shop.advice
  expect(await adviceFor('org.fixed')).toEqual({
    changes: [{ library: 'org.fixed:api', from: '1', to: '2.1' }],
    answer: 'links',
    remaining: [],
  })
  const vulnerable = { changes: [{ to: '2', advisory: { id: 'X-api' } }], answer: 'links' }
  expect(await adviceFor('org.breaking')).toMatchObject(vulnerable)
  expect(await adviceFor('org.unpublished')).toMatchObject(vulnerable)
  expect((await node.run('diff', 'org.breaking:core:2', '--from-used')).stdout).toContain(
    'Also raise org.breaking:api to 2, which is vulnerable: X-api (high)',
  )
})
