import { beforeAll, expect, test } from 'vitest'
import { Actor, addLocalUser, startCompany } from './fixture.ts'

let admin: Actor
let olga: Actor

beforeAll(async () => {
  admin = (await startCompany()).admin
  await admin.ok('grant group:admins admin')
  await admin.ok('grant group:developers deploy')
  olga = await addLocalUser(admin, 'olga --member-of admins')
})

const signIn = (name: string, password = 'a password') =>
  new Actor(admin.url).run(`login --user ${name}`, password)

test.each(['remove', 'reset'])('user %s lists the cluster tokens that stay', async (verb) => {
  const user = await addLocalUser(admin, `${verb}-1 --member-of admins`)
  const created = await user.run(`token create ${verb}-laptop --role admin --expires 1d`)
  expect(created.stderr).toContain('cluster token, not a personal token')
  const laptop = new Actor(admin.url, created.stdout.trim())
  await laptop.createToken(`${verb}-child`)
  expect(await admin.ok('token list')).toMatch(new RegExp(`${verb}-laptop .* user:${verb}-1`))

  const { stderr } = await admin.run(
    `user ${verb} ${verb}-1${verb === 'remove' ? ' --keep-tokens' : ''}`,
  )
  expect(stderr).toContain(`${verb}-laptop (admin), ${verb}-child (read)`)
  expect(await laptop.status('/api/v1/me')).toBe(200)
})

test.each(['remove', 'reset'])('user %s --revoke-tokens revokes only theirs', async (verb) => {
  const user = await addLocalUser(admin, `${verb}-2 --member-of admins`)
  const own = await user.createToken(`${verb}-own`)
  const other = await olga.createToken(`${verb}-other`)
  const { revokedTokens } = await admin.json(`user ${verb} ${verb}-2 --revoke-tokens`)
  expect(revokedTokens).toEqual([`${verb}-own`])
  expect([await own.status('/api/v1/me'), await other.status('/api/v1/me')]).toEqual([401, 200])
})

test('a user with cluster tokens is removed only with a choice about them', async () => {
  const user = await addLocalUser(admin, 'uma --member-of admins')
  const laptop = await user.createToken('uma-laptop --role admin')
  const child = await laptop.createToken('uma-child')
  await admin.ok('grant token:uma-child deploy')
  const refused = await admin.send('DELETE', '/api/v1/users/uma')
  expect(JSON.parse(refused.text)).toMatchObject({ status: 409, kind: 'tokens-remain' })
  const { exitCode, stderr } = await admin.run('user remove uma')
  expect(exitCode).toBe(1)
  expect(stderr).toMatch(/uma-laptop \(admin\), uma-child.*--revoke-tokens.*--keep-tokens/s)
  expect((await admin.run('user remove uma --revoke-tokens --keep-tokens')).exitCode).toBe(2)
  expect(await user.ok('whoami')).toContain('user:uma')

  const removed = await laptop.run('user remove uma --revoke-tokens')
  expect(removed).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('signed in with') })
  for (const each of [laptop, child]) expect(await each.status('/api/v1/me')).toBe(401)
  expect(await admin.ok('access list')).not.toContain('uma-child')
  expect(await admin.audit()).toEqual(
    expect.arrayContaining(['uma-laptop revoke token uma-child', 'uma-laptop remove user:uma']),
  )
})

test('a reused name inherits no stage, token, grant or lockout', async () => {
  const first = await addLocalUser(admin, 'sam --member-of admins')
  await admin.ok('grant user:sam delete')
  await first.createToken('of-first-sam')
  const stages = [await first.json('stage open'), await admin.json('stage open --with user:sam')]
  for (let count = 0; count < 5; count++) await signIn('sam', 'wrong')
  await admin.ok('user remove sam --keep-tokens')

  const second = await addLocalUser(admin, 'sam --member-of developers')
  for (const { id } of stages) expect((await second.run(`stage drop ${id}`)).exitCode).toBe(1)
  await second.ok(`stage drop ${(await second.json('stage open')).id}`)
  expect(await second.ok('whoami')).not.toContain('delete')
  expect((await signIn('sam')).exitCode).toBe(0)
  expect((await admin.json('user remove sam')).clusterTokens).toEqual([])
})

test('a disabled user has no way in, and gets everything back when enabled', async () => {
  const build = await (await addLocalUser(admin, 'dan --member-of developers')).createToken('build')
  const link = await admin.ok('user add invited')
  expect(await build.status('/api/v1/me')).toBe(200)
  for (const name of ['dan', 'invited']) await admin.ok(`user disable ${name}`)
  expect(await build.status('/api/v1/me')).toBe(401)
  expect((await signIn('dan')).stderr).toContain('disabled')
  expect((await signIn('dan', 'wrong')).stderr).not.toContain('disabled')
  expect((await new Actor(admin.url).run(`login --link ${link}`, 'a password')).stderr).toContain(
    'disabled',
  )
  expect((await admin.run('access check user:dan read')).exitCode).toBe(1)

  await admin.ok('user enable dan')
  expect(await build.status('/api/v1/me')).toBe(200)
  expect((await olga.run('user disable OLGA')).stderr).toContain('cannot disable yourself')
})

test.each(['unlock', 'reset'])(
  'a lockout is listed and audited, and user %s ends it',
  async (verb) => {
    const name = `locked-${verb}`
    const user = await addLocalUser(admin, name)
    for (let count = 0; count < 5; count++) await signIn(name, 'wrong')
    const body = JSON.stringify({ username: name, password: 'a password' })
    const rejected = await user.send('POST', '/api/v1/sign-in/password', body, {
      'Content-Type': 'application/json',
    })
    expect(rejected.status).toBe(429)
    await expect.poll(() => admin.audit()).toContain(`aether lock user:${name}`)
    expect(await admin.ok('user list')).toContain(`${name} is locked`)

    const output = await admin.ok(`user ${verb} ${name}`)
    if (verb === 'reset') await user.ok(`login --link ${output}`, 'a password')
    expect((await signIn(name)).exitCode).toBe(0)
    expect(await admin.ok('user list')).not.toContain(`${name} is locked`)
  },
)

test('an administrator revokes a single personal token', async () => {
  const lost = await olga.createToken('lost --personal')
  expect(await admin.ok('token list --user olga')).toContain('lost')
  await admin.ok('token revoke lost --user olga')
  expect(await lost.status('/api/v1/me')).toBe(401)
  expect(await olga.ok('whoami')).toContain('user:olga')
})

test('a restore lists users and tokens, and revives no link', async () => {
  const link = await admin.ok('user add late')
  await admin.createToken('backed-up')
  await admin.ok('backup create backups')
  const { server } = await startCompany()
  const restorer = new Actor(server.url, server.token, admin.home)
  const output = await restorer.ok('backup restore backups')
  expect(output).toContain('cluster token backed-up')
  expect(output).toContain('user olga, personal tokens: login-')
  expect(output).toContain('aether user reset late')

  const late = new Actor(server.url)
  const used = await late.run(`login --link ${link.replace(admin.url, server.url)}`, 'a password')
  expect(used.stderr).toContain('has expired')
  await late.ok(`login --link ${await restorer.ok('user reset late')}`, 'a password')
})
