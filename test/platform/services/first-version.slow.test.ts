/** The version in which a service starts that has never run. */
import { afterAll, expect, test } from 'vitest'
import { writeServiceJar } from '../../support/fixture/service-jar.ts'
import { openTeamNode } from '../open-team-node.ts'

const { admin, close } = await openTeamNode()
afterAll(close)

async function store(name, version) {
  await admin.ok(`infra install ${await writeServiceJar(admin.home, name, version)}`)
  return (await admin.json('infra list')).services.find((it) => it.name === name)
}

test('it is the newest of the stored and bundled versions, also after a refused apply', async () => {
  const { version, bundled } = await store('caching', '0.7.0')
  expect(version).toBe(bundled)
  const text = '[blueprint]\nname = "a"\nrequires = ["caching"]\n[slices."g:missing:1"]'
  expect((await admin.send('POST', '/api/v1/blueprints', text)).status).toBe(422)
  expect((await store('caching', '99.0.0')).version).toBe('99.0.0')
})

test.each([
  ['messaging', '0.7.0'],
  ['files', '98.0.0'],
])('%s keeps the version %s that an administrator has named', async (name, version) => {
  await store(name, version)
  await admin.ok(`infra upgrade ${name} ${version}`)
  expect(await store(name, '99.0.0')).toMatchObject({ version, newer: '99.0.0' })
})
