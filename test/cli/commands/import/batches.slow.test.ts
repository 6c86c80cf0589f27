import { hash } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { UPLOADS_MAX } from '../../../../src/migration/import/upload.ts'
import { type Server, startServer } from '../../../support/fixture/server.ts'
import { aether, temporaryDirectory } from '../../fixture.ts'

let server: Server

beforeAll(async () => {
  server = await startServer({ env: { AETHER_REQUEST_LOG: 'true' } })
})

afterAll(() => server.stop())

function run(...args: readonly string[]) {
  return aether(args, { env: { AETHER_SERVER: server.url, AETHER_TOKEN: server.token ?? '' } })
}

function jarOf(group: string, version: number): string {
  return `com/${group}/lib/${version}/lib-${version}.jar`
}

function treeOf(files: Readonly<Record<string, string>>): string {
  const root = temporaryDirectory()
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), content)
  }
  return root
}

async function got(path: string): Promise<string | number> {
  const answer = await fetch(`${server.url}/repository/releases/${path}`)
  return answer.ok ? answer.text() : answer.status
}

function sendBatch(body: string) {
  const headers = { authorization: `Bearer ${server.token}` }
  return fetch(`${server.url}/api/v1/import/files`, { method: 'PUT', headers, body })
}

test('small files need no request of their own, and each is in the audit log', async () => {
  const files = Array.from({ length: 300 }, (_, at) => [jarOf('many', at), `jar ${at}`])
  const { stdout } = await run('import', treeOf(Object.fromEntries(files)), '--json')
  expect(JSON.parse(stdout).repositories.releases).toMatchObject({ files: 300, newFiles: 300 })
  await expect.poll(() => server.output.stderr).toContain('/api/v1/import/files')
  expect(server.output.stderr).not.toContain('/repository/releases/com/many')
  for (const [path, content] of files.slice(250)) expect(await got(path)).toBe(content)
  const audit = JSON.parse((await run('audit', '--count', '1000', '--json')).stdout)
  const deploys = audit.entries.filter(
    ({ action, subject }) => action === 'deploy' && subject.includes('com/many/'),
  )
  expect(deploys).toHaveLength(300)
  expect(deploys[0].from).toContain('127.0.0.1')
})

test('a file that does not match its checksum is named, and the rest of its batch is stored', async () => {
  const root = treeOf({
    [jarOf('mixed', 1)]: 'good',
    [`${jarOf('mixed', 1)}.sha1`]: hash('sha1', 'good'),
    [jarOf('mixed', 2)]: 'rotten',
    [`${jarOf('mixed', 2)}.sha1`]: hash('sha1', 'good'),
  })
  const { exitCode, stderr } = await run('import', root)
  expect(exitCode).toBe(1)
  expect(stderr).toMatch(/lib-2\.jar: The SHA1 of the body is/)
  expect([await got(jarOf('mixed', 1)), await got(jarOf('mixed', 2))]).toEqual(['good', 404])
})

test('a batch skips what a PUT would refuse, and stores nothing if it ends early', async () => {
  const file = { repository: 'releases', path: jarOf('raw', 1), sizeBytes: 1, headers: {} }
  const others = [{ repository: 'public' }, { repository: 'snapshots' }, { path: '../a/1/a-1.jar' }]
  const head = JSON.stringify({ files: [file, ...others.map((other) => ({ ...file, ...other }))] })
  expect((await sendBatch(`${head}\nabc`)).status).toBe(400)
  expect((await sendBatch('no list\n')).status).toBe(400)
  expect(await got(file.path)).toBe(404)
  const { outcomes } = await (await sendBatch(`${head}\nabcd`)).json()
  expect(outcomes).toEqual(['created', 'skipped', 'skipped', 'skipped'])
  expect(await got(file.path)).toBe('a')
})

test('a batch skips a file with a header that only its own PUT obeys', async () => {
  const headers = { 'if-match': '"other"' }
  const file = { repository: 'releases', path: jarOf('condition', 1), sizeBytes: 1, headers }
  const answer = await sendBatch(`${JSON.stringify({ files: [file] })}\na`)
  expect(await answer.json()).toEqual({ outcomes: ['skipped'] })
})

test('a batch whose first line is too long is refused', async () => {
  const answer = await sendBatch(`{"files":[]}${' '.repeat(1_024 ** 2)}\n`)
  expect(answer.status).toBe(400)
})

test('after a failure that ends the import, the files that wait for their turn are not sent', async () => {
  expect((await run('repo', 'set', 'releases', '--quota', '1KB')).exitCode).toBe(0)
  onTestFinished(async () => void (await run('repo', 'set', 'releases', '--quota', '1GB')))
  // In one directory, so that all are under way before the first is refused.
  const paths = Array.from({ length: 300 }, (_, at) => `com/full/lib/1/lib-1-part${at}.jar`)
  const files = paths.map((path) => [path, 'x'.repeat(2_000)])
  const root = treeOf(Object.fromEntries(files))
  expect((await run('import', root)).stderr).toContain('quota')
  await got('end-of-the-log')
  await expect.poll(() => server.output.stderr).toContain('end-of-the-log')
  expect(server.output.stderr.match(/"status":507/g)?.length).toBeLessThanOrEqual(UPLOADS_MAX)
})
