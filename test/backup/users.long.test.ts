/** Users in backups, whose password hashes only the key reveals. */
import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { Actor, addLocalUser } from '../node/access/fixture.ts'
import { unpackReleasedProgram } from '../support/fixture/released.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { type Admin, bytesOf, filesIn, jarPath, sha256, startNode } from './fixture.ts'

const actorOf = ({ url, token, home }: Admin) => new Actor(url, token, home)

const signsIn = async ({ url }: Admin, name: string) =>
  (await new Actor(url).run(`login --user ${name}`, 'a password')).exitCode === 0

/** Reports whether the directory has a hash in clear. */
const revealsHash = ({ home }: Admin) =>
  filesIn(join(home, 'out')).some((file) => /scrypt:[\w-]{16}/.test(readFileSync(file, 'latin1')))

async function restored({ home }: Admin, ...args: string[]) {
  const node = await startNode(home)
  const { stdout, stderr, exitCode } = await node.run('backup', 'restore', 'out', ...args)
  expect(exitCode, stderr).toBe(0)
  return Object.assign(node, { stdout })
}

test('full and incremental backups encrypt users, who are lost without the key', async () => {
  const node = await startNode()
  const jar = bytesOf('lib', 100)
  await node.deploy(jarPath('lib'), jar)
  await addLocalUser(actorOf(node), 'olga')
  await node.json('backup', 'create', 'out')
  await addLocalUser(actorOf(node), 'piet')
  await node.json('backup', 'create', 'out')
  expect(revealsHash(node)).toBe(false)

  const whole = await restored(node)
  expect([await signsIn(whole, 'olga'), await signsIn(whole, 'piet')]).toEqual([true, true])
  const keyless = await restored(node, '--without-key')
  expect(keyless.stdout).toMatch(/users, .* were not restored/)
  expect((await keyless.json('user', 'list')).users).toEqual([])
  expect(await keyless.digest(jarPath('lib'))).toBe(sha256(jar))
})

test('no backup after an upgrade from 0.11.0 reuses its unencrypted users', async () => {
  const launcher = join(unpackReleasedProgram('0.11.0', temporaryDirectory()), 'bin/aether.mjs')
  const old = await startNode(temporaryDirectory(), { launcher })
  for (const name of ['olga', 'piet']) await addLocalUser(actorOf(old), name)
  // Until the server is upgraded, its own release must be able to read its backups.
  const { id } = await old.json('backup', 'create', 'out')
  const verify = [launcher, 'backup', 'verify', 'out']
  await promisify(execFile)(process.execPath, verify, { env: old.env, cwd: old.home })
  expect(revealsHash(old)).toBe(true)
  expect(await signsIn(await restored(old, id), 'olga')).toBe(true)

  await old.server.stop()
  const node = Object.assign(await startNode(old.home, { data: old.server.data }), {
    token: old.token,
  })
  // The cluster's level rises shortly after the start.
  await expect
    .poll(async () => {
      await node.json('backup', 'create', 'out', '--keep', '1')
      return revealsHash(node)
    })
    .toBe(false)
  expect(await signsIn(await restored(node), 'piet')).toBe(true)
})
