import { describe, expect, test } from 'vitest'
import { createPrincipal } from '../../../src/slice/index.ts'
import { DENIED_GROUP, openGroup, PRIVATE_GROUP } from '../model-based/upstreams/group.ts'
import { LATENCY_MS } from '../model-based/upstreams/network.ts'
import { filePath } from '../model-based/upstreams/stand-ins.ts'
import { many, open } from './fixture.ts'
import { dependsOn, excluding, imports, manages, movedTo, parent } from './pom-parts.ts'

const MINUTE_MS = 60_000

/** Three independent libraries, each with a dependency. */
const PAIRS = { a: dependsOn('g:b'), b: '', c: dependsOn('g:d'), d: '', e: dependsOn('g:f'), f: '' }

describe('what is guessed', () => {
  test('parents, BOMs and two levels of dependencies, which move on with the build', async () => {
    const { build, guessed, requested, status } = await open({
      a: parent('g:parent') + dependsOn('g:b:'),
      parent: imports('g:bom'),
      bom: manages('g:b', 'g:unused'),
      b: dependsOn(['g:c', '<scope>runtime</scope>']),
      c: dependsOn('g:d'),
      d: dependsOn('g:e'),
    })
    await build('a')
    expect(guessed()).toEqual(['b', 'bom', 'c', 'parent'])
    requested()
    for (const name of ['parent', 'bom', 'b']) expect(await build(name)).toBe('central')
    expect(requested()).toEqual(['d'])
    expect((await status()).guesses).toEqual({ sent: 5, used: 3 })
  })

  test('only the releases that Maven would follow', async () => {
    const poms = {
      a: dependsOn(
        ['g:test', '<scope>test</scope>'],
        ['g:provided', '<scope>provided</scope>'],
        ['g:optional', '<optional>true</optional>'],
        ['g:b', excluding('g:excluded')],
        ['g:war', '<type>war</type>'],
        'g:range:[1,2)',
        'g:snapshot:1-SNAPSHOT',
        `g:property:\${unknown}`,
        'g:path:../../other',
        'g:old',
      ),
      b: dependsOn('g:excluded'),
      war: dependsOn('g:bundled'),
      old: movedTo('g:new'),
    }
    const { build, guessed } = await open(poms, { settings: { versions: 'any' } })
    await build('a')
    await build('b')
    expect(guessed()).toEqual(['b', 'new', 'old', 'war'])
  })

  test('the versions that the first POM manages, below its own dependencies', async () => {
    const { build, guessed } = await open({
      a: manages('g:b:2', 'g:c', 'g:d') + dependsOn('g:b'),
      b: manages('g:d:3') + dependsOn('g:c:2'),
      c: dependsOn('g:d:2'),
    })
    await build('a')
    await build('b')
    expect(guessed()).toEqual(['b', 'c', 'd'])
  })

  test('the dependencies of a POM whose own guess was declined', async () => {
    const { build, guessed, failGuesses } = await open({ ...PAIRS, b: dependsOn('g:d') })
    failGuesses({ status: 412 })
    await build('a')
    await build('b')
    expect(guessed()).toEqual(['b', 'd'])
  })

  test('checksum files, if the upstream sends no checksum headers', async () => {
    const { build, requested } = await open(PAIRS, { members: ['mixed'] })
    await build('a')
    expect(requested()).toEqual(['a', 'a.sha1', 'b', 'b.sha1'])
    expect(await build('b')).toBe('mixed')
    expect(requested()).toEqual([])
  })

  test('nothing that is stored in any member, or known to be missing', async () => {
    const poms = { a: dependsOn('g:stored', 'g:elsewhere', 'g:missing', 'g:b'), stored: '' }
    const { build, guessed, standIns, clock } = await open(poms, { members: ['vendor', 'central'] })
    standIns.publish('vendor', 'g:elsewhere', '1')
    for (const name of ['stored', 'elsewhere']) await build(name)
    await clock.advance(2 * MINUTE_MS)
    for (const name of ['missing', 'a']) await build(name)
    expect(guessed()).toEqual(['b'])
  })

  test('no forbidden name, and none from a POM of another repository', async () => {
    const forbidden = ['com.acme:claimed', `${PRIVATE_GROUP}:a`, `${DENIED_GROUP}:a`, 'g:blocked']
    const group = await open({ a: parent('com.acme:app') + dependsOn(...forbidden, 'g:b') })
    await group.platform.put(
      filePath('com.acme:app', '1'),
      `<project>${dependsOn('g:secret')}</project>`,
    )
    group.core().blocks.use([{ target: 'g:blocked', reason: 'malware' }])
    await group.build('a')
    expect(group.guessed()).toEqual(['b'])
  })

  test('nothing that the build may not read', async () => {
    const { build, guessed } = await open({ a: dependsOn('g:b', 'other:c') })
    const permissions = [{ action: 'read', groupId: 'g' }]
    await build('a', createPrincipal({ name: 'limited', isAnonymous: false, permissions }))
    expect(guessed()).toEqual(['b'])
  })

  test("nothing from, or at, another proxy's upstream to which this one redirects", async () => {
    const { build, network, standIns } = await open(
      { a: dependsOn('g:b') },
      { members: ['portal'] },
    )
    standIns.publish('central', 'g:b', '1', { body: dependsOn('g:c') })
    await build('a')
    expect(await build('b')).toBe('central')
    expect(network.guesses).toEqual([{ server: 'portal', path: filePath('g:b', '1') }])
  })

  test("nothing after the server's own read, or a download from the cache", async () => {
    const { build, guessed, run, has } = await open(PAIRS)
    await run(has('g:a', '1', '.pom'))
    await build('a')
    expect(guessed()).toEqual([])
  })

  test.each([
    [{ prefetch: 'off' }, []],
    [{ username: 'ci' }, []],
    [{ bearer: true }, []],
    [{ username: 'ci', prefetch: 'on' }, ['b']],
  ])('with the settings %o: %j', async (settings, expected) => {
    const { build, guessed } = await open(PAIRS, { settings })
    await build('a')
    expect(guessed()).toEqual(expected)
  })
})

