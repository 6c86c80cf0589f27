import { beforeAll, expect, test } from 'vitest'
import { Actor, addLocalUser, startCompany } from './fixture.ts'

const DAY_MS = 86_400_000

let admin: Actor

beforeAll(async () => {
  ;({ admin } = await startCompany())
})

async function failureOfRotation(name: string) {
  const { status, text } = await admin.send('POST', `/api/v1/tokens/${name}/rotate`)
  return [status, JSON.parse(text).kind]
}

test('a rotated token keeps its scope, grants and lifetime, and the old secret fails', async () => {
  const before = await admin.createToken('ci --role deploy --group com.acme --expires 30d')
  await admin.ok('grant token:ci deploy --group org.partner')
  expect(await before.deploy('com.acme:app:1')).toBe(201)
  const startMs = Date.now()
  const { token, createdMs, expiresMs, ...others } = await admin.json('token rotate ci')
  expect(others).toEqual({ name: 'ci', role: 'deploy', groupIds: ['com.acme'], createdBy: 'admin' })
  expect(createdMs).toBeGreaterThanOrEqual(startMs)
  expect((expiresMs - createdMs) / DAY_MS).toBeCloseTo(30)
  const after = new Actor(admin.url, token)
  expect(await before.deploy('com.acme:app:2')).toBe(401)
  expect(await after.deploy('com.acme:app:2')).toBe(201)
  expect(await after.deploy('org.partner:app:2')).toBe(201)
  expect(await after.deploy('org.other:app:2')).toBe(403)
  expect(await admin.audit()).toContain('admin rotate token ci')
})

test('an overlap keeps the old secret until its time, another rotation or a revocation', async () => {
  const first = await admin.createToken('jobs --role deploy')
  const rotate = async (flags) => new Actor(admin.url, await admin.ok(`token rotate jobs ${flags}`))
  const statuses = (...all) => Promise.all(all.map((it) => it.status('/repository/')))
  const second = await rotate('--overlap 1h')
  expect(await first.deploy('com.acme:job:1')).toBe(201)
  expect(await first.ok('whoami')).toContain('this old secret of jobs expires in')
  expect(await second.ok('whoami')).not.toContain('warning')
  expect(await admin.ok('token list')).toMatch(/jobs .*never \(old secret in/)
  expect(await admin.ok('token list --json')).not.toMatch(/sha256/i)
  const third = await rotate('--overlap 1s')
  await expect.poll(() => statuses(first, second, third)).toEqual([401, 401, 200])
  const fourth = await rotate('--overlap 1h')
  await admin.ok('token revoke jobs')
  expect(await statuses(third, fourth)).toEqual([401, 401])
})

test("an overlap is at most 30 days, and ends at the old secret's expiry", async () => {
  await admin.createToken('brief --expires 3h')
  for (const time of ['31d', '0s', 'long']) {
    expect((await admin.run(`token rotate brief --overlap ${time}`)).exitCode).toBe(2)
  }
  const { stderr } = await admin.run('token rotate brief --overlap 1d')
  expect(stderr).toMatch(/stops working in [23] h, when it would have expired/)
})

test('a personal token has an overlap too, which a plain rotation ends', async () => {
  const eve = await addLocalUser(admin, 'eve')
  const before = await eve.createToken('ide')
  const after = new Actor(admin.url, await eve.ok('token rotate ide --overlap 1h'))
  for (const each of [before, after]) expect(await each.status('/api/v1/me')).toBe(200)
  expect(await admin.ok('user list --json')).not.toMatch(/sha256/i)
  await eve.ok('token rotate ide')
  for (const each of [before, after]) expect(await each.status('/api/v1/me')).toBe(401)
})

test('the last permanent administrator token and an imported password are not rotated', async () => {
  await admin.ok('token create old --role read --expires 1d --keep-password jenkins', 'a password')
  expect(await failureOfRotation('admin')).toEqual([409, 'last-administrator'])
  expect(await failureOfRotation('old')).toEqual([409, 'imported-password'])
  expect(await failureOfRotation('absent')).toEqual([404, 'unknown-token'])
})

test('users rotate their personal tokens, which the audit log finds by their name', async () => {
  const bob = await addLocalUser(admin, 'bob')
  await admin.ok('grant user:bob deploy')
  const before = await bob.createToken('ide --role read')
  expect(await before.status('/api/v1/me')).toBe(200)
  expect((await before.send('POST', '/api/v1/me/tokens/ide/rotate')).status).toBe(403)
  const after = new Actor(admin.url, await bob.ok('token rotate ide'))
  expect(await before.status('/api/v1/me')).toBe(401)
  expect(await after.status('/api/v1/me')).toBe(200)
  expect(await after.deploy('com.acme:app:3')).toBe(403)
  const login = (await bob.json('token list')).tokens.find(({ isLogin }) => isLogin)
  expect((await bob.run(`token rotate ${login.name}`)).stderr).toContain('cannot be rotated')
  for (const name of ['bob', 'Bob', 'user:bob']) {
    const { entries } = await admin.json(`audit --by ${name} --action rotate`)
    expect(entries).toMatchObject([{ by: 'user:bob', subject: 'personal token ide' }])
  }
})

test('offboarding lists the tokens whose current secret a user has received', async () => {
  const dana = await addLocalUser(admin, 'dana')
  await admin.ok('grant user:dana administer')
  const known = async () => {
    const { users } = await admin.json('user list')
    return users
      .find(({ name }) => name === 'dana')
      .clusterTokens.map(({ name }) => name)
      .sort()
  }
  const script = await dana.createToken('script --role admin --expires 1d')
  await script.createToken('child --role read')
  await admin.createToken('shared --role read')
  await dana.ok('token rotate shared')
  await script.ok('token rotate script')
  expect(await known()).toEqual(['child', 'script', 'shared'])
  await admin.ok('token rotate script')
  expect(await known()).toEqual(['child', 'shared'])
})
