/** Runs the commands in the refusals of deploy, delete and promote, exactly as they are printed. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { GUESS_HEADER } from '../../../../src/maven/proxy/guessed-responses.ts'
import { pomOf } from '../../../maven/dependencies/poms.ts'
import { type Actor, pomPath, startCompany } from '../../../node/access/fixture.ts'

let company: Awaited<ReturnType<typeof startCompany>>
let admin: Actor
let job: Actor

beforeAll(async () => {
  company = await startCompany()
  admin = company.admin
  job = await admin.createToken('job --role deploy')
  await admin.ok('repo add staging --type hosted')
  await admin.ok('repo set public --members releases,staging')
})
afterAll(() => company.server.stop())

const commandIn = (text: string) => /aether ([^"\n]*)/.exec(text)[1]

const put = (name: string, project = {}, repository = 'releases') =>
  job.send('PUT', `${repository}/${pomPath(name)}`, pomOf(name, { packaging: 'pom', ...project }))

/** Deploys a parent and two modules that need each other. Returns the first refusal. */
async function release(version: string, build: string, repository = 'releases') {
  const [parent, core, web] = ['parent', 'core', 'web'].map((it) => `com.shop:${it}:${version}`)
  const xml = `<!-- ${build} -->`
  const projects = {
    [parent]: {},
    [core]: { parent, xml },
    [web]: { parent, dependencies: [core], xml },
  }
  for (const [name, project] of Object.entries(projects)) {
    const response = await put(name, project, repository)
    if (response.status >= 400) return response
    const list = `<versioning><versions><version>${version}</version></versions></versioning>`
    const path = `${repository}/com/shop/${name.split(':')[1]}/maven-metadata.xml`
    await job.send('PUT', path, `<metadata>${list}</metadata>`)
  }
  return undefined
}

test.each([
  ['1.0', 'an administrator', 'detail'],
  ['1.1', 'the publisher', 'detail'],
  ['1.2', 'the publisher', 'title'],
])("the 409 for %s has a command for %s in the error's %s", async (version, who, field) => {
  await release(version, 'first')
  const command = commandIn(JSON.parse((await release(version, 'second')).text)[field])
  const said = await (who === 'the publisher' ? job : admin).ok(command)
  expect(said).toMatch(/^(Deleted|Took back) 3 artifacts/)
  expect(await release(version, 'second')).toBeUndefined()
})

test.each([
  ['2.0', `releases/${pomPath('com.shop:web:2.0')}`, {}],
  ['2.1', `public/${pomPath('com.shop:parent:2.1')}`, { Range: 'bytes=0-1' }],
  ['2.2', `releases/${pomPath('com.shop:web:2.2')}`, { 'Aether-Uncounted': '1' }],
  ['2.3', `releases/${pomPath('com.shop:web:2.3')}`, { [GUESS_HEADER]: '1' }],
])('after a download of %s, it works only for an administrator', async (version, path, headers) => {
  await release(version, 'first')
  expect((await admin.get(path, headers)).status).toBeLessThan(300)
  const command = commandIn(JSON.parse((await release(version, 'second')).text).detail)
  expect(await job.run(command)).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('downloaded'),
  })
  await admin.ok(command)
})

test('aether deploy prints the command of a 409 too', async () => {
  const deploy = (build) => {
    writeFileSync(
      join(job.home, 'tool.pom'),
      pomOf('com.tool:tool:1', { packaging: 'pom', xml: `<!-- ${build} -->` }),
    )
    return job.run('deploy tool.pom')
  }
  expect(await deploy('first')).toMatchObject({ exitCode: 0 })
  await job.ok(commandIn((await deploy('second')).stderr))
  expect(await deploy('second')).toMatchObject({ exitCode: 0 })
})

test('a release in another member of the group is taken back there', async () => {
  await release('3.0', 'first', 'staging')
  await job.ok(commandIn(JSON.parse((await release('3.0', 'second')).text).detail))
  expect(await release('3.0', 'second')).toBeUndefined()
})

test("the 409 for a file in Ivy's layout", async () => {
  const path = 'releases/com.shop/tool/4.0/jars/tool.jar'
  await job.send('PUT', 'releases/com.shop/tool/4.0/ivys/ivy.xml', '<ivy-module/>')
  await job.send('PUT', path, 'first')
  await job.get(path)
  await admin.ok(commandIn(JSON.parse((await job.send('PUT', path, 'second')).text).detail))
  expect((await job.send('PUT', path, 'second')).status).toBe(201)
})

test.each([
  ['5.0', ''],
  ['5.1', ' --modules --force'],
])("a publisher's refused delete of %s%s names the take-back", async (version, flags) => {
  await release(version, 'first')
  const { stderr } = await job.run(`delete com.shop:core:${version}${flags}`)
  expect(await job.ok(commandIn(stderr))).toContain('Took back 3 artifacts')
})

test('a delete of what is needed names its flag, and its undo brings back the needs', async () => {
  await release('6.0', 'first')
  const command = 'delete com.shop:core:6.0'
  await admin.ok(`${command} ${/add (--\w+)/.exec((await admin.run(command)).stderr)[1]}`)
  const said = await admin.ok(commandIn(await admin.ok('delete com.shop:web:6.0')))
  expect(said).toContain('which are needed:\n  com.shop:core:6.0 (dependency of com.shop:web:6.0)')
})

test('the refusal of a read-only repository', async () => {
  await admin.ok('repo add old --type hosted --no-public --read-only')
  await admin.ok(commandIn(JSON.parse((await release('8.0', 'first', 'old')).text).detail))
  expect(await release('8.0', 'first', 'old')).toBeUndefined()
})

test('the refusals of a promotion', async () => {
  const promote = (name, more = '') =>
    job.run(`promote ${name} --from staging --to releases${more}`)
  await release('7.0', 'first', 'staging')
  expect(await job.ok(commandIn((await promote('com.shop:web:7.1')).stderr))).toContain('7.0')
  const flag = /add (--[\w-]+)/.exec((await promote('com.shop:core:7.0')).stderr)[1]
  await job.ok(commandIn((await promote('com.shop:core:7.0', ` ${flag}`)).stdout))
  expect(await job.status(`releases/${pomPath('com.shop:parent:7.0')}`)).toBe(200)
})
