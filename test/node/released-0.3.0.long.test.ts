/** What the release 0.3.0 stored, as `fixture/released-0.3.0/README.md` lists it. Needs Java. */
import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Admin, jarPath, sha256 } from '../backup/fixture.ts'
import { download, s3Client } from '../files/client.ts'
import { useEndpoint } from '../storage/s3-client/fixture.ts'
import { freePort } from '../support/fixture/port.ts'
import { releasedAnswers, unpackReleasedSample } from '../support/fixture/released.ts'
import { startServer, temporaryDirectory } from '../support/fixture/server.ts'

const { tokens, filesSecret } = releasedAnswers('0.3.0')

const FILES_KEY = { accessKeyId: 'ledger', secretAccessKey: filesSecret }

const SLOW = { timeout: 120_000, interval: 200 }

/** The node runs on the day after the data was written, so that trash and stream have not expired. */
const SET_CLOCK = `const { now } = Date, shift = Date.parse('2026-12-27') - now(); Date.now = () => now() + shift`

test('the data directory of 0.3.0 opens whole, and its own bucket takes no backup', async () => {
  const node = await start((directory) => unpackReleasedSample('0.3.0', 'data', directory))
  expect(node.server.token).toBeUndefined()
  await expectWhole(node)
  onTestFinished(useEndpoint(node.files, FILES_KEY))
  const { exitCode, stderr } = await node.admin.run('backup', 'create', 's3://uploads/backups')
  expect([exitCode, stderr]).toEqual([1, expect.stringContaining('AWS_SECRET_ACCESS_KEY')])
})

test('the backup of 0.3.0 restores whole, and its Java application starts by itself', async () => {
  const node = await start((directory) => join(directory, 'data'))
  const fresh = new Admin(node.server.url, node.server.token, temporaryDirectory())
  unpackReleasedSample('0.3.0', 'backup', fresh.home)
  await fresh.untilBackupsWork()
  await fresh.json('backup', 'verify', 'backup', '--key', 'backup.key')
  await fresh.json('backup', 'restore', 'backup', '--key', 'backup.key', '--take-over')
  await expectWhole(node)
})

type Node = Awaited<ReturnType<typeof start>>

async function start(dataIn: (directory: string) => string) {
  const directory = temporaryDirectory()
  // Slices have users of their own where those can reach the data directory.
  chmodSync(directory, 0o755)
  const first = await freePort(4)
  const sections = ['routing', 'services.messaging', 'services.files', 'caching']
  const settings = sections.map((section, at) => `[${section}]\nport = ${first + at}\n`)
  writeFileSync(join(directory, 'aether.toml'), settings.join(''))
  const env = { NODE_OPTIONS: `--import=data:text/javascript;base64,${btoa(SET_CLOCK)}` }
  const server = await startServer({ data: dataIn(directory), cwd: directory, env })
  // As Ctrl-C, which ends all that the node runs.
  onTestFinished(async () => {
    process.kill(server.pid, 'SIGINT')
    await server.exited
  })
  const [router, messaging, files] = sections.map((_, at) => `http://127.0.0.1:${first + at}`)
  return { server, admin: new Admin(server.url, tokens.admin, directory), router, messaging, files }
}

async function expectWhole(node: Node) {
  const answer = () => fetch(`${node.router}/ledger/first`).then((response) => response.text())
  await expect.poll(answer, SLOW).toBe('{"text":"written by 0.3.0"}')
  await expectArtifacts(node)
  await expectMessages(node)
  const s3 = s3Client(node.files, FILES_KEY)
  onTestFinished(() => s3.destroy())
  expect(`${await download(s3, 'uploads', 'small')}`).toBe('written by 0.3.0')
  expect(sha256(await download(s3, 'uploads', 'large'))).toBe(sha256(Buffer.alloc(5e6, 'object-')))
  expect((await node.admin.json('verify')).isIntact).toBe(true)
}

async function expectArtifacts({ admin }: Node) {
  const reader = new Admin(admin.url, tokens.reader, '')
  const hidden = jarPath('hidden', '1.0', 'org/other')
  expect(await reader.digest(jarPath('lib', '2.0'))).toMatch(/^[0-9a-f]{64}$/)
  expect(await reader.digest(jarPath('lib', '1.1'))).toBe(403)
  expect(await reader.digest(jarPath('lib', '1.0'))).toBe(404)
  expect(await reader.digest(hidden)).toBe(403)
  expect(await admin.digest(hidden)).toMatch(/^[0-9a-f]{64}$/)
  const search = async () => (await admin.run('search', 'lib')).stdout
  await expect.poll(search, SLOW).toMatch(/com\.acme:lib\b.*2\.0/)
  expect(await admin.text('/api/v1/repositories')).toContain('"quota')
  await admin.json('trash', 'restore', 'com.acme:lib:1.0')
  expect(await reader.digest(jarPath('lib', '1.0'))).toMatch(/^[0-9a-f]{64}$/)
}

async function expectMessages({ messaging }: Node) {
  const call = async (path: string, body: object) => {
    const headers = { authorization: `Basic ${btoa(`ledger:${tokens.admin}`)}` }
    const request = { method: 'POST', headers, body: JSON.stringify(body) }
    return (await fetch(`${messaging}/v1/${path}`, request)).json()
  }
  const keys: string[] = []
  for (let from = 0, end = 1; from < end;) {
    const read = await call('streams/events/read', { partition: 0, from, max: 1_000 })
    keys.push(...read.messages.map(({ key }) => key))
    from = read.nextOffset
    end = read.endOffset
  }
  expect(keys).toEqual(Array.from({ length: 20_000 }, (_, at) => `k${at + 1}`))
  const next = await call('streams/events/groups/audit/receive', { max: 1, waitMs: 20_000 })
  expect(next.messages).toMatchObject([{ offset: 15_000 }])
  const mails = await call('queues/mails/tail', { count: 10 })
  expect(mails.messages).toMatchObject([{ value: 'one' }, { value: 'two' }])
}
