/** The data directory of the release 0.2.0, opened by this version, backed up and restored. */
import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Admin, sha256 } from '../backup/fixture.ts'
import { freePort } from '../support/fixture/port.ts'
import { releasedAnswers, unpackReleasedSample } from '../support/fixture/released.ts'
import { startServer, temporaryDirectory } from '../support/fixture/server.ts'

const { tokens, libSha256 } = releasedAnswers('0.2.0')
const NOTES = { map: 'written by 0.2.0', cache: 'written by 0.2.0', secret: 'open sesame' }

test('the data of 0.2.0 opens whole, and its backup restores', async () => {
  const home = temporaryDirectory()
  const opened = await start(home, (directory) => unpackReleasedSample('0.2.0', 'data', directory))
  expect(opened.server.token).toBeUndefined()
  await expectWhole(opened)
  await opened.admin.untilBackupsWork()
  await opened.admin.json('backup', 'create', 'out')
  await opened.stop()

  const restored = await start(home, (directory) => join(directory, 'data'))
  const fresh = new Admin(restored.server.url, restored.server.token!, home)
  await fresh.untilBackupsWork()
  await fresh.json('backup', 'restore', 'out', '--take-over')
  await expectWhole(restored)
})

async function start(home: string, dataIn: (directory: string) => string) {
  const directory = temporaryDirectory()
  // Slices have users of their own where those can reach the data directory.
  chmodSync(directory, 0o755)
  const port = await freePort()
  writeFileSync(join(directory, 'aether.toml'), `[routing]\nport = ${port}\n`)
  const server = await startServer({ data: dataIn(directory), cwd: directory })
  let stopped: Promise<unknown> | undefined
  /** As Ctrl-C, which ends all that the node runs. */
  const stop = async () => {
    if (stopped === undefined) process.kill(server.pid, 'SIGINT')
    stopped = server.exited
    await stopped
  }
  onTestFinished(stop)
  const admin = new Admin(server.url, tokens.admin, home)
  return { server, admin, router: `http://127.0.0.1:${port}`, stop }
}

async function expectWhole({ admin, router }: Awaited<ReturnType<typeof start>>) {
  const builder = new Admin(admin.url, tokens.release, '')
  expect(await builder.digest('/repository/public/com/acme/lib/2.0/lib-2.0.jar')).toBe(libSha256)
  expect(await builder.digest('/repository/public/org/x/big/1/big-1.jar')).toBe(
    sha256(Buffer.alloc(3_000_000, 'jar-')),
  )
  expect((await builder.send('GET', '/api/v1/tokens')).status).toBe(403)
  expect((await admin.json('token', 'list')).tokens).toContainEqual(
    expect.objectContaining({ name: 'notes-ci', role: 'release', blueprint: 'notes' }),
  )
  expect((await admin.run('repo', 'list')).stdout).toMatch(/libs +hosted[\s\S]*partner +proxy/)
  expect((await admin.run('audit', '--json')).stdout).toContain('blueprint notes')
  const answer = () => fetch(`${router}/notes/`).then((response) => response.json())
  await expect.poll(answer, { timeout: 120_000 }).toEqual(NOTES)
}
