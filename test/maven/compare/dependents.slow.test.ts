import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { jarOf } from '../../support/fixture/jar.ts'
import { blueprintOf, indexed } from '../advisories/osv/fixture.ts'
import { affected, record } from '../advisories/osv/osv.ts'
import { pomOf, stemOf, zipOf } from '../search/on-nodes/fixture.ts'
import {
  below,
  breakingGate,
  compileAll,
  deploy,
  gate,
  local,
  markOf,
  node,
  pomNeeding,
  proxy,
  release,
  start,
  stop,
  upstream,
} from './dependents-fixture.ts'

const CALL = '{ { new com.acme.lib.Lib().gone(); } }'

const SOURCES = {
  'com.acme.lib.Lib': '{ public void gone() {} public void kept() {} }',
  'com.acme.lib.spi.Extra': '{}',
  'com.acme.starter.Base': 'extends com.acme.lib.Lib {}',
  'com.acme.starter.Client': CALL,
  'com.acme.app.Caller': CALL,
  'com.acme.app.Heir': 'extends com.acme.starter.Base { { gone(); } }',
  'com.acme.app.Harmless': '{ { new com.acme.lib.Lib().kept(); } }',
  'com.acme.app.Extender': 'extends com.acme.lib.spi.Extra {}',
  'org.boot.Loader': CALL,
}

const NEW_SOURCES = {
  'com.acme.lib.Lib': '{ public void kept() {} }',
  'com.acme.starter.Base': 'extends com.acme.lib.Lib { public void gone() {} }',
  'com.acme.relocated.Lib': '{}',
}

/** Class files as `[path, bytes]`, by their simple names. */
let old: Record<string, [string, Buffer]>
let now: typeof old

beforeAll(async () => {
  await start()
  old = await compileAll('old', SOURCES)
  now = await compileAll('new', NEW_SOURCES)
}, 120_000)

afterAll(stop)

