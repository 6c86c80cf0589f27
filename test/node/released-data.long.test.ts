/** The data directory of the released version, opened by this one and restored from a backup. */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { startNode } from '../backup/fixture.ts'
import { releasedAnswers, unpackReleasedSample } from '../support/fixture/released.ts'
import { type Server, startServer, temporaryDirectory } from '../support/fixture/server.ts'

const { tokens, answers, deleted } = releasedAnswers('0.1.0')

test('a data directory of the released version opens whole, and is written to and opened again', async () => {
  const data = unpackReleasedSample('0.1.0', 'data', temporaryDirectory())
  const first = await startServer({ data })
  expect(first.token).toBeUndefined()
  await expectWhole(first)
  const path = '/repository/releases/com/acme/later/1.0/later-1.0.jar'
  expect((await call(first, path, { method: 'PUT', body: 'new' })).status).toBe(201)
  await first.stop()

  const second = await startServer({ data })
  expect(await textOf(second, path)).toBe('new')
  await expectWhole(second)
  await second.stop()
})

test('a backup in format 1 of the same data restores whole', async () => {
  const home = temporaryDirectory()
  const fixture = fileURLToPath(new URL('../support/fixture/backup-format-1', import.meta.url))
  execFileSync('tar', ['-xzf', join(fixture, 'backup.tar.gz'), '-C', home])
  const admin = await startNode(home)
  await admin.json(
    'backup',
    'restore',
    'backup',
    '--key',
    join(fixture, 'backup.key'),
    '--take-over',
  )
  await expectWhole(admin.server)
})

async function expectWhole(server: Server): Promise<void> {
  for (const [path, answer] of Object.entries(answers)) {
    const file = /^(.*)\.sha512$/.exec(path)?.[1]
    expect([path, await textOf(server, `/repository/${path}`)]).toEqual([path, answer])
    if (file === undefined) continue
    const bytes = await (await call(server, `/repository/${file}`)).bytes()
    expect([file, createHash('sha512').update(bytes).digest('hex')]).toEqual([file, answer])
  }
  for (const path of deleted) expect((await call(server, `/repository/${path}`)).status).toBe(404)
  expect(await textOf(server, '/api/v1/control/user/k1', tokens.admin)).toBe('kept')
  expect(await textOf(server, '/api/v1/map/user/p1/s1', tokens.admin)).toBe('kept too')
  const revoked = { headers: { Authorization: `Bearer ${tokens.revoked}` } }
  expect((await call(server, '/repository/releases/', revoked)).status).toBe(401)
}

/** With the token that deploys, unless there are others. */
function call(server: Server, path: string, init: RequestInit = {}): Promise<Response> {
  const headers = { Authorization: `Bearer ${tokens.deploy}` }
  return fetch(server.url + path, { headers, ...init })
}

async function textOf(server: Server, path: string, token = tokens.deploy): Promise<string> {
  const headers = { Authorization: `Bearer ${token}` }
  return (await call(server, path, { headers })).text()
}
