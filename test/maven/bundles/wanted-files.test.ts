import { expect, onTestFinished, test } from 'vitest'
import { ImportedBundles } from '../../../src/maven/bundles/imported-bundles.ts'
import { WANTED_FILES_MAX, WantedFiles } from '../../../src/maven/bundles/wanted-files.ts'
import { artifactPath, parseCoordinates } from '../../../src/maven/model/coordinates.ts'
import { parseLayout } from '../../../src/maven/model/layout.ts'
import { proxySettings } from '../../../src/maven/repositories/repository.ts'
import { openRepository } from '../fixture.ts'

async function open(offline = true) {
  const fixture = await openRepository('release')
  onTestFinished(fixture.close)
  const repositories = {
    r: fixture.repository,
    central: { ...proxySettings({ url: 'https://upstream.example' }), offline },
    public: { type: 'group', members: ['r', 'central'] },
  }
  const start = () => {
    const core = fixture.startCore({ configuration: { repositories, privateGroups: ['com.own'] } })
    const bundles = new ImportedBundles(core)
    const files = new WantedFiles(core, bundles)
    const ask = (...names: string[]) => {
      for (const name of names) {
        const path = name.includes('/') ? name : artifactPath(parseCoordinates(name).value)
        files.note(core.repositories.find('public').value, parseLayout(path), { kind: 'withheld' })
      }
    }
    return { core, bundles, files, ask, list: async () => (await files.list()).value.wanted }
  }
  return { ...fixture, ...start(), start }
}

test('a version is listed once, also after a restart, until it expires', async () => {
  const { ask, files, start, pass } = await open()
  ask('org.a:lib:pom:1', 'org.a:lib:1', 'org.a:lib:zip:bin:1')
  await files.close()
  expect(await start().list()).toEqual(['org.a:lib:1', 'org.a:lib:zip:bin:1'])
  pass(91 * 24 * 60)
  expect(await start().list()).toEqual([])
})

test('nothing is listed without an offline proxy', async () => {
  const { ask, list } = await open(false)
  ask('org.a:lib:1')
  expect(await list()).toEqual([])
})

test('optional files and names that are not plain coordinates are left out', async () => {
  const { ask, list } = await open()
  ask('org.a:lib:jar:sources:1', 'org.a:lib:jar.asc:1', 'org.a:lib:jar.sha1:1', 'notes/a.txt')
  for (const version of ['${v}', 'a b', '1:2', '\u202e1', 'LATEST', 'test', '1'.repeat(245)]) {
    ask(`org/a/lib/${version}/lib-${version}.pom`)
  }
  expect(await list()).toEqual([])
})

test('own and private groupIds are left out, even if they become ours later', async () => {
  const { ask, list, put, files } = await open()
  ask('com.own.x:lib:1', 'com.acme.shop:new:1', 'com.acme.shop.x:lib:1', 'com.acme:parent:1')
  ask('com.acmeother:lib:1')
  expect(await list()).toHaveLength(4)
  await put('com/acme/shop/app/1/app-1.jar', 'jar')
  expect(await list()).toEqual(['com.acmeother:lib:1'])
  const { heldBack } = (await files.list()).value
  expect(heldBack).toEqual(['com.acme.shop.x:lib:1', 'com.acme.shop:new:1', 'com.acme:parent:1'])
})

test('versions that are blocked or withdrawn later are left out', async () => {
  const { ask, list, core, bundles } = await open()
  ask('org.a:lib:1', 'org.a:lib:2', 'org.a:lib:3')
  expect(await list()).toHaveLength(3)
  core.blocks.use([{ target: 'org.a:lib:1', reason: 'malware' }])
  await bundles.withdraw({ repository: 'central', path: 'org/a/lib/2/lib-2.jar', sha256: '0' }, 1)
  expect(await list()).toEqual(['org.a:lib:3'])
})

test('a full list drops its oldest requests, and says so', async () => {
  const { ask, files, list, pass } = await open()
  ask('org.a:lib:old')
  await list()
  pass(1)
  ask(...Array.from({ length: WANTED_FILES_MAX + 1 }, (_, version) => `org.a:lib:${version}`))
  const { wanted, isFull } = (await files.list()).value
  expect([wanted.length, isFull]).toEqual([WANTED_FILES_MAX, true])
  expect(wanted).not.toContain('org.a:lib:old')
})
