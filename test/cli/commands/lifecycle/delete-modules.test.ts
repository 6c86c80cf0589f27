import { afterAll, beforeAll, expect, test } from 'vitest'
import { pomOf } from '../../../maven/dependencies/poms.ts'
import { type Actor, pomPath, startCompany } from '../../../node/access/fixture.ts'

let company: Awaited<ReturnType<typeof startCompany>>
let admin: Actor
let stranger: Actor

beforeAll(async () => {
  company = await startCompany()
  admin = company.admin
  stranger = await admin.createToken('stranger --role deploy')
})
afterAll(() => company.server.stop())

const put = (name: string, project = {}, deployer = admin) =>
  deployer.send('PUT', `releases/${pomPath(name)}`, pomOf(name, { packaging: 'pom', ...project }))

/** A build whose last module was not deployed, and a stranger of the same version. */
async function deployHalf(version: string) {
  const names = ['com.shop:parent', 'com.shop:api', 'com.shop.db:core', 'com.shop:other']
  const [parent, api, core, other] = names.map((name) => `${name}:${version}`)
  const xml = '<modules><module>api</module><module>core</module><module>app</module></modules>'
  await put(parent, { xml })
  await put(api, { parent })
  await put(core, { parent })
  await put(other, {}, stranger)
  const statuses = () =>
    Promise.all([parent, api, core, other].map((it) => admin.status(`releases/${pomPath(it)}`)))
  return { parent, statuses }
}

test('the command that a 409 advises deletes all modules, and one command restores them', async () => {
  const { parent, statuses } = await deployHalf('1.0')
  const refused = await put(parent, {}, await admin.createToken('ci --role deploy'))
  expect(refused.status).toBe(409)
  const said = await admin.ok(/aether (delete .*)/.exec(JSON.parse(refused.text).detail)[1])
  expect(said).toMatch(/^Deleted 3 artifacts from releases.*\n {2}com.shop:parent:1.0\n/)
  expect(await statuses()).toEqual([404, 404, 404, 200])
  await admin.ok(/aether (trash restore .*)/.exec(said)[1])
  expect(await statuses()).toEqual([200, 200, 200, 200])
})

test('after a pattern, the command for the rest of its build is named', async () => {
  const { statuses } = await deployHalf('1.1')
  const said = await admin.ok('delete com.shop.db:*:1.1 --repository releases')
  expect(await statuses()).toEqual([200, 200, 404, 200])
  const rest = await admin.ok(/aether (delete .*)/.exec(said)[1])
  expect(await statuses()).toEqual([404, 404, 404, 200])
  expect(rest).not.toContain('The parent POM was not part of this deletion')
})

test('nothing goes unless the token may delete every module', async () => {
  const { parent, statuses } = await deployHalf('2.0')
  const limited = await admin.createToken('limited --role read')
  await admin.ok('grant token:limited delete --group com.shop:parent')
  expect(await limited.run(`delete ${parent} --modules`)).toMatchObject({ exitCode: 1 })
  expect(await statuses()).toEqual([200, 200, 200, 200])
})

test('a star names the modules of a build without a parent', async () => {
  const { statuses } = await deployHalf('3.0')
  expect((await admin.run('delete com.shop:*:3.0')).stderr).toContain('--repository')
  const { artifacts } = await admin.json('delete com.shop:a*:3.0 --repository releases')
  expect(artifacts).toEqual(['com.shop:api:3.0'])
  expect(await statuses()).toEqual([200, 404, 200, 200])
})

test('a block names the other modules, and the command that it prints blocks them', async () => {
  const { parent, statuses } = await deployHalf('4.0')
  const said = await admin.ok('block com.shop:api:4.0 --reason broken')
  expect(said).toContain(`are not blocked:\n  ${parent}\n  com.shop.db:core:4.0\n`)
  expect(await admin.ok(/aether (block .*)/.exec(said)[1])).toContain('and 2 modules')
  expect(await statuses()).toEqual([403, 403, 403, 200])
  expect(await admin.audit()).toContain('admin block com.shop.db:core:4.0 (broken)')
  const rest = await admin.ok('block remove com.shop:api:4.0')
  await admin.ok(/aether (unblock .*)/.exec(rest)[1])
  expect(await statuses()).toEqual([200, 200, 200, 200])
})

test('a release can be unblocked as a whole after it was deleted', async () => {
  const { parent } = await deployHalf('4.1')
  await admin.ok(`block add ${parent} --modules --reason broken`)
  await admin.ok(`delete ${parent} --modules --purge`)
  expect((await admin.json(`block remove ${parent} --modules`)).modules).toHaveLength(2)
  expect((await admin.json('block list')).blocks).toEqual([])
  expect((await admin.run(`block ${parent} --modules --reason x`)).stderr).toContain('Nothing was')
})

test('a restore names the modules in the trash, and finds them in several deletions', async () => {
  const { parent, statuses } = await deployHalf('5.0')
  for (const target of ['com.shop.db:core:5.0', 'com.shop:*:5.0 --repository releases']) {
    await admin.ok(`delete ${target}`)
  }
  const said = await admin.ok(`trash restore ${parent}`)
  expect(said).toContain('are still in the trash:\n  com.shop.db:core:5.0\n  com.shop:api:5.0\n')
  expect(await statuses()).toEqual([200, 404, 404, 404])
  expect(await admin.ok(/aether (trash restore .*)/.exec(said)[1])).not.toContain('still in')
  expect(await statuses()).toEqual([200, 200, 200, 404])
})

test('versions lists the files of a version', async () => {
  const { parent } = await deployHalf('6.0')
  expect(await admin.ok(`versions ${parent}`)).toMatch(/\nparent-6.0.pom +releases .* admin$/)
  expect((await admin.run('versions com.shop:parent:6.1')).exitCode).toBe(1)
})

test.each([
  ['com.shop:parent --modules --repository releases', 'Specify a version'],
  ['com.shop:parent:9 --modules --repository releases', "'releases' has no com.shop:parent:9"],
])('delete %s is refused', async (words, message) => {
  expect((await admin.run(`delete ${words}`)).stderr).toContain(message)
})

test('an empty trash is reported as empty, also with --limit', async () => {
  await admin.ok('trash purge --all')
  expect(await admin.ok('trash list --limit 5')).toContain('The trash is empty.')
  expect(await admin.ok('trash list com.shop:api')).toContain('The trash has no such item.')
})