describe('a guessed response', () => {
  test.each([
    ['404', { status: 404 }],
    ['403', { status: 403 }],
    ['503', { status: 503 }],
    ['a broken connection', 'reset'],
    ['a huge file', { body: ' '.repeat(3_000_000) }],
  ])('is forgotten and not retried after %s', async (_, reply) => {
    const { build, guessed, failGuesses, status, clock } = await open({ ...PAIRS, c: PAIRS.a })
    failGuesses(reply)
    await build('a')
    expect(await status()).toMatchObject({ state: 'ok', isFailing: false, errors: [] })
    await clock.advance(3 * MINUTE_MS)
    await build('c')
    expect(guessed()).toEqual(['b'])
    expect(await build('b')).toBe('central')
  })

  test('is verified', async () => {
    const { build, failGuesses } = await open(PAIRS)
    const headers = { 'x-checksum-sha1': '0'.repeat(40) }
    failGuesses({ body: '<project><name>damaged</name></project>', headers })
    await build('a')
    expect(await build('b')).toBe('central')
  })

  test('is subject to a claim that is made after it has arrived', async () => {
    const { build, platform } = await open(PAIRS)
    await build('a')
    await platform.put(filePath('g:b', '2'), '<project/>')
    expect(await build('b')).toBe('not-found')
  })

  test('expires', async () => {
    const { build, requested, clock } = await open(PAIRS)
    await build('a')
    await clock.advance(2 * MINUTE_MS)
    await build('b')
    expect(requested()).toEqual(['a', 'b', 'b'])
  })

  test('is dropped when newer responses, also of other proxies, need its memory', async () => {
    const members = ['vendor', 'central']
    const group = await openGroup(['r', ...members], {}, { heapBytes: 64 * 1_024 ** 2 })
    const body = `<reporting>${' '.repeat(2_000_000)}</reporting>`
    for (const server of members) {
      group.standIns.publish(server, `${server}:a`, '1', { body: dependsOn(`${server}:large`) })
      group.standIns.publish(server, `${server}:large`, '1', { body })
      await group.run(group.pom(`${server}:a`, '1', server))
      await group.run(group.clock.sleep(1_500))
    }
    expect(group.network.guesses).toHaveLength(2)
    group.network.requests.length = 0
    for (const server of members) await group.run(group.pom(`${server}:large`, '1', server))
    expect(group.network.requests.map(({ path }) => path)).toEqual([filePath('vendor:large', '1')])
  })

  test.each([
    ['b', 'central'],
    ['missing', 'not-found'],
  ])('is awaited while it is in flight: %s', async (name, response) => {
    const { build, pom, requested, clock, network } = await open({
      a: dependsOn(`g:${name}`),
      b: '',
    })
    void pom('g:a', '1')
    while (network.guesses.length === 0) await clock.advance(1)
    expect(await build(name)).toBe(response)
    expect(requested()).toEqual(['a', name])
  })
})

