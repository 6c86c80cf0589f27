import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Actor, addLocalUser } from '../node/access/fixture.ts'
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
  expect(keyless.stdout).toMatch(/\busers\b.*\btokens\b/)
  expect((await keyless.json('user', 'list')).users).toEqual([])
  expect(await keyless.digest(jarPath('lib'))).toBe(sha256(jar))
})
