import { beforeAll, expect, test } from 'vitest'
import { DEFAULT_SERVER } from '../../../src/base/default-server.ts'
import { adminTokenFiles } from '../../../src/cli/session/kept-tokens.ts'
import { openSession } from '../../../src/cli/session/open-session.ts'
import { type Actor, startCompany } from '../../node/access/fixture.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { aether } from '../fixture.ts'

let admin: Actor

beforeAll(async () => {
  ;({ admin } = await startCompany())
})

async function signIn(name: string) {
  const env = { HOME: temporaryDirectory() }
  const link = await admin.ok(`user add ${name}`)
  const { stderr } = await aether(['login', '--link', link], { env, stdin: 'a password' })
  expect(stderr).toContain(`Later commands use ${admin.url}`)
  return env
}

/** Without a saved token for it, opening a session sends nothing to the server. */
const serverOf = async (env, options?) =>
  (await openSession({}, { env, stderr: process.stderr }, options)).value.server.url

test('commands use the server of the last login, until logout', async () => {
  const env = await signIn('ann')
  expect((await aether(['whoami'], { env })).stdout).toContain('user:ann')
  expect(await serverOf({ ...env, AETHER_SERVER: 'http://127.0.0.1:1' })).toBe('http://127.0.0.1:1')
  expect(await serverOf(env, { usesLastLogin: false })).toBe(DEFAULT_SERVER)
  expect((await aether(['logout'], { env })).stdout).toContain(`Signed out of ${admin.url}`)
  expect(await serverOf(env)).toBe(DEFAULT_SERVER)
})

test('a node that starts at the default address becomes the default again', async () => {
  const env = await signIn('bob')
  adminTokenFiles(env).use([], ['http://127.0.0.1:8081'])
  expect(await serverOf(env)).toBe(admin.url)
  adminTokenFiles(env).use([], ['http://127.0.0.1:8080'])
  expect(await serverOf(env)).toBe(DEFAULT_SERVER)
})
