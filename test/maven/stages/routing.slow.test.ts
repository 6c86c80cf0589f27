/** Where the server puts requests that name a stage, against one real node. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { stageMarker, withStageMarker } from '../../../src/base/stage-marker.ts'
import { Actor, startCompany } from '../../node/access/fixture.ts'
import { directoryOf, pathOf, uploadsOf, versionsIn } from './release.ts'

let company: Awaited<ReturnType<typeof startCompany>>
let ci: Actor

beforeAll(async () => {
  company = await startCompany()
  await company.admin.ok('repo add payroll --type hosted --versions any --no-public')
  await company.admin.ok('repo add hr --type group --members payroll')
  await company.admin.ok('repo add outputs --type cache --size 10MB')
  ci = await company.admin.createToken('ci --role deploy')
})
afterAll(() => company.server.stop())

async function openRun(input = {}, by = ci): Promise<string> {
  const path = '/api/v1/services/artifact-repo/open-stage-run'
  const { status, text } = await by.send('POST', path, JSON.stringify(input))
  expect(status, text).toBe(200)
  return JSON.parse(text).id
}

const agentOf = (id) => ({ 'User-Agent': `Apache-Maven/${stageMarker(id)}` })
const markedBy = (id, by = ci) => new Actor(by.url, withStageMarker(by.token, id))
const jarStatus = (repository, name) => ci.status(`${repository}/${pathOf(name, 'jar')}`)

/** Returns the first rejection, or else the last response. */
async function deploy(by, base, name, headers = {}) {
  let response: { status: number; text: string }
  for (const [path, body] of uploadsOf({ [name]: {} })) {
    response = await by.send('PUT', `${base}/${path}`, body, headers)
    if (response.status >= 300) break
  }
  return response
}

test.each([
  '/repository/payroll',
  '/repository/Payroll',
  '/repository/hr',
  '/artifactory/payroll;build.number=7',
  '/nexus/content/repositories/payroll',
  '/service/local/repositories/payroll/content',
])('marked uploads to %s enter the stage', async (base) => {
  const id = await openRun()
  await deploy(ci, base, 'com.urls:agent:1', agentOf(id))
  await deploy(markedBy(id), base, 'com.urls:token:1')
  expect(await ci.json(`stage show ${id}`)).toMatchObject({ repository: 'payroll', files: 4 })
  expect(await ci.status('payroll/com/urls/')).toBe(404)
})

test('of two repositories at once, one is staged and the other is rejected by name', async () => {
  const id = await openRun()
  const names = ['releases', 'payroll']
  const responses = await Promise.all(
    names.map((it) => deploy(markedBy(id), it, `com.two:${it}:1`)),
  )
  const { repository, artifacts } = await ci.json(`stage publish ${id}`)
  expect(artifacts).toMatchObject([{ artifact: `com.two:${repository}:1` }])
  const loser = names.find((name) => name !== repository)
  expect(responses[names.indexOf(loser)].text).toContain(`--repository ${loser}`)
  expect(await ci.status(`${loser}/com/two/`)).toBe(404)
})

test('SNAPSHOTs and the build cache keep their destinations, and do not choose one', async () => {
  const id = await openRun()
  for (const name of ['snapshots', 'payroll']) {
    expect((await deploy(markedBy(id), name, 'com.kept:a:1-SNAPSHOT')).status).toBeLessThan(300)
    expect(await jarStatus(name, 'com.kept:a:1-SNAPSHOT')).toBe(200)
  }
  for (const path of [`outputs/${'a'.repeat(32)}`, 'payroll/com.kept/b/1-SNAPSHOT/jars/b.jar']) {
    await markedBy(id).send('PUT', path, 'output')
    expect(await ci.status(path)).toBe(200)
  }
  await deploy(markedBy(id), 'releases', 'com.kept:a:1')
  expect(await ci.json(`stage show ${id}`)).toMatchObject({ repository: 'releases', files: 2 })
})

test('a marker grants nothing, and its uploads are never released', async () => {
  const id = await openRun()
  const stranger = await company.admin.createToken('stranger --role deploy')
  const status = async (by) => (await deploy(by, 'releases', 'com.no:a:1', agentOf(id))).status
  expect([await status(stranger), await status(company.anonymous)]).toEqual([403, 401])
  await ci.ok(`stage drop ${id}`)
  expect([await status(ci), await jarStatus('releases', 'com.no:a:1')]).toEqual([405, 404])
})

test("the marker of another server's stage is ignored", async () => {
  await deploy(ci, 'releases', 'com.elsewhere:a:1', agentOf('0'.repeat(12)))
  expect(await jarStatus('releases', 'com.elsewhere:a:1')).toBe(200)
})

test('a token without the default repository stages for its own', async () => {
  const clerk = await company.admin.createToken('clerk --role deploy --repository payroll')
  const id = await openRun({}, clerk)
  await deploy(clerk, `stage-${id}-in/payroll`, 'com.clerk:a:1')
  expect(await clerk.json(`stage publish ${id}`)).toMatchObject({ repository: 'payroll' })
})

test("Nexus's form reaches a stage by its name and by a marker", async () => {
  const id = await openRun({ repository: 'payroll' })
  const post = async (by, repository, version) => {
    const form = new FormData()
    const fields = { groupId: 'com.form', artifactId: 'a', version, 'asset1.extension': 'jar' }
    for (const [name, value] of Object.entries(fields)) form.set(`maven2.${name}`, value)
    form.set('maven2.asset1', new Blob(['jar']))
    await by.send('POST', `/service/rest/v1/components?repository=${repository}`, form)
    const name = `com.form:a:${version}`
    return [await jarStatus(`stage-${id}`, name), await jarStatus('payroll', name)]
  }
  expect(await post(ci, `stage-${id}`, '1')).toEqual([200, 404])
  expect(await post(markedBy(id), 'payroll', '2')).toEqual([200, 404])
  expect(await post(markedBy(id), 'payroll', '3-SNAPSHOT')).toEqual([404, 200])
})

test('a view shows the stage on top of public to those who may read its destination', async () => {
  await deploy(ci, 'releases', 'com.view:a:1')
  const id = await openRun()
  await deploy(markedBy(id), 'payroll', 'com.view:a:2')
  const seenBy = async (reader) => {
    const get = (path) => reader.get(`stage-${id}-in/public/${path}`)
    const jars = await Promise.all([1, 2].map((it) => get(pathOf(`com.view:a:${it}`, 'jar'))))
    const { text } = await get(`${directoryOf('com.view:a')}/maven-metadata.xml`)
    return [...jars.map(({ status }) => status), versionsIn(text)]
  }
  expect(await seenBy(ci)).toEqual([200, 200, ['1', '2']])
  const outsider = await company.admin.createToken('outsider --role read --repository releases')
  expect(await seenBy(outsider)).toEqual([200, 404, ['1']])
})

test('a stage is not published after its repository has become a group', async () => {
  await company.admin.ok('repo add moved --type hosted --no-public')
  const id = await openRun()
  await deploy(markedBy(id), 'moved', 'com.moved:a:1')
  await company.admin.ok('repo remove moved')
  await company.admin.ok('repo add moved --type group --members payroll')
  expect((await ci.run(`stage publish ${id}`)).stderr).toContain('no longer a hosted repository')
})