describe('guessing', () => {
  test('takes no connection from builds, and a hanging guess is overtaken', async () => {
    const libraries = many('lib', 100)
    const { build, pom, run, guessed, failGuesses, clock } = await open({
      a: dependsOn(...libraries),
    })
    failGuesses('hang')
    await build('a')
    const hanging = guessed().map((name) => `g:${name}`)
    const others = libraries.filter((library) => !hanging.includes(library))
    expect(hanging).toHaveLength(4)
    const durationOf = async (some) => {
      const startMs = clock.nowMs()
      const requests = Promise.all(some.map((library) => pom(library, '1')))
      return (await run(requests.then(() => clock.nowMs()))) - startMs
    }
    expect(await durationOf(others.slice(0, 32))).toBe(LATENCY_MS)
    expect(await durationOf(hanging)).toBe(500 + LATENCY_MS)
  })

  test.each([
    ['rate-limit', 60, { status: 429 }],
    ['rate-limit', 60, { status: 403, headers: { 'retry-after': '60' } }],
    ['failure', 1, { status: 503 }],
    ['failure', 1, { status: 401 }],
  ])('pauses after a %s for %i minutes: %o', async (pause, minutes, reply) => {
    const { build, guessed, failGuesses, status, clock } = await open(PAIRS)
    failGuesses(reply)
    await build('a')
    expect(await status()).toMatchObject({ state: 'ok', guesses: { pause } })
    await clock.advance(minutes * MINUTE_MS - 10_000)
    expect(await build('c')).toBe('central')
    await clock.advance(10_000)
    await build('e')
    expect(guessed()).toEqual(['b', 'f'])
  })

  test("pauses after a build's own 429, until the proxy is reset", async () => {
    const { build, guessed, network, core } = await open(PAIRS)
    const replies = [{ status: 429, headers: { 'retry-after': '1' } }]
    network.faults.set('central', () => replies.pop())
    expect(await build('a')).toBe('central')
    core().proxies.reset('central')
    await build('c')
    expect(guessed()).toEqual(['d'])
  })

  test('does not make a failing upstream look healthy', async () => {
    const { build, network, status } = await open(PAIRS)
    await build('a')
    network.faults.set('central', () => 'reset')
    await build('c')
    await build('b')
    expect(await status()).toMatchObject({ state: 'blocked', guesses: { pause: 'failure' } })
  })

  test('stops for a while when few guesses are used', async () => {
    const { build, guessed, status, clock, run } = await open({
      ...PAIRS,
      a: dependsOn(...many('lib', 1_000)),
    })
    await build('a')
    await run(clock.sleep(100 * LATENCY_MS))
    expect(guessed()).toHaveLength(400)
    expect((await status()).guesses).toEqual({ sent: 400, used: 0, pause: 'unused' })
    await clock.advance(29 * MINUTE_MS)
    await build('c')
    await clock.advance(MINUTE_MS)
    await build('e')
    expect(guessed()).toEqual(['f'])
  })

  test('gets a further connection for each POM that is used, up to 16', async () => {
    const used = many('used', 20)
    const { build, guessed, failGuesses, status, run, pom } = await open({
      a: dependsOn(...used),
      ...Object.fromEntries(used.map((library) => [library.slice(2), ''])),
      c: dependsOn(...many('lib', 100)),
    })
    await build('a')
    guessed()
    failGuesses('hang')
    for (const library of used.slice(0, 3)) await build(library.slice(2))
    await build('c')
    expect(guessed()).toHaveLength(7)
    await run(Promise.all(used.slice(3).map((library) => pom(library, '1'))))
    await build('a')
    expect(await status()).toMatchObject({ guesses: { sent: 20 + 16 } })
  })

  test('stops soon behind an Aether that has none of the POMs', async () => {
    const { build, guessed, failGuesses, status } = await open({
      a: dependsOn(...many('lib', 200)),
    })
    failGuesses({ status: 412 })
    await build('a')
    expect(guessed().length).toBeLessThan(25)
    expect((await status()).guesses.pause).toBe('unused')
  })

  test('gives up on BOMs that take too much memory, and later starts afresh', async () => {
    const boms = many('bom', 130)
    const imported = boms.map((bom) => [bom, '<type>pom</type><scope>import</scope>'])
    const { build, guessed, standIns, clock } = await open({
      ...PAIRS,
      a: manages(...imported) + PAIRS.a,
      parent: manages(...many('lib', 2_000)),
    })
    for (const bom of boms) standIns.publish('central', bom, '1', { body: parent('g:parent') })
    await build('a')
    await clock.advance(2 * MINUTE_MS)
    await build('c')
    expect(guessed().filter((name) => !name.startsWith('bom'))).toEqual(['d', 'parent'])
  })

  test.each([
    ['goes offline', (core) => core.repositories.use([], true)],
    ['stops', (core) => core.guesser.close()],
  ])('sends no queued guess once the server %s', async (_, change) => {
    const { pom, run, clock, network, core } = await open({ a: dependsOn(...many('lib', 50)) })
    void pom('g:a', '1')
    while (network.guesses.length < 4) await clock.advance(1)
    change(core())
    await run(clock.sleep(1_000))
    expect(network.guesses).toHaveLength(4)
  })
})
