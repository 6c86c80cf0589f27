/** The version in which a service starts that has never run. */
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { PREVIOUS_RELEASE } from '../../../src/base/previous-release.ts'
import { writeServiceJar } from '../../support/fixture/service-jar.ts'
import { openTeamNode } from '../open-team-node.ts'

const { admin, close } = await openTeamNode()
afterAll(close)

async function store(name, version, actor = admin) {
  await actor.ok(`infra install ${await writeServiceJar(actor.home, name, version)}`)
  return (await actor.json('infra list')).services.find((it) => it.name === name)
}

test('it is the newest of the stored and bundled versions, also after a refused apply', async () => {
  const { version, bundled } = await store('caching', '0.7.0')
  expect(version).toBe(bundled)
  const text = '[blueprint]\nname = "a"\nrequires = ["caching"]\n[slices."g:missing:1"]'
  expect((await admin.send('POST', '/api/v1/blueprints', text)).status).toBe(422)
  expect((await store('caching', '99.0.0')).version).toBe('99.0.0')
})

test.each([
  ['messaging', PREVIOUS_RELEASE],
  ['files', '98.0.0'],
])('%s keeps the version %s that an administrator has named', async (name, version) => {
  await store(name, version)
  await admin.ok(`infra upgrade ${name} ${version}`)
  expect(await store(name, '99.0.0')).toMatchObject({ version, newer: '99.0.0' })
})

test('a bundled service cannot go back behind the previous release', async () => {
  await store('caching', '0.8.0')
  const change = JSON.stringify({ version: '0.8.0' })
  expect(await admin.send('PUT', '/api/v1/services/caching', change)).toMatchObject({
    status: 422,
    text: expect.stringContaining('caching 0.8.0 is too old'),
  })
})

test('a range selects the newest matching version, which then stays', async () => {
  const { admin, close } = await openTeamNode()
  onTestFinished(close)
  for (const version of ['1.0.0', '1.2.0', '2.0.0']) await store('files', version, admin)
  const apply = async (range, query = '') => {
    const text = `[blueprint]\nname = "b"\nrequires = ["files@${range}"]\n[slices]`
    return (await admin.send('POST', `/api/v1/blueprints${query}`, text)).status
  }
  expect(await apply('^3.0')).toBe(422)
  expect(await apply('~1.0', '?dry-run=true')).toBe(200)
  expect(await apply('^1.0')).toBe(202)
  expect(await apply('^2.0')).toBe(422)
  // A rolling restart switches to `deployed`.
  expect(await store('files', '1.3.0', admin)).toMatchObject({
    version: '1.2.0',
    deployed: '1.3.0',
  })
})
