/** The same risky inputs get the same warnings from the console and from the command line. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, test } from 'vitest'
import { aether } from '../cli/fixture.ts'
import { Actor, addLocalUser } from '../node/access/fixture.ts'
import { jarOf } from '../support/fixture/jar.ts'
import { startServer } from '../support/fixture/server.ts'
import { Upstream } from '../support/fixture/upstream.ts'
import { chooseFiles, fill, press, signIn, submit } from './admin-fixture.ts'
import { checkPage, mention, openConsole, see } from './fixture.ts'
import { pomOf, stemOf } from './sample.ts'

let admin: Actor
let olga: Actor
let olgasToken: string
let upstream: Upstream

beforeAll(async () => {
  const server = await startServer()
  admin = new Actor(server.url, server.token)
  upstream = await Upstream.start()
  await admin.ok(`repo add central --url ${upstream.url}`)
  for (const [ending, body] of [
    ['.pom', pomOf('org.lib:text:1.9')],
    ['.jar', await jarOf([], [])],
  ]) {
    upstream.answer(stemOf('org.lib:text:1.9') + ending, { body })
    expect(await admin.status(`public/${stemOf('org.lib:text:1.9')}${ending}`)).toBe(200)
  }
  await admin.ok('repo add staging --type hosted --no-public')
  for (const name of ['releases', 'staging']) await admin.deploy('com.acme:twice:1', name)
  await admin.ok('grant group:admins admin')
  olga = await addLocalUser(admin, 'olga --member-of admins')
  olgasToken = await olga.ok('token create browser --personal --role admin')

  return () => upstream.close()
})

/** Runs a command on a terminal, and declines its question. Returns all that it printed. */
async function runOnTerminal({ env, home }: Actor, command: string): Promise<string> {
  const { stdout, stderr } = await aether(command.split(' '), {
    env,
    cwd: home,
    isTyped: true,
    stdin: 'n\n',
  })
  return stdout + stderr
}

const open = (path: string, token = admin.token) =>
  openConsole(admin.url, path, { token, refusals: [404] })

/** A jar with the Maven descriptors of these projects. `inner` is further XML for their POMs. */
function jarWith(projects: readonly string[], inner = '') {
  return jarOf(
    [],
    projects.flatMap((name) => {
      const [group, artifact, version] = name.split(':')
      const folder = `META-INF/maven/${group}/${artifact}`
      return [
        [`${folder}/pom.properties`, `version=${version}`],
        [`${folder}/pom.xml`, pomOf(name, inner)],
      ]
    }),
  )
}

const LOST_PARENT =
  '<parent><groupId>org.x</groupId><artifactId>lost</artifactId><version>1</version></parent>'

