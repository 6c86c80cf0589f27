import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { pomOf } from '../../fixture.ts'
import { Publisher, Side } from './sides.ts'

let outside: Side
let inside: Side

beforeAll(async () => {
  ;[outside, inside] = await Promise.all([Side.start(), Side.start()])
  await inside.json('repo', 'set', 'releases', '--quota', '1MB')
})

afterAll(() => Promise.all([outside.stop(), inside.stop()]))

async function usedBytes() {
  const { repositories } = await inside.json('repo', 'list')
  return repositories.find(({ name }) => name === 'releases').usedBytes
}

/** Deploys a release outside, and returns the paths of its jar and its POM. */
async function release(name: string, version: string) {
  const stem = `com/acme/${name}/${version}/${name}-${version}`
  await outside.client.put(`releases/${stem}.jar`, 'jar')
  await outside.client.put(`releases/${stem}.pom`, pomOf('com.acme', name, version))
  return [`${stem}.jar`, `${stem}.pom`]
}

test('a deleted release goes to the trash inside, and is named, audited and off the quota', async () => {
  const usedBefore = await usedBytes()
  const [jar, pom] = await release('app', '1')
  await outside.record('plant', jar, pom)
  await inside.import(await outside.export('plant'))
  await outside.json('delete', 'com.acme:app:1')
  await outside.json('trash', 'purge', 'com.acme:app:1')
  const parts = await outside.export('plant')

  const { stdout } = await inside.run(['mirror', 'import', '--allow-untrusted', ...parts])
  expect(stdout).toMatch(
    /^Moved to the trash \(withdrawn on the exporting server\): 2 files\n +releases/,
  )
  const { entries } = await inside.json('audit', '--by', 'bundle for plant')
  expect(entries.map(({ action }) => action)).toEqual(['delete', 'deploy', 'deploy'])
  expect(await usedBytes()).toBe(usedBefore)

  await inside.json('trash', 'restore', 'com.acme:app:1')
  expect(await inside.import(parts)).toMatchObject({ parts: [{ removed: [] }] })
  expect(await inside.get(jar)).toBe('jar')
})

test('a clean-up spares what a site needs, and withdraws nothing that it takes', async () => {
  const [jar, pom] = await release('lib', '1')
  await release('lib', '2')
  await outside.record('lab', jar, pom)
  await inside.import(await outside.export('lab'))
  await outside.json('repo', 'set', 'releases', '--keep-versions', '1')
  expect(await outside.json('repo', 'cleanup', 'releases')).toMatchObject({
    versions: 0,
    needed: [{ artifact: 'com.acme:lib:1', reason: 'recorded for the site lab' }],
  })

  // An earlier delete that was undone is no reason to withdraw either.
  await outside.json('delete', 'com.acme:lib:1')
  await outside.json('trash', 'restore', 'com.acme:lib')
  await outside.json('repo', 'set', 'public', '--members', 'snapshots')
  onTestFinished(() => outside.json('repo', 'set', 'public', '--members', 'releases,snapshots'))
  expect(await outside.json('repo', 'cleanup', 'releases')).toMatchObject({ versions: 1 })
  expect(await outside.export('lab')).toEqual([])
})

test('an import adds no repository that would inherit grants', async () => {
  for (const side of [outside, inside]) await side.json('repo', 'add', 'libs', '--type', 'hosted')
  await inside.json('grant', 'anonymous', 'read', '--repository', 'libs')
  await inside.json('repo', 'remove', 'libs')
  await outside.client.put('libs/g/a/1/a-1.jar', 'jar')
  await outside.record('works', 'g/a/1/a-1.jar')
  const parts = await outside.export('works')
  const { exitCode, stderr } = await inside.run(['mirror', 'import', '--allow-untrusted', ...parts])
  expect({ exitCode, stderr }).toEqual({
    exitCode: 1,
    stderr: expect.stringContaining('anonymous'),
  })
  await inside.json(.../aether (repo add .*)/.exec(stderr)[1].split(' '))
  await inside.import(parts)
  expect(await inside.get('g/a/1/a-1.jar')).toBe('jar')
})

test('a release that was deleted and deployed again between two exports is exchanged', async () => {
  const [jar, pom] = await release('core', '1')
  await outside.record('depot', jar, pom)
  const first = await outside.export('depot')
  await inside.import(first)
  await outside.json('delete', 'com.acme:core:1')
  await outside.client.put(`releases/${jar}`, 'rebuilt')
  await inside.import(await outside.export('depot'))
  await inside.import(first)
  expect([await inside.get(jar), await inside.get(pom)]).toEqual(['rebuilt', 404])
  await outside.json('delete', 'com.acme:core:1')
  await inside.import(await outside.export('depot'))
  expect(String((await inside.client.get(`public/${jar}`)).body)).toContain(
    'a bundle that withdraws the version',
  )
})

test('a shared patched library has the same versions inside, and a jar may follow its POM', async () => {
  const vendor = await Publisher.start()
  onTestFinished(() => vendor.upstream.close())
  for (const name of ['vendor', 'second'])
    await outside.json('repo', 'add', name, '--url', vendor.upstream.url)
  const [older, newest] = ['2', '3'].map((version) =>
    vendor.artifact(`com.acme:patched:${version}`),
  )
  const listing = vendor.listing('com/acme/patched', '2', '3')
  const own = await release('patched', '1')
  expect(String((await outside.client.get(`public/${newest.pom}`)).body)).toContain(
    "nor is 'second'",
  )
  await outside.json('claim', 'share', 'com.acme:patched', '--with', 'vendor')
  await outside.record('yard', listing, older.pom, newest.pom, newest.jar, ...own)
  await inside.import(await outside.export('yard'))
  expect(await inside.versions('com/acme/patched')).toEqual(['1', '2', '3'])
  expect(await inside.get(older.jar)).toBe(403)
})
