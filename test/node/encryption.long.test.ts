/** Encryption at rest on a single node, beginning with what the release 0.3.0 stored. */
import { chmodSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Admin, startNode } from '../backup/fixture.ts'
import { aether } from '../cli/fixture.ts'
import { searchFiles } from '../support/fixture/disk-search.ts'
import { freePort } from '../support/fixture/port.ts'
import { findRelease, releasedAnswers, unpackReleasedSample } from '../support/fixture/released.ts'
import { startServer, temporaryDirectory } from '../support/fixture/server.ts'

const [FIRST, SECOND] = ['a1', 'b2'].map((digits) => digits.repeat(32))

const SLOW = { timeout: 120_000, interval: 200 }

const ON = /^encryption: on with the key \w+$/m

function statusOf(admin: Admin) {
  return expect.poll(async () => (await admin.run('cluster', 'status')).stdout, SLOW)
}

/** Stores a secret of each kind that a command can make, and returns their texts. */
async function storeSecrets(admin: Admin, mark: string): Promise<string[]> {
  const texts = ['deleted', 'application', 'upstream'].map((kind) => `${kind}-secret-${mark}`)
  const [deleted, application, upstream] = texts
  await admin.send('PUT', '/api/v1/secrets/gone', deleted)
  await admin.json('secret', 'delete', 'gone')
  await admin.send('PUT', `/api/v1/secrets/${mark}`, application)
  const add = [
    'repo',
    'add',
    mark,
    '--url',
    'https://127.0.0.1:1/',
    '--username',
    'u',
    '--password',
  ]
  const added = await aether(add, { env: admin.env, stdin: upstream })
  expect(added.exitCode, added.stderr).toBe(0)
  const { secret } = await admin.json('webhook', 'add', mark, 'https://127.0.0.1:1/hook')
  return [...texts, secret]
}

test('switching it on leaves no clear text on the disk, and a backup needs only its own key', async () => {
  const home = temporaryDirectory()
  const plain = await startNode(home)
  const { data } = plain.server
  const secrets = await storeSecrets(plain, 'before')
  await statusOf(plain).toContain('encryption: OFF')
  await plain.server.stop()
  for (const secret of secrets) expect(searchFiles(data, [secret])).not.toEqual([])

  const server = await startServer({ data, env: { AETHER_ENCRYPTION_KEY: FIRST } })
  const admin = new Admin(server.url, plain.token, home)
  await statusOf(admin).toMatch(ON)
  secrets.push(...(await storeSecrets(admin, 'after')))
  await admin.json('backup', 'create', 'backup', '--key', 'backup.key')
  await server.kill()
  expect(searchFiles(data, [...secrets, FIRST])).toEqual([])
  expect(searchFiles(home, secrets)).toEqual([])
  for (const secret of [...secrets, FIRST]) expect(server.output.stderr).not.toContain(secret)

  const keyless = await startNode(home)
  await keyless.json('backup', 'restore', 'backup', '--key', 'backup.key', '--take-over')
  await keyless.server.stop()
  for (const secret of secrets.filter((text) => !text.startsWith('deleted'))) {
    expect(searchFiles(keyless.server.data, [secret])).not.toEqual([])
  }
})

test('the data of 0.3.0 is encrypted, gets another key, and keeps its application running', async () => {
  const directory = temporaryDirectory()
  // Slices have users of their own where those can reach the data directory.
  chmodSync(directory, 0o755)
  const data = unpackReleasedSample('0.3.0', 'data', directory)
  const first = await freePort(5)
  const sections = ['routing', 'services.messaging', 'services.files', 'caching']
  const ports = sections.map((section, at) => `[${section}]\nport = ${first + at}\n`)
  writeFileSync(join(directory, 'aether.toml'), ports.join(''))
  const platformKey = platformKeyIn(data)
  const start = async (env: Record<string, string>) => {
    // The application outlives the node, and finds the next one at the same port.
    const server = await startServer({ data, cwd: directory, env, port: first + 4 })
    onTestFinished(async () => void (await server.kill()))
    return { server, admin: new Admin(server.url, findRelease('0.3.0').adminToken, directory) }
  }
  const answer = () => fetch(`http://127.0.0.1:${first}/ledger/first`).then((it) => it.text())

  let node = await start({ AETHER_ENCRYPTION_KEY: FIRST })
  await statusOf(node.admin).toMatch(ON)
  await expect.poll(answer, SLOW).toContain('written by 0.3.0')
  await node.server.stop()
  // The application and its services still run.
  expect(searchFiles(data, [platformKey, releasedAnswers('0.3.0').filesSecret])).toEqual([])

  await expect(start({})).rejects.toThrow(/exit 2[\s\S]*encrypt/)
  await expect(start({ AETHER_ENCRYPTION_KEY: SECOND })).rejects.toThrow(
    /encrypt.* \w{12}\b.* \w{12}\b/,
  )

  node = await start({ AETHER_ENCRYPTION_KEY: SECOND, AETHER_PREVIOUS_ENCRYPTION_KEY: FIRST })
  await statusOf(node.admin).toMatch(/previous key.*remove it/)
  await node.server.stop()
  node = await start({ AETHER_ENCRYPTION_KEY: SECOND })
  await statusOf(node.admin).toMatch(ON)
  const filesKey = async () => (await node.admin.run('files', 'key', 'ledger')).stdout
  await expect.poll(filesKey, SLOW).toContain(releasedAnswers('0.3.0').filesSecret)
  await expect.poll(answer, SLOW).toContain('written by 0.3.0')
})

function platformKeyIn(data: string): string {
  const log = join(data, 'consensus/log')
  const text = readdirSync(log).map((name) => readFileSync(join(log, name), 'latin1'))
  return /"platform\/key","([0-9a-f]{64})"/.exec(text.join())[1]
}