describe('uploads', () => {
  test.each([
    [
      'report-tool-2.0.jar',
      jarWith(['org.lib:text:1.9']),
      {},
      mention('org.lib:text', 'file name'),
    ],
    [
      'text.jar',
      jarWith(['org.lib:text:1.9']),
      {},
      mention('builds', 'org.lib:text:1.9', 'proxy central'),
    ],
    [
      'bundle-1.jar',
      jarWith(['org.a:a:1', 'org.b:b:1']),
      {},
      mention('2 Maven projects', 'file name'),
    ],
    [
      'orphan-1.jar',
      jarWith(['org.x:orphan:1'], LOST_PARENT),
      {},
      mention('builds', 'POM of org.x:orphan:1'),
    ],
    ['four-1.jar', jarWith(['org.x:four:1'], '<parent/>'), {}, mention('<parent>', 'coordinates')],
    ['other-1.jar', jarWith(['org.x:other:1']), { Version: '2' }, mention('version 1', 'not 2')],
    ['typo.jar', jarWith(['org.x:typo:1-snapshot']), {}, mention('1-snapshot ', 'a release')],
    ['alone-1.pom', pomOf('org.x:alone:1'), {}, mention('packaging jar', 'missing', 'releases')],
    [
      'docs-1-sources.jar',
      jarWith([]),
      { Group: 'org.x', Artifact: 'docs', Version: '1' },
      mention('has no POM'),
    ],
    ['page-1.jar', '<html>Sign in</html>', undefined, mention('page-1.jar', 'not a jar')],
    ['page-1.pom', '<html>Sign in</html>', undefined, mention('page-1.pom', 'not a POM')],
  ])('%s is not stored without a word', async (name, content, fields, warning) => {
    const page = await open('/upload')
    const uploads = []
    page.on('request', (request) => request.url().includes('/components') && uploads.push(request))
    await chooseFiles(page, { [name]: await content })
    if (fields !== undefined) {
      await fill(page, { ...fields, Repository: 'releases' })
      await press(page, 'Upload')
    }
    await see(page, warning)
    expect(uploads).toEqual([])

    writeFileSync(join(admin.home, name), await content)
    const flags = Object.entries(fields ?? {}).map(
      ([label, value]) => ` --${label.toLowerCase()} ${value}`,
    )
    expect(await runOnTerminal(admin, `deploy ${name}${flags.join('')}`)).toMatch(warning)
  })
})

test('an upload with warnings succeeds after a confirmation', async () => {
  const page = await open('/upload')
  await chooseFiles(page, { 'wanted-1.jar': await jarWith(['org.x:wanted:1'], LOST_PARENT) })
  await press(page, 'Upload')
  await page.getByLabel('Continue anyway').check()
  await checkPage(page, 'upload-warning')
  await press(page, 'Upload')
  await see(page, 'Stored 1 file in releases')
})

test('an upload doubts a shaded jar, rejects a property, and can replace its POM', async () => {
  const page = await open('/upload')
  await chooseFiles(page, { 'vendor.jar': await jarWith(['org.x:inner:1'], LOST_PARENT) })
  await see(page, 'org.x:inner', 'file name')
  await fill(page, { Group: 'org.x', Artifact: 'inner', Version: `\${v}` })
  await press(page, 'Upload')
  await see(page, 'property', 'value')
  await fill(page, { Version: '1' })
  await press(page, 'Use a plain POM instead')
  await press(page, 'Upload')
  await see(page, 'Stored 1 file in releases')
  expect(await admin.ok('resolve org.x:inner:1@pom -o -')).not.toContain('<parent>')
})

describe("an administrator's own access", () => {
  test.each([
    ['user remove olga', 'users', 'Remove user olga', {}, mention('your own account')],
    ['user reset olga', 'users', 'Reset user olga', {}, mention('new link', 'sign in again')],
    [
      'user set olga --member-of qa',
      'users',
      'Groups of olga',
      { 'Member of': 'qa' },
      mention('your own', 'administrator'),
    ],
    [
      'access revoke group:admins admin',
      'grants',
      'Revoke the grant to group:admins',
      {},
      mention('your own', 'administrator'),
    ],
  ])('%s needs a confirmation', async (command, tab, button, fields, warning) => {
    const page = await open(`/access/${tab}`, olgasToken)
    await press(page, button)
    await fill(page, fields)
    await page.locator('dialog [type=submit]').click()
    await see(page, warning)
    expect(await runOnTerminal(olga, command)).toMatch(warning)
    expect(await olga.ok('whoami')).toContain('administer')
  })
})

test('a confirmed reset of your own account leads to a new password', async () => {
  await addLocalUser(admin, 'rita --member-of admins')
  const page = await openConsole(admin.url, '/access/users', { refusals: [401] })
  await signIn(page, 'rita')
  await press(page, 'Reset user rita')
  await press(page, 'Reset')
  await page.getByLabel('Continue anyway').check()
  await press(page, 'Reset')
  await page.getByRole('link', { name: 'Sign in' }).waitFor()
  await fill(page, { 'New password': 'another password', 'Confirm password': 'another password' })
  await press(page, 'Set password and sign in')
  await see(page, 'this browser')
})

