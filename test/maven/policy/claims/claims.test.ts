import { afterEach, beforeEach, expect, test } from 'vitest'
import { parseLayout } from '../../../../src/maven/model/layout.ts'
import { removeClaim } from '../../../../src/maven/policy/claims/claim-admin.ts'
import { ClaimDerivation } from '../../../../src/maven/policy/claims/claim-derivation.ts'
import { proxySettings } from '../../../../src/maven/repositories/repository.ts'
import { recordKeyOf } from '../../../../src/maven/store/partition-key.ts'
import { encodeRecord } from '../../../../src/maven/store/record.ts'
import { serverActor } from '../../../../src/maven/write/entry-points.ts'
import { pace } from '../../idle-pace.ts'
import { file, openProxy } from '../../proxy/proxy-fixture.ts'

const POM = '<project><packaging>pom</packaging></project>'

let proxy: Awaited<ReturnType<typeof openProxy>>

beforeEach(async () => {
  proxy = await openProxy()
})
afterEach(() => proxy.close())

function pom(directory: string, version = '9') {
  return `${directory}/${version}/${directory.split('/').at(-1)}-${version}.pom`
}

/** What a build gets of a file that the upstream has. */
function fetched(path: string) {
  proxy.remotes.answer(path, file(POM))
  return proxy.get(path)
}

/** Writes a record as 0.4.0 does, past claims and admission. */
async function storeAsOld(repository: string, path: string, fields = {}) {
  const layout = parseLayout(path)
  const sums = { sha256: '0'.repeat(64) }
  const record = { sizeBytes: 1, timeMs: 5, sums, mismatched: [], packaging: 'pom', ...fields }
  await proxy.tree.add(repository, layout.artifactDirectory)
  await proxy.store.write(proxy.store.artifacts, recordKeyOf(repository, layout).partitionKey, [
    { kind: 'put', sortKey: path, value: encodeRecord(record) },
  ])
}

async function stored() {
  const entries = await Array.fromAsync(proxy.claimStore.entries(''))
  return Object.fromEntries(entries.map(({ value: [name, { kind }] }) => [name, kind]))
}

const derive = () => new ClaimDerivation({ ...proxy, pace }).run(new AbortController().signal)

test('a claim outlasts its files, and the fetch of a group below it', async () => {
  await proxy.put(pom('com/acme/app', '1'), POM)
  expect(await fetched(pom('com/acme/oss/sdk'))).toBe(POM)
  await proxy.purge('com/acme/app')
  proxy.restart()
  expect(await fetched(pom('com/acme/app'))).toBe('not-found')
  expect(await fetched(pom('com/acme/next'))).toBe('not-found')
})

test('a refused upload claims nothing, and a further deploy writes no claim', async () => {
  expect(await proxy.put(pom('com/acme/app', '1-SNAPSHOT'), POM)).toBe('policy')
  expect(await stored()).toEqual({})
  const names = Array.from({ length: 30 }, (_, at) => `com/acme/app${at % 3}/${at}`)
  const puts = names.map((it) => proxy.put(pom(it.slice(0, 13), it.slice(14)), POM))
  expect(new Set(await Promise.all(puts))).toEqual(new Set(['created']))
  const entries = async () => (await proxy.map.space('claims').scan('claims', '')).value.entries
  const before = await entries()
  await proxy.put(pom('com/acme/app0', '99'), POM)
  expect(await entries()).toEqual(before)
})

test('the files of 0.4.0 are protected at once, and a fetched group stays foreign', async () => {
  await fetched(pom('org/lib/lib'))
  await fetched(pom('com/acme/oss/sdk'))
  for (const own of ['com/acme/app', 'org/lib/patched']) await storeAsOld('r', pom(own, '1'))
  await storeAsOld('r', 'ivy.org/lib/1.0/jars/lib.jar')
  expect(await fetched(pom('com/acme/next'))).toBe('not-found')
  expect(await fetched(pom('org/lib/patched'))).toBe('not-found')
  expect(await fetched('ivy.org/lib/2.0/jars/lib.jar')).toBe('not-found')
  expect(await fetched(pom('org/lib/other'))).toBe(POM)
})

