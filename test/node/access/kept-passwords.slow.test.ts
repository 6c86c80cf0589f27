import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Server } from '../../support/fixture/server.ts'
import { type Actor, startCompany } from './fixture.ts'

let server: Server
let admin: Actor

beforeAll(async () => {
  ;({ server, admin } = await startCompany())
})

afterAll(() => server.stop())

function keep(name: string, password: string, flags = '--expires 90d') {
  return admin.run(`token create ${name.toLowerCase()} --keep-password ${name} ${flags}`, password)
}

async function status(login: string, method = 'GET', encoding: BufferEncoding = 'utf8') {
  const Authorization = `Basic ${Buffer.from(login, encoding).toString('base64')}`
  const [path, body] = method === 'GET' ? ['releases/'] : ['releases/g/a/1/a-1.jar', 'jar']
  return (await admin.send(method, path, body, { Authorization })).status
}

test('a kept password works with its user name only, within its role, until it is revoked', async () => {
  const kept = await keep('Jenkins', '\uFEFFpäss: word\r\n', '--role read --expires 90d')
  expect(kept).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining('Jenkins can keep using this password'),
  })
  const together = Array.from({ length: 12 }, () => status('Jenkins:päss: word'))
  expect(new Set(await Promise.all(together))).toEqual(new Set([200]))
  expect(await status('Jenkins:päss: word', 'GET', 'latin1')).toBe(200)
  expect(await status('Jenkins:päss: word', 'PUT')).toBe(403)
  expect(await status('other:päss: word')).toBe(401)
  expect(await status('Jenkins:wrong')).toBe(401)
  expect(await status(`Jenkins:${admin.token}`, 'PUT')).toBe(201)
  const shown = (await admin.ok('token list --json')) + (await admin.ok('audit --json'))
  expect(shown).not.toMatch(/päss|scrypt/)
  expect((await admin.get('/api/v1/control/tokens/jenkins')).text).not.toContain('päss')
  await admin.ok('token revoke jenkins')
  expect(await status('Jenkins:päss: word')).toBe(401)
  await keep('Jenkins', 'another')
  expect([await status('Jenkins:päss: word'), await status('Jenkins:another')]).toEqual([401, 200])
})

test('a kept password expires', async () => {
  await keep('brief', 'secret', '--expires 1ms')
  const Authorization = `Basic ${btoa('brief:secret')}`
  expect((await admin.get('releases/', { Authorization })).text).toContain('Token expired')
})

test('guesses are limited, without locking out the jobs that have the password', async () => {
  await keep('guessed', 'secret')
  for (let count = 0; count < 8; count++) expect(await status('guessed:outdated')).toBe(401)
  expect(await status('guessed:secret')).toBe(200)
  const guesses = await Promise.all([1, 2, 3, 4, 5, 6].map((guess) => status(`guessed:${guess}`)))
  expect(guesses.sort()).toEqual([401, 401, 401, 401, 429, 429])
  expect(await status('guessed:secret')).toBe(200)
})

test.each([
  ['secret', '--role deploy', /requires an expiry/],
  ['secret', '--expires 2y', /at most one year/],
  ['secret', '--role admin --expires 1d', /"read" or "deploy"/],
  ['', '--expires 1d', /password must not be empty/],
  ['aether_secret', '--expires 1d', /or an Aether token/],
])('the password %j with %s is refused', async (password, flags, why) => {
  const { exitCode, stderr } = await keep('refused', password, flags)
  expect([exitCode, stderr]).toEqual([2, expect.stringMatching(why)])
  expect(stderr).not.toContain('secret')
})

test('a user name has one password', async () => {
  await keep('twice', 'one')
  const second = await admin.run('token create again --keep-password twice --expires 1d', 'two')
  expect(second.stderr).toContain('aether token revoke twice')
})
