/** `aether migrate` from stand-ins of Artifactory and Reposilite into a real node. */

import { hash } from 'node:crypto'
import { appendFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { behindProxy } from '../../../support/fixture/http-proxy.ts'
import { pomOf, type RunOptions, startServer, temporaryDirectory } from '../../fixture.ts'
import { metadataOf, Publisher, Side } from '../mirror/sides.ts'
import { LOGIN, REDIRECT_BYTES_MIN, startArtifactory, startReposilite } from './stand-ins.ts'

let node: Side
let central: Publisher

beforeAll(async () => {
  ;[node, central] = await Promise.all([Side.start(), Publisher.start()])
})

afterAll(() => Promise.all([node.stop(), central.upstream.close()]))

function migrate(url: string, flags: readonly string[] = [], options: RunOptions = {}) {
  const { cwd = temporaryDirectory() } = options
  writeFileSync(join(cwd, '.netrc'), `default login ${LOGIN.user} password ${LOGIN.password}`)
  const env = { HOME: cwd, ...options.env }
  return node.run(['migrate', url, '--yes', ...flags], { ...options, cwd, env })
}

test.each(['free', 'paid'] as const)(
  'the repositories and files of a %s Artifactory come along',
  async (edition) => {
    const [local, far, all] = [`${edition}.Local`, `${edition}-far`, `${edition}-all`]
    const large = 'x'.repeat(REDIRECT_BYTES_MIN)
    const artifactory = await startArtifactory(
      edition,
      [
        { key: local, type: 'LOCAL', handleSnapshots: false },
        { key: far, type: 'REMOTE', url: `${central.upstream.url}/${edition}` },
        { key: all, type: 'VIRTUAL', repositories: [far, local] },
      ],
      new Map([
        [`${local}/secret/a/1/a-1.pom`, pomOf('secret', 'a', '1')],
        [`${local}/secret/a/1/a-1.jar`, large],
        [`${local}/secret/a/maven-metadata.xml`, metadataOf(['1'])],
        [`${far}-cache/h/b/2/b-2.pom`, pomOf('h', 'b', '2')],
      ]),
    )
    const root = await migrate(new URL(artifactory.url).origin)
    expect(root.stderr).toContain(`aether migrate ${artifactory.url}`)

    const ran = await migrate(artifactory.url)
    expect(ran.exitCode, ran.stdout + ran.stderr).toBe(0)
    expect(ran.stdout).toContain('realm = "Artifactory Realm"')
    expect(ran.stdout).toContain('Compared 1 metadata file')
    const { repositories } = await node.json('repo', 'list')
    expect(repositories.filter(({ name }) => name.startsWith(edition))).toEqual(
      expect.arrayContaining([
        expect.objectContaining({ name: `${edition}-local`, versions: 'release' }),
        expect.objectContaining({ name: all, members: [`${edition}-local`, far] }),
      ]),
    )
    expect(await node.get('secret/a/1/a-1.jar', all)).toBe(large)
    expect(await node.get('h/b/2/b-2.pom', all)).toBe(pomOf('h', 'b', '2'))
    expect(artifactory.forwarded).toEqual([])
    expect(central.upstream.requests.filter(({ path }) => path.includes('secret'))).toEqual([])
  },
)

test('generic repositories are copied, and the plan names other formats and failing deploy URLs', async () => {
  const virtual = { type: 'VIRTUAL', defaultDeploymentRepo: 'own' }
  const artifactory = await startArtifactory(
    'paid',
    [
      { key: 'own', type: 'LOCAL' },
      { key: 'vendors', type: 'LOCAL' },
      { key: 'installers', type: 'LOCAL', packageType: 'Generic' },
      { key: 'scripts', type: 'LOCAL', packageType: 'Npm' },
      { ...virtual, key: 'single', repositories: ['own'] },
      { ...virtual, key: 'nested', repositories: ['single', 'vendors'] },
    ],
    new Map([
      ['installers/tools/setup.exe', 'setup'],
      ['installers/README', 'text'],
    ]),
  )
  const ran = await migrate(artifactory.url)
  expect(ran.exitCode, ran.stdout + ran.stderr).toBe(0)
  expect(await node.get('tools/setup.exe', 'installers')).toBe('setup')
  expect(await node.get('README', 'installers')).toBe('text')
  expect(ran.stdout).toContain('scripts is skipped')
  expect(ran.stdout.match(/\w+ forwards deploys to own/g)).toEqual([
    'nested forwards deploys to own',
  ])
})

test('the secret of a webhook that was added to the file stays out of logs', async () => {
  const { url } = await startReposilite({ hooked: [] }, new Map())
  const cwd = temporaryDirectory()
  const { file } = JSON.parse((await migrate(url, ['--dry-run', '--json'], { cwd })).stdout)
  const webhook = `url = "${central.upstream.url}/hook"\nevents = ["advisory"]`
  appendFileSync(join(cwd, file), `\n[webhooks.chat]\n${webhook}\n`)
  expect(await migrate(url, [], { cwd })).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('only to a terminal or with --json'),
  })
  const { stdout, stderr } = await migrate(url, ['--json'], { cwd })
  expect(JSON.parse(stdout).signingSecrets).toEqual({ chat: expect.stringMatching(/^whsec_/) })
  expect(stderr).not.toContain('whsec_')
})