test('a derivation stores all claims, but only a deploy revives an ended one', async () => {
  await storeAsOld('r', pom('com/acme/app', '1'))
  await storeAsOld('r', 'org/sbt/tool_2.12_1.0/1.3/tool-1.3.jar')
  await derive()
  expect(await stored()).toEqual({
    'com.acme': 'claimed',
    'com.acme:app': 'claimed',
    'org.sbt:tool_2.12_1.0': 'claimed-module',
  })
  for (const name of ['com.acme', 'com.acme:app']) await removeClaim(proxy, name)
  await derive()
  expect(await fetched(pom('com/acme/app'))).toBe(POM)
  await proxy.put(pom('com/acme/app', '2'), POM)
  expect(await fetched(pom('com/acme/app', '10'))).toBe('not-found')
})

test('a restart repeats the derivation only in a new generation, or without one', async () => {
  const start = (generation) => {
    const hosting = { generation: () => generation, restoreState: async () => ({ ok: true }) }
    return new ClaimDerivation({ ...proxy, hosting, pace }).run(new AbortController().signal)
  }
  await start('first')
  await storeAsOld('r', pom('com/acme/app', '1'))
  await start('first')
  expect(await stored()).toEqual({})
  await start('second')
  expect(await stored()).toHaveProperty(['com.acme:app'])
  await start(undefined)
  await storeAsOld('r', pom('com/acme/lib', '1'))
  await start(undefined)
  expect(await stored()).toHaveProperty(['com.acme:lib'])
})

test('private_groups stops the copies that 0.4.0 fetched, not those that were brought', async () => {
  const checked = { fetched: 5, refreshed: 6, imported: 0, bundled: 4 }
  const answers = []
  for (const [name, checkedMs] of Object.entries(checked)) {
    await storeAsOld('central', pom(`com/own/${name}`), { origin: { url: 'u', checkedMs } })
    answers.push(await proxy.get(pom(`com/own/${name}`)))
  }
  expect(answers).toEqual(['not-found', 'not-found', 'a blob', 'a blob'])
  proxy.restart({ public: { type: 'group', members: ['central', 'r'] } })
  await proxy.put(pom('com/own/fetched'), POM)
  expect(await proxy.get(pom('com/own/fetched'))).toBe(POM)
})

test('a stopped copy is served again when an administrator imports the same bytes', async () => {
  const path = pom('org/lib/lib')
  await fetched(path)
  const repositories = { central: proxySettings({ url: 'https://upstream.example/maven2' }) }
  const node = proxy.startCore({ configuration: { repositories, privateGroups: ['org.lib'] } })
  const read = () => node.reader.file(node.repositories.find('central').value, parseLayout(path))
  expect((await read()).ok).toBe(false)
  const copy = { actor: serverActor('copy'), repository: 'central', path, sums: {} }
  await node.cacheImport.take(copy, async function* () {
    yield Buffer.from(POM)
  })
  expect((await read()).ok).toBe(true)
})

test('a version that XML cannot name is refused, and a stored one is not listed', async () => {
  expect(await proxy.put(pom('com/acme/app', '2\uffff'), POM)).toBe('invalid')
  for (const version of ['1', '2\uffff']) await storeAsOld('r', pom('com/acme/app', version))
  expect(await proxy.get('com/acme/app/maven-metadata.xml')).toContain('<latest>1</latest>')
})

test('the claim of a file of 0.4.0 outlasts a delete that comes before any derivation', async () => {
  await storeAsOld('r', pom('com/acme/app', '1'))
  await proxy.purge('com/acme/app')
  expect(await fetched(pom('com/acme/app'))).toBe('not-found')
})

test('a copy that is imported after a patched sibling keeps its artifact with the upstream', async () => {
  await proxy.put(pom('org/lib/patched', '1'), POM)
  await storeAsOld('central', pom('org/lib/lib', '1'), { isBrought: true })
  expect(await fetched(pom('org/lib/lib'))).toBe(POM)
  expect(await fetched(pom('org/lib/other'))).toBe('not-found')
})
