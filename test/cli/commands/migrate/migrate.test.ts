/** `aether migrate` into a real node, from recorded answers. The long test has a real Nexus. */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { pomOf, startServer, temporaryDirectory } from '../../fixture.ts'
import { Side } from '../mirror/sides.ts'
import { recordedAnswers } from './recorded.ts'

let node: Side

beforeAll(async () => {
  node = await Side.start()
})

afterAll(() => node.stop())

/** Answers these paths, and lists the directories above them. */
function serve(answers: Map<string, unknown>, isOpen = (_request) => true) {
  return startServer((request, response) => {
    const path = request.url.slice(1)
    const below = [...answers.keys()].filter((each) => path.endsWith('/') && each.startsWith(path))
    const names = new Set(below.map((each) => /^[^/]*\/?/.exec(each.slice(path.length))[0]))
    const listing = [...names].map((name) => `<a href="${name}">${name}</a>`).join('')
    const body = answers.get(path) ?? (path === '' || below.length > 0 ? listing : undefined)
    response.setHeader('last-modified', 'Wed, 01 Jan 2020 00:00:00 GMT')
    if (!isOpen(request)) response.writeHead(403).end()
    else if (body === undefined) response.writeHead(404).end()
    else response.end(typeof body === 'string' ? body : JSON.stringify(body))
    return true
  })
}

test('plans from a Nexus, asks first, and leaves an edited file alone', async () => {
  const answers = [...recordedAnswers(), ['v1/status', '']]
  const nexus = await serve(
    new Map(answers.map(([path, body]) => [`service/rest/${path}`, body])),
    ({ url, headers }) => url.endsWith('/status') || headers.authorization !== undefined,
  )
  const cwd = temporaryDirectory()
  await node.json('repo', 'set', 'snapshots', '--keep-versions', '1')
  const before = (await node.run(['config', 'export'])).stdout
  const migrate = (...flags: string[]) =>
    node.run(['migrate', nexus.url, ...flags], { cwd, stdin: 'admin123', env: { HOME: cwd } })
  expect((await migrate()).stderr).toMatch(/hides .* from an anonymous user\n.*--user/)

  const unconfirmed = await migrate('--user', 'admin')
  expect(unconfirmed).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('--yes') })
  expect(unconfirmed.stdout).toContain('add repository third-party')
  expect(unconfirmed.stdout).toMatch(
    /keep_versions is removed.*only if you confirm:\nchange repository snapshots\n/s,
  )
  expect(unconfirmed.stdout).toContain('with the password in PARTNER_PASSWORD')
  expect(unconfirmed.stdout).toContain('anybody may delete everything, by loopback')

  const file = join(cwd, '127.0.0.1.toml')
  expect((await migrate('--user', 'admin', '--dry-run')).stdout).toContain('Wrote 127.0.0.1.toml')
  appendFileSync(file, '[repositories.mine]\ntype = "hosted"\nversions = "any"\n')
  const edited = await migrate('--user', 'admin', '--dry-run')
  expect(edited.stdout).toMatch(/add repository mine.*has your edits/s)
  expect(readFileSync(file, 'utf8')).not.toContain('admin123')
  expect((await node.run(['config', 'export'])).stdout).toBe(before)
  expect(nexus.requests.filter(({ line }) => !line.startsWith('GET '))).toEqual([])
})

test('makes the repositories of an Artifactory, and copies their files', async () => {
  const listed = [
    { key: 'Libs.Local', type: 'LOCAL', packageType: 'Maven' },
    { key: 'far', type: 'REMOTE', url: 'http://127.0.0.1:9/m2/', packageType: 'Maven' },
    { key: 'libs', type: 'VIRTUAL', packageType: 'Maven' },
    { key: 'secret', type: 'VIRTUAL', packageType: 'Maven' },
  ]
  const artifactory = await serve(
    new Map<string, unknown>([
      ['api/repositories', listed],
      ['api/repositories/libs', { repositories: ['Libs.Local', 'far'] }],
      ['Libs.Local/g/a/1/a-1.pom', pomOf('g', 'a', '1')],
      ['far-cache/h/b/2/b-2.pom', pomOf('h', 'b', '2')],
    ]),
  )
  const ran = await node.run(['migrate', artifactory.url, '--yes'], { cwd: temporaryDirectory() })
  expect(ran.exitCode, ran.stderr).toBe(0)
  expect(ran.stdout).toContain('The group secret is left out')
  expect(await node.get('g/a/1/a-1.pom', 'libs-local')).toBe(pomOf('g', 'a', '1'))
  expect(await node.get('h/b/2/b-2.pom', 'libs')).toBe(pomOf('h', 'b', '2'))
})

test('a Reposilite fills the repositories that exist, and changes none of their settings', async () => {
  await node.json('repo', 'set', 'releases', '--quota', '1GB')
  const files = ['releases', 'private'].map((name) => ({ name, type: 'DIRECTORY' }))
  const reposilite = await serve(
    new Map<string, unknown>([
      ['api/maven/details', { files }],
      ['releases/r/a/1/a-1.pom', pomOf('r', 'a', '1')],
      ['private/p/a/1/a-1.pom', pomOf('p', 'a', '1')],
    ]),
  )
  const args = ['migrate', reposilite.url, '--yes', '--json']
  const { changes } = JSON.parse((await node.run(args, { cwd: temporaryDirectory() })).stdout)
  expect(changes).toMatchObject([{ action: 'add', name: 'private' }])
  expect(await node.get('r/a/1/a-1.pom', 'releases')).toBe(pomOf('r', 'a', '1'))
  expect(await node.get('p/a/1/a-1.pom', 'private')).toBe(pomOf('p', 'a', '1'))
})

test('clean-up rules wait for a whole copy, and for a confirmed preview by the old dates', async () => {
  const poms = ['1', '2'].map((it) => [`old/o/a/${it}/a-${it}.pom`, pomOf('o', 'a', it)] as const)
  const catalog = ['api/maven/details', { files: [{ name: 'old', type: 'DIRECTORY' }] }] as const
  let isWhole = false
  const other = await serve(
    new Map<string, unknown>([catalog, ...poms]),
    ({ url }) => isWhole || !url.endsWith('a-2.pom'),
  )
  const cwd = temporaryDirectory()
  const rules = '[repositories.old]\ntype = "hosted"\nversions = "any"\nkeep_age = "1y"\n'
  writeFileSync(join(cwd, 'a.toml'), rules)
  const migrate = (stdin: string) =>
    node.run(['migrate', other.url, '--yes', '--file', 'a.toml'], { cwd, stdin, isTyped: true })
  const listed = async () => (await node.run(['repo', 'list'])).stdout
  expect((await migrate('y\n')).exitCode).toBe(1)
  isWhole = true
  expect((await migrate('n\n')).stdout).toMatch(/would move 1 version .*\n +o:a:1\n.*not set/)
  expect(await listed()).not.toContain('keep-age')
  await migrate('y\n')
  expect(await listed()).toContain('keep-age 1y')
})
