/** `aether doctor` against real nodes. */
import { chmodSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Admin, startNode } from '../../../backup/fixture.ts'
import { temporaryDirectory } from '../../../support/fixture/server.ts'
import { Arena } from '../../../system/nemesis/arena.ts'
import { aether } from '../../fixture.ts'

const KEY = 'c3'.repeat(32)

const SLOW = { timeout: 60_000, interval: 500 }

/** `check: status` of each finding. */
async function findingsOf(admin: Admin): Promise<string[]> {
  const { findings } = JSON.parse((await admin.run('doctor', '--json')).stdout)
  for (const { status, next } of findings) expect(next === undefined).toBe(status === 'ok')
  return findings.map(({ check, status }) => `${check}: ${status}`)
}

test('a new node that was opened has problems, each with its command', async () => {
  const node = await startNode()
  const { exitCode, stdout } = await node.run('doctor')
  expect(exitCode).toBe(1)
  expect(stdout).toMatch(/^PROBLEM +backup +.*\n +→ aether backup setup/m)
  expect(await findingsOf(node)).toEqual(
    expect.arrayContaining([
      'encryption: warning',
      'anonymous-access: problem',
      'tokens: ok',
      'clocks: ok',
    ]),
  )
})

test('a prepared node has no problem, and its bundle has no secret', async () => {
  const cwd = temporaryDirectory()
  const settings = `hosts = ["repo.example"]
    [backup]
    directory = "backups"
    key_file = "backup.key"`
  writeFileSync(join(cwd, 'aether.toml'), settings)
  const node = await startNode(cwd, {
    cwd,
    controlsJobs: true,
    env: { AETHER_ENCRYPTION_KEY: KEY },
  })
  const add = ['repo', 'add', 'vendor', '--url', 'https://127.0.0.1:1/', '--username', 'u']
  await aether([...add, '--password'], { env: node.env, stdin: 'upstream password' })
  await node.send('PUT', '/api/v1/secrets/db', 'application secret')
  const problems = async () => (await findingsOf(node)).filter((it) => it.endsWith('problem'))
  await node.server.runJob('backup')
  await expect.poll(problems, SLOW).toEqual(['tls: problem'])
  expect(await findingsOf(node)).toEqual(
    expect.arrayContaining([
      'backup: ok',
      'backup: warning',
      'backup-key: ok',
      'private-groups: warning',
      'backup-key: not-checked',
    ]),
  )

  await node.run('doctor', '--bundle', 'bundle.json')
  const bundle = readFileSync(join(cwd, 'bundle.json'), 'utf8')
  expect(statSync(join(cwd, 'bundle.json')).mode & 0o777).toBe(0o600)
  const backupKey = readFileSync(join(cwd, 'backup.key'), 'utf8').trim()
  for (const secret of [KEY, backupKey, node.token, 'upstream password', 'application secret']) {
    expect(bundle).not.toContain(secret)
  }
  const [own] = JSON.parse(bundle).status.diagnostics.nodes
  expect(own.settings).toMatchObject({ encryption_key: '[hidden]', hosts: ['repo.example'] })
  expect(own.log.join()).toContain('"addedBytes":')
  expect(own.log.join()).not.toContain('"msg":"request"')

  writeFileSync(join(cwd, 'backup.key'), 'd4'.repeat(32))
  chmodSync(join(cwd, 'backup.key'), 0o644)
  expect(await problems()).toEqual(['tls: problem', 'keys: problem', 'backup-key: problem'])

  const { token } = await node.json('token', 'create', 'reader', '--role', 'read')
  const reader = new Admin(node.url, token, cwd)
  // Encryption is not checked until the node has rewritten its log.
  await expect
    .poll(() => findingsOf(reader), SLOW)
    .toEqual(expect.arrayContaining(['tls: not-checked', 'encryption: ok']))
  expect((await reader.run('doctor')).exitCode).toBe(1)
})

test('a node that is down is not checked, and the others are', async () => {
  const arena = await Arena.open({ seed: 1, founders: ['n1', 'n2', 'n3'] })
  onTestFinished(() => arena.close())
  await arena.start()
  const token = arena.cluster.credentials.Authorization.replace('Bearer ', '')
  const admin = new Admin(arena.node('n1').origin, token, temporaryDirectory())
  const report = async () => (await admin.run('doctor')).stdout
  await expect.poll(report, SLOW).toMatch(/^ok +copies +.*\b3\b/m)
  expect(await report()).toMatch(/^ok +cluster-tls /m)
  await arena.node('n3').kill()
  await expect.poll(report, SLOW).toMatch(/^PROBLEM +copies +n3 .*\bdown\b/m)
  // On a busy machine, a report may also name n2 as too slow.
  await expect.poll(report, SLOW).toMatch(/^not checked +tls +n3: /m)
  expect(await report()).not.toMatch(/^ok +(keys|versions|disks|anonymous-access)/m)
})