test.each([
  [
    'repo add a1 --type hosted',
    '/repositories',
    'Add repository',
    { Name: 'a2', Type: 'hosted' },
    mention('member of', 'group public'),
  ],
  [
    'repo add b1 --size 1GB',
    '/repositories',
    'Add repository',
    { Name: 'b2', Type: 'cache', Size: '1GB' },
    mention('inject', 'builds'),
  ],
  [
    'token create c1',
    '/access/tokens',
    'Create token',
    { Name: 'c2' },
    mention('cluster token', 'not a personal'),
  ],
  [
    'token create d1 --group com.acme',
    '/access/tokens',
    'Create token',
    { Name: 'd2', 'Maven groups': 'com.acme' },
    mention('scope', 'limits', 'read'),
  ],
  [
    'user add e1',
    '/access/users',
    'Add user',
    { Name: 'e2' },
    mention('read, deploy and delete', 'without'),
  ],
  ['user add f1', '/access/users', 'Add user', { Name: 'f2' }, mention('user', 'another machine')],
  [
    'user add g1 --member-of admnis',
    '/access/users',
    'Add user',
    { Name: 'g2', 'Member of': 'admnis' },
    mention('no permissions', 'admnis'),
  ],
  [
    'grant user:olga read',
    '/access/grants',
    'Add grant',
    { Who: 'user:olga' },
    mention('read, deploy and delete', 'without'),
  ],
  [
    'block org.h:h:1 --reason bad',
    '/blocks',
    'Add block',
    { 'What to block': 'org.h:h:2', Reason: 'bad' },
    mention('copies', 'not removed'),
  ],
])('%s succeeds with a warning', async (command, path, button, fields, warning) => {
  const page = await open(path)
  await submit(page, button, fields)
  await see(page, warning)
  expect(await runOnTerminal(admin, command)).toMatch(warning)
})

test('a new member of a group names the readers who would not get it', async () => {
  await admin.ok('grant group:partners read --repository releases')
  for (const name of ['one', 'two']) await admin.ok(`repo add ${name} --members releases`)
  const warning = mention('group:partners', 'cannot read staging', 'group')
  expect(await runOnTerminal(admin, 'repo set one --members releases,staging')).toMatch(warning)
  const page = await open('/repositories/two')
  await submit(page, 'Edit settings', { Members: 'staging' })
  await see(page, warning)
  await submit(page, 'Grant read access')
  await admin.ok('access check group:partners read staging')
})

test('a delete never guesses the repository', async () => {
  const warning = mention('releases and staging', 'choose')
  expect(await runOnTerminal(admin, 'delete com.acme:twice:1')).toMatch(warning)
  const page = await open('/artifacts/com.acme/twice/1')
  await press(page, 'Delete')
  await see(page, warning)
  expect(await page.locator('dialog [type=submit]').isDisabled()).toBe(true)
})

test('Home has the findings of doctor, and closes an open server with one button', async () => {
  const { url, token } = await startServer()
  const page = await openConsole(url, '/', { token })
  await see(page, 'First steps')
  await checkPage(page, 'home-first-steps')
  await page.getByText(/not checked, \d+ passed/).click()
  const { findings } = JSON.parse((await new Actor(url, token).run('doctor --json')).stdout)
  // An open first step stands for the finding on backups.
  const skipped = ['disks', 'backup']
  for (const { check, summary } of findings) if (!skipped.includes(check)) await see(page, summary)
  await checkPage(page, 'home-checks')

  await press(page, 'Require sign-in')
  await press(page.getByRole('dialog'), 'Require sign-in')
  await see(page, 'every request', 'token')
  await see(page, 'token', 'environment variable')
  expect(await new Actor(url).deploy('com.acme:app:1')).toBe(401)
})