describe('dependents', () => {
  test('are found however the library gets onto their class path', async () => {
    const lib = 'com.acme.a:lib:1'
    const jar = await release(lib, [old.Lib])
    await release('com.acme.a:starter:1', [old.Base], [lib])
    await release('com.acme.a:heir:1', [old.Heir], ['com.acme.a:starter:1'])
    await release('com.acme.a:client:1', [old.Client], [lib])
    await release('com.acme.a:client:2', [], [lib])
    await release('com.acme.a:behind:1', [old.Harmless], ['com.acme.a:client:1'])
    await release('com.acme.a:fat:1', [
      below('BOOT-INF/classes', old.Caller),
      ['BOOT-INF/lib/lib-1.jar', jar],
    ])
    const module = await jarOf([], [old.Client])
    await deploy('com.acme.a:war:1', {
      '.war': await zipOf({ 'WEB-INF/lib/lib-1.jar': jar, 'WEB-INF/lib/module.jar': module }),
      '.pom': pomOf('com.acme.a:war:1'),
    })
    await release('com.acme.a:shaded:1', [old.Caller, old.Lib, ...markOf(lib)])
    await release('com.acme.a:relocated:1', [now['relocated/Lib'], ...markOf(lib)])
    await release('com.acme.a:versioned:1', [below('META-INF/versions/11', old.Caller)], [lib])
    const provided = pomNeeding('com.acme.a:plugin:1', [lib], '<scope>provided</scope>')
    await release('com.acme.a:plugin:1', [old.Caller], [], provided)

    const { statuses, byName } = await gate([await local('com.acme.a:lib:2', [now.Lib])])
    expect(Object.groupBy(Object.keys(statuses), (name) => statuses[name])).toEqual({
      affected: ['behind', 'fat', 'heir', 'plugin', 'shaded', 'versioned', 'war'],
      'not-checked': ['relocated'],
      unaffected: ['client', 'starter'],
    })
    expect(byName.heir).toMatchObject({
      via: ['com.acme.a:starter:1'],
      references: [{ caller: 'com.acme.app.Heir', className: 'com.acme.lib.Lib' }],
    })
    expect(byName.behind.references).toMatchObject([{ library: 'com.acme.a:client:1' }])
    expect((await gate([node.write('lib-1.jar', jar)])).exitCode).toBe(0)
  })

  test('that share a jar get different results if its supertypes differ', async () => {
    await release('com.acme.b:lib:1', [old.Lib])
    await release('com.acme.b:shared:1', [old.Heir])
    for (const [version, { Base }] of [old, now].entries()) {
      const base = `com.acme.b:base:${version}`
      await release(base, [Base], ['com.acme.b:lib:1'])
      await release(`com.acme.b:app${version}:1`, [], [base, 'com.acme.b:shared:1'])
    }
    const { statuses } = await gate([await local('com.acme.b:lib:2', [now.Lib])])
    expect(statuses).toMatchObject({ app0: 'affected', app1: 'unaffected' })
  })

  test('include an old version that is still running', async () => {
    await release('com.acme.c:lib:1', [old.Lib])
    const jar = await jarOf(['Main-Class: com.acme.app.Caller'], [old.Caller])
    await deploy('com.acme.c:shop:1', {
      '.jar': jar,
      '.pom': pomNeeding('com.acme.c:shop:1', ['com.acme.c:lib:1']),
    })
    await node.json(
      'blueprint',
      'apply',
      node.write('shop.toml', blueprintOf('shop', 'com.acme.c:shop:1', 0)),
    )
    onTestFinished(() => node.run('blueprint', 'delete', 'shop'))
    const next = await local('com.acme.c:lib:2', [now.Lib])
    const running = { dependent: 'com.acme.c:shop:1', running: [expect.stringMatching(/^shop\./)] }
    expect((await gate([next])).dependents.releases).toMatchObject([running])
    await release('com.acme.c:shop:2', [old.Harmless], ['com.acme.c:lib:1'])
    expect((await gate([next])).dependents.releases).toMatchObject([
      { ...running, status: 'affected' },
      { dependent: 'com.acme.c:shop:2', status: 'unaffected' },
    ])
    const { token } = await node.json('token', 'create', 'reader', '--role', 'read')
    const hidden = await gate([next], token)
    expect(hidden.exitCode).toBe(0)
    expect(JSON.stringify(hidden)).not.toContain('shop:1')
  })

  test('have their third-party libraries listed apart, without a request upstream', async () => {
    const needs = ['com.acme.d:lib:1', 'org.boot:boot:1', 'org.absent:absent:1']
    const lib = await release(needs[0], [old.Lib])
    const boot = await proxy(needs[1], [old.Loader])
    await proxy(needs[2], [], ['.pom'])
    await release('com.acme.d:thin:1', [old.Harmless], needs)
    await release('com.acme.d:fat:1', [
      ['BOOT-INF/lib/lib-1.jar', lib],
      ['BOOT-INF/lib/boot-1.jar', boot],
    ])
    await release('com.acme.d:shaded:1', [
      old.Lib,
      old.Loader,
      ...needs.slice(0, 2).flatMap(markOf),
    ])
    const next = await local('com.acme.d:lib:2', [now.Lib])
    const dependents = ['com.acme.d:fat:1', 'com.acme.d:shaded:1', 'com.acme.d:thin:1']
    expect(await gate([next])).toMatchObject({
      exitCode: 0,
      dependents: {
        thirdParty: [{ library: needs[1], dependents, totalReferences: 1 }],
        uncheckedLibraries: [{ library: needs[2], dependents: ['com.acme.d:thin:1'] }],
      },
    })
    expect(upstream.requests.map(({ path }) => path)).not.toContain(`${stemOf(needs[2])}.jar`)
    expect((await gate([next, '--ignore', 'org.boot:boot'])).dependents.thirdParty).toEqual([])
    await release('com.acme.d:partial:1', [], [needs[0], 'com.acme.d:lost:1'])
    expect(await gate([next])).toMatchObject({ exitCode: 1, statuses: { partial: 'not-checked' } })
  })

  test("are compared from their own versions by a finding's command", async () => {
    await proxy('org.far:yaml:1', [old.Lib])
    await proxy('org.far:yaml:2', [now.Lib, old.Extra])
    await proxy('org.far:yaml:3', [now.Lib], [])
    await release('com.acme.e:first:1', [old.Caller], ['org.far:yaml:1'])
    await release('com.acme.e:second:1', [old.Extender], ['org.far:yaml:2'])
    await release('com.acme.e:harmless:1', [old.Harmless], ['org.far:yaml:2'])
    await release('com.acme.e:done:1', [old.Harmless], ['org.far:yaml:3'])
    await node.load(record('X-yaml', 'HIGH', [affected('org.far:yaml', 'introduced 0', 'fixed 3')]))
    await indexed(node)
    for (const command of [
      'advisories list',
      'advisories check com.acme.e:first:1',
      'affected X-yaml',
    ]) {
      const [, printed] = /aether (diff .*)/.exec((await node.run(...command.split(' '))).stdout)
      const { stdout } = await node.run(...printed.split(' '))
      expect(stdout).toMatch(
        /^With the upgrade to 3, 2 of 3 applications would break, and 1 links\./,
      )
    }
  })
})

