/** What is guessed only for Maven and Gradle. */
import { describe, expect, test } from 'vitest'
import { LATENCY_MS } from '../model-based/upstreams/network.ts'
import { many, open } from './fixture.ts'
import { dependsOn, manages, movedTo, parent } from './pom-parts.ts'

const MAVEN = { tool: 'maven' }

const packaged = (packaging) => `<packaging>${packaging}</packaging>`
const namesOf = (libraries) => libraries.map((library) => library.slice('g:'.length))
const emptyPoms = (libraries) => Object.fromEntries(namesOf(libraries).map((name) => [name, '']))

describe('a jar', () => {
  test('is guessed once the build has requested its POM, and then needs no request', async () => {
    const group = await open({ a: parent('g:p') + dependsOn('g:b'), b: '', p: '' }, MAVEN)
    for (const name of ['a', 'p']) await group.build(name)
    expect(group.guessed()).toEqual(['a.jar', 'b', 'p'])
    group.requested()
    expect(await group.run(group.has('g:a', '1', '.jar'))).toBe(true)
    expect(group.requested()).toEqual([])
    expect((await group.status()).guesses).toEqual({ sent: 3, used: 2 })
  })

  test.each([
    [packaged('bundle'), ['a.jar']],
    [packaged('maven-plugin'), ['a.jar']],
    [packaged('pom'), []],
    [packaged('aar'), []],
    [movedTo('g:b'), ['b']],
  ])('of a POM with %s: %j', async (body, expected) => {
    const { build, guessed } = await open({ a: body }, MAVEN)
    await build('a')
    expect(guessed()).toEqual(expected)
  })

  test('is not guessed if it is stored', async () => {
    const { build, guessed, run, has } = await open({ a: '' }, MAVEN)
    await run(has('g:a', '1', '.jar'))
    await build('a')
    expect(guessed()).toEqual([])
  })

  test.each([
    ['damaged', { body: 'PK', headers: { 'x-checksum-sha1': '0'.repeat(40) } }],
    ['large', { body: ' '.repeat(3_000_000) }],
  ])('is requested again if the guessed one is %s', async (_, reply) => {
    const { build, failGuesses, requested, run, has } = await open({ a: '' }, MAVEN)
    failGuesses(reply)
    await build('a')
    expect(await run(has('g:a', '1', '.jar'))).toBe(true)
    expect(requested()).toEqual(['a', 'a.jar', 'a.jar'])
  })
})

describe('jars do not keep POMs from being guessed', () => {
  const libraries = many('lib', 30)

  test.each([
    ['hang', 'hang', 1],
    ['are declined, as by an Aether', { status: 412 }, 20],
    ['fill half of the memory', { body: ' '.repeat(1_000_000) }, 2],
  ])('if they %s', async (_, reply, jarCount) => {
    const hosting = { heapBytes: 64 * 1_024 ** 2 }
    const poms = { ...emptyPoms(libraries), a: dependsOn('g:b') }
    const { pom, run, build, guessed, network, clock } = await open(poms, { ...MAVEN, hosting })
    network.faults.set('central', (path) => (path.endsWith('.jar') ? reply : undefined))
    for (const library of libraries) await run(pom(library, '1', 'public', undefined, 'maven'))
    await run(clock.sleep(10 * LATENCY_MS))
    expect(guessed().filter((name) => name.endsWith('.jar'))).toHaveLength(jarCount)
    await build('a')
    expect(guessed()).toEqual(['b'])
  })
})

describe("a project's parent", () => {
  const plugin = (name, version) =>
    `<plugin><artifactId>${name}</artifactId><version>${version}</version></plugin>`
  const managing = (...plugins) =>
    `${packaged('pom')}<build><pluginManagement><plugins>${plugins.join('')}</plugins></pluginManagement></build>`
  const POMS = {
    starter: parent('g:versions') + managing(plugin('maven-jar-plugin', '')),
    versions: managing(plugin('maven-jar-plugin', 1), plugin('maven-site-plugin', 1)),
    library: parent('g:versions'),
  }

  test.each([
    ['maven', 'starter', ['maven-jar-plugin', 'plugins', 'versions']],
    ['gradle', 'starter', ['versions']],
    ['maven', 'library', ['library.jar', 'versions']],
  ])('names the plugins that a build runs: %s reads %s', async (tool, name, expected) => {
    const { build, guessed, standIns } = await open(POMS, { tool })
    const body = parent('g:plugins') + dependsOn('g:later')
    standIns.publish('central', 'org.apache.maven.plugins:maven-jar-plugin', '1', { body })
    await build(name)
    await build('versions')
    expect(guessed()).toEqual(expected)
  })
})

test.each([
  ['gradle', ['a.jar', 'b', 'b.module', 'c']],
  ['maven', ['a.jar', 'b', 'c']],
])(
  'the module file that a POM announces is guessed only for Gradle: %s',
  async (tool, expected) => {
    const b = '<!-- do_not_remove: published-with-gradle-metadata -->'
    const { build, guessed } = await open({ a: dependsOn('g:b', 'g:c'), b, c: '' }, { tool })
    await build('a')
    expect(guessed()).toEqual(expected)
  },
)

test('the parents of BOMs are guessed concurrently', async () => {
  const boms = many('bom', 3)
  const imported = boms.map((bom) => [bom, '<type>pom</type><scope>import</scope>'])
  const poms = Object.fromEntries(namesOf(boms).map((name) => [name, parent(`g:p${name}`)]))
  const { build, guessed, network } = await open({ ...poms, a: manages(...imported) })
  network.faults.set('central', (path) => (path.includes('pbom') ? 'hang' : undefined))
  await build('a')
  expect(guessed()).toEqual(['bom0', 'bom1', 'bom2', 'pbom0', 'pbom1', 'pbom2'])
})