test('local mirrors of Reposilite become a group, and the plan names the new URLs', async () => {
  const reposilite = await startReposilite(
    { team: [], combined: ['team'], both: ['team'] },
    new Map([
      ['team/t/a/1/a-1.pom', pomOf('t', 'a', '1')],
      ['both/u/a/1/a-1.pom', pomOf('u', 'a', '1')],
    ]),
  )
  const ran = await migrate(reposilite.url)
  expect(ran.exitCode, ran.stdout + ran.stderr).toBe(0)
  expect(await node.get('t/a/1/a-1.pom', 'combined')).toBe(pomOf('t', 'a', '1'))
  expect(await node.get('u/a/1/a-1.pom', 'both')).toBe(pomOf('u', 'a', '1'))
  expect(ran.stdout).toContain('--members both,team')
  expect(ran.stdout).toContain('/repository/<name>/')
  expect(ran.stdout).not.toContain('Add a proxy')
})

test('a Reposilite fills the repositories that exist, and changes none of their settings', async () => {
  await node.json('repo', 'set', 'releases', '--quota', '1GB')
  const pom = pomOf('r', 'a', '1')
  const reposilite = await startReposilite(
    { releases: ['https://mirror.example/m2'], private: [] },
    new Map([
      ['releases/r/a/1/a-1.pom', pom],
      ['releases/r/a/1/a-1.pom.sha1', hash('sha1', pom)],
      ['releases/r/a/maven-metadata.xml', metadataOf(['1'])],
      ['private/p/a/1+2/a-1+2.pom', pomOf('p', 'a', '1+2')],
    ]),
  )
  const ran = await migrate(reposilite.url, ['--json'])
  expect(ran.exitCode, ran.stderr).toBe(0)
  const { changes, remarks } = JSON.parse(ran.stdout)
  expect(changes).toMatchObject([{ action: 'add', name: 'private' }])
  expect(remarks.join()).toContain('releases mirrors https://mirror.example/m2')
  expect(await node.get('r/a/1/a-1.pom', 'releases')).toBe(pom)
  expect(await node.get('p/a/1+2/a-1+2.pom', 'private')).toBe(pomOf('p', 'a', '1+2'))
  expect(reposilite.forwarded).toEqual([])
})

test('the other server is reached through an HTTP proxy, and gets the pause that it asks for', async () => {
  const files = new Map([['far/f/a/1/a-1.pom', pomOf('f', 'a', '1')]])
  const reposilite = await startReposilite({ far: [] }, files)
  const proxy = await startServer(({ url, method }, response, count) => {
    if (url.endsWith('.pom') && count === 0) response.writeHead(429, { 'retry-after': '1' }).end()
    else {
      void fetch(reposilite.url + new URL(url).pathname, { method }).then(async (answer) =>
        response.writeHead(answer.status).end(await answer.text()),
      )
    }
    return true
  })
  const ran = await migrate(behindProxy(reposilite.url), [], { env: { HTTP_PROXY: proxy.url } })
  expect(ran.exitCode, ran.stderr).toBe(0)
  expect(proxy.summary().filter((it) => it === 'GET a-1.pom').length).toBeGreaterThan(1)
  expect(await node.get('f/a/1/a-1.pom', 'far')).toBe(pomOf('f', 'a', '1'))
})

test('clean-up rules wait for a whole copy, and for a confirmed preview by the old dates', async () => {
  const poms = ['1', '2'].map((it) => [`old/o/a/${it}/a-${it}.pom`, pomOf('o', 'a', it)] as const)
  const files = new Map([...poms, ['old/o/a/2/a-2.pom.sha1', hash('sha1', 'other bytes')]])
  const other = await startReposilite({ old: [] }, files)
  const cwd = temporaryDirectory()
  const rules = '[repositories.old]\ntype = "hosted"\nversions = "any"\nkeep_age = "1y"\n'
  writeFileSync(join(cwd, 'a.toml'), rules)
  const answer = (stdin: string) =>
    migrate(other.url, ['--file', 'a.toml'], { cwd, stdin, isTyped: true })
  const listed = async () => (await node.run(['repo', 'list'])).stdout
  expect((await answer('y\n')).exitCode).toBe(1)
  files.delete('old/o/a/2/a-2.pom.sha1')
  expect((await answer('n\n')).stdout).toMatch(/would move 1 version .*\n +o:a:1\n.*not set/)
  expect(await listed()).not.toContain('keep-age')
  await answer('y\n')
  expect(await listed()).toContain('keep-age 1y')
})