describe('--fail-on', () => {
  test('names the grant that a team lacks, and passes once it has that', async () => {
    const unchanged = node.write('f.jar', await release('com.acme.f:lib:1', [old.Lib]))
    await proxy('org.boot:parent:1', [], ['.pom'])
    const pom = pomOf('com.acme.f:own:1', {
      parent: 'org.boot:parent:1',
      needs: ['com.acme.f:lib:1'],
    })
    await release('com.acme.f:own:1', [old.Harmless], [], pom)
    const { token } = await node.json(
      'token',
      'create',
      'team',
      '--role',
      'deploy',
      '--group',
      'com.acme.f',
    )
    const next = await local('com.acme.f:lib:2', [now.Lib])
    const limited = await gate([next], token)
    expect(limited).toMatchObject({ exitCode: 1, statuses: { own: 'unaffected' } })
    expect(limited.failure).toContain('aether grant token:team read')
    await release('com.acme.secret:app:1', [old.Harmless], ['com.acme.f:lib:1'])
    expect((await gate([next], token)).dependents).toEqual(limited.dependents)
    expect((await gate([unchanged], token)).exitCode).toBe(0)
    const foreign = await local('com.acme.secret:app:2', [])
    expect((await gate([foreign, '--allow-first'], token)).exitCode).toBe(1)
    await node.json(...limited.dependents.neededGrant.split(' ').slice(1))
    expect((await gate([next], token)).exitCode).toBe(0)
  })

  test('rejects a higher Java level, unless the dependents have it too', async () => {
    const forJava8 = ([path, bytes]) => [path, Buffer.from(bytes).fill(52, 7, 8)]
    await release('com.acme.g:lib:1', [forJava8(old.Lib)])
    await release('com.acme.g:modern:1', [old.Harmless], ['com.acme.g:lib:1'])
    const next = await local('com.acme.g:lib:2', [old.Lib])
    expect((await breakingGate(next)).exitCode).toBe(1)
    expect((await gate([next])).exitCode).toBe(0)
    await release('com.acme.g:legacy:1', [forJava8(old.Harmless)], ['com.acme.g:lib:1'])
    expect(await gate([next])).toMatchObject({ exitCode: 1, statuses: { legacy: 'not-checked' } })
  })

  test('compares a jar with the release before it, and needs a flag for the first', async () => {
    const first = await local('com.acme.h:lib:1.0', [old.Lib])
    expect(await node.run('diff', first)).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('--allow-first'),
    })
    await release('com.acme.h:lib:0.1-SNAPSHOT', [old.Lib, old.Extra])
    expect(await breakingGate(first, '--allow-first')).toMatchObject({ exitCode: 0, isFirst: true })
    await release('com.acme.h:lib:1.0', [old.Lib])
    await release('com.acme.h:lib:2.0', [old.Lib, old.Extra])
    for (const [version, from, exitCode] of [
      ['1.0', '1.0', 0],
      ['1.0.1-SNAPSHOT', '1.0', 0],
      ['2.1', '2.0', 1],
      ['0.9', '2.0', 1],
    ]) {
      const jar = await local(`com.acme.h:lib:${version}`, [old.Lib])
      expect(await breakingGate(jar, '--allow-first')).toMatchObject({ from, exitCode })
    }
    const withoutPom = node.write('lib-1.0.1.jar', await jarOf([], [old.Lib]))
    expect((await breakingGate('com.acme.h:lib', withoutPom)).from).toBe('1.0')
    const elsewhere = await breakingGate(first, '--allow-first', '--repository', 'snapshots')
    expect(elsewhere.isFirst).toBeUndefined()
  })

  test('accepts a class that moved to a dependency, if every user gets that', async () => {
    await release('com.acme.i:lib:1', [old.Lib, old.Extra])
    await release('com.acme.i:spi:2', [old.Extra])
    await release('com.acme.i:api:2', [], ['com.acme.i:spi:2'])
    await release('com.acme.i:app:1', [old.Extender], ['com.acme.i:lib:1'])
    const excluded =
      '<exclusions><exclusion><groupId>*</groupId><artifactId>spi</artifactId></exclusion></exclusions>'
    for (const more of ['', '<optional>true</optional>', '<scope>provided</scope>', excluded]) {
      const pom = pomNeeding('com.acme.i:lib:2', ['com.acme.i:api:2'], more)
      const { api, exitCode } = await gate([await local('com.acme.i:lib:2', [old.Lib], pom)])
      expect([api.totalBreaking, exitCode], more).toEqual(more ? [1, 1] : [0, 0])
    }
  })

  test('judges several jars as one release', async () => {
    await release('com.acme.j:lib:1', [old.Lib, old.Extra])
    await release('com.acme.j:client:1', [old.Client], ['com.acme.j:lib:1'])
    await release('com.acme.j:starter:1', [], ['com.acme.j:client:1'])
    await release('com.acme.j:app:1', [old.Extender], ['com.acme.j:starter:1'])
    const jars = [
      await local(
        'com.acme.j:lib:2',
        [now.Lib],
        pomNeeding('com.acme.j:lib:2', ['com.acme.j:spi:2']),
      ),
      await local('com.acme.j:spi:2', [old.Extra]),
      await local(
        'com.acme.j:starter:2',
        [],
        pomNeeding('com.acme.j:starter:2', ['com.acme.j:client:1']),
      ),
      'com.acme.j:client',
      node.write('client-2.jar', await jarOf([], [old.Harmless])),
      'client-2-javadoc.jar',
    ]
    expect((await gate([jars[0]])).statuses).toMatchObject({ client: 'affected', app: 'affected' })
    expect(await gate([jars[2], '--from-used'])).toMatchObject({
      exitCode: 0,
      statuses: { app: 'unaffected' },
    })
    expect(await gate([...jars, '--allow-first'])).toMatchObject({
      exitCode: 0,
      first: ['com.acme.j:spi'],
    })
    await release('com.acme.j:app:2', [old.Caller], ['com.acme.j:starter:1'])
    expect((await gate([...jars, '--allow-first'])).exitCode).toBe(1)
  })

  test('leaves out what --ignore names, and counts it', async () => {
    await release('com.acme.k:lib:1', [old.Lib, old.Extra])
    await release('com.acme.k:app:1', [old.Caller], ['com.acme.k:lib:1'])
    const next = await local('com.acme.k:lib:2', [now.Lib])
    for (const [name, exitCode, ignored] of [
      ['com.acme.lib.Lib', 0, { changes: 1, references: 1, dependents: 0 }],
      ['com.acme.app.Caller', 0, { changes: 0, references: 1 }],
      ['com.acme.lib.*', 0, { changes: 2, references: 1 }],
      ['com.acme.lib.spi', 1, { changes: 1, references: 0 }],
      ['com.acme.k:app', 0, { changes: 0, dependents: 1, unused: [] }],
      ['com.acme.li,com.acme.k:ap', 1, { unused: ['com.acme.li', 'com.acme.k:ap'] }],
    ]) {
      expect(await gate([next, '--ignore', name]), name).toMatchObject({ exitCode, ignored })
    }
    await release('com.acme.k:batch:1', [], ['com.acme.k:app:1'])
    expect((await gate([next, '--ignore', 'com.acme.k:app'])).statuses).toEqual({
      batch: 'affected',
    })
  })
})

test('two BOMs are compared by their managed versions', async () => {
  for (const version of ['1', '2']) {
    const name = `com.acme.l:bom:${version}`
    const pom = pomNeeding(name, [`g:changed:${version}`, 'g:same:1']).replace(
      /<dependencies>.*<\/dependencies>/,
      '<packaging>pom</packaging><dependencyManagement>$&</dependencyManagement>',
    )
    await deploy(name, { '.pom': pom })
  }
  expect((await node.json('diff', 'com.acme.l:bom')).managed).toMatchObject([
    { name: 'g:changed', before: { version: '1' }, after: { version: '2' } },
  ])
  expect((await node.run('diff', 'com.acme.l:bom')).stdout).toContain('g:changed  1 → 2')
})
