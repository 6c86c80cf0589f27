/** @module-tag ci */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { savedLogin } from '../../../src/cli/session/kept-tokens.ts'
import { LdapProvider } from '../../../src/node/access/users/ldap.ts'
import { PROVIDER_DOWN } from '../../../src/node/access/users/recheck.ts'
import { describeGroups } from '../../../src/safeguards/user-text.ts'
import type { Server } from '../../support/fixture/server.ts'
import { CERTIFICATE, Directory, isSlapdMissing, login } from './directory.ts'
import { Actor, addLocalUser, startCompany } from './fixture.ts'

describe.skipIf(isSlapdMissing)('people in an LDAP directory', () => {
  let directory: Directory
  let admin: Actor
  let server: Server

  beforeAll(async () => {
    directory = await Directory.create()
    ;({ admin, server } = await startCompany(
      `[sign_in]\nrecheck = "200ms"\n${directory.settings()}user_filter = "(!(title=hidden))"`,
    ))
  })
  afterAll(() => server.stop())

  /** A new person who has signed in. Their group may deploy `com.acme.<name>`. */
  async function employee(name: string): Promise<Actor> {
    await directory.addUser(name, `team-${name}`)
    await admin.ok(`grant group:team-${name} deploy --group com.acme.${name}`)
    const person = new Actor(admin.url)
    expect(await login(person, name.toUpperCase())).toMatchObject({
      exitCode: 0,
      stderr: expect.stringContaining(`${name}, ${describeGroups([`team-${name}`])}`),
    })
    return person
  }

  const attempt = (username: string, password: string, headers = {}) =>
    new Actor(admin.url).send(
      'POST',
      '/api/v1/sign-in/password',
      JSON.stringify({ username, password }),
      headers,
    )

  test('cannot sign in as the local user of their name', async () => {
    await addLocalUser(admin, 'lena', 'a local password')
    await directory.addUser('lena', 'team-lena')
    expect((await attempt('lena', 'password of lena')).status).toBe(403)
    expect(JSON.parse((await attempt('lena', 'a local password')).text).groups).toEqual([])
  })

  test('are told which entries share their name, and what narrows the search', async () => {
    await directory.addUser('twin')
    const person = { objectClass: 'inetOrgPerson', cn: 'compat', sn: 'twin', uid: 'twin' }
    const dn = await directory.add('cn=compat', person)
    const { text } = await attempt('twin', 'password of twin')
    for (const part of [dn, 'uid=twin', 'narrow base']) expect(text).toContain(part)
  })

  test('make tokens that never exceed their own rights', async () => {
    const alice = await employee('alice')
    const wide = await alice.createToken('wide --role admin')
    const narrow = await alice.createToken('narrow --role deploy --group com.acme.alice.web')
    const reader = await alice.createToken('reader')
    expect(await wide.deploy('com.acme.alice:app:1.0')).toBe(201)
    expect(await wide.deploy('com.acme.other:app:1.0')).toBe(403)
    expect(await wide.status('/api/v1/tokens')).toBe(403)
    expect(await narrow.deploy('com.acme.alice.web:app:1.0')).toBe(201)
    expect(await narrow.deploy('com.acme.alice:app:2.0')).toBe(403)
    expect(await reader.deploy('com.acme.alice:app:2.0')).toBe(403)
    expect((await wide.run('token create child')).stderr).toContain('aether login')
    expect((await alice.run('token create long --expires 91d')).stderr).toMatch(/\b90d\b.*\b400\b/)
    expect(await alice.ok('token list')).toMatch(
      /narrow +deploy com.acme.alice.web .* \d{4}-\d\d-\d\d\n/,
    )
    await alice.ok('token revoke wide')
    expect(await wide.status('/repository/')).toBe(401)
    await alice.ok('logout')
    expect(await alice.ok('whoami')).toContain('anonymous')
    expect(await reader.status('/repository/')).toBe(200)
  })

  test('become administrators by a group, and keep their own tokens apart', async () => {
    const olga = await employee('olga')
    await admin.ok('grant group:team-olga admin')
    await olga.createToken('for-ci')
    await olga.createToken('for-me --personal')
    const names = (await admin.json('token list')).tokens.map(({ name }) => name)
    expect([names.includes('for-ci'), names.includes('for-me')]).toEqual([true, false])
  })

  test('lose rights with their group, and are suspended when they leave', async () => {
    const builds = await (await employee('bob')).createToken('builds --role deploy')
    await directory.setMember('team-bob', 'nobody')
    await expect.poll(() => builds.status('releases/com/acme/bob/')).toBe(403)
    await directory.removeUser('bob')
    await expect.poll(() => builds.status('releases/com/acme/bob/')).toBe(401)
    await expect
      .poll(() => admin.audit())
      .toEqual(
        expect.arrayContaining([
          expect.stringMatching(/^aether change .*user:bob .*\[\]$/),
          expect.stringMatching(/^aether suspend user:bob .*user_filter.*bind_dn/),
        ]),
      )
  })

  test('get their tokens back when the filter matches again, but no revoked one', async () => {
    const gina = await employee('gina')
    const [builds, spare] = [await gina.createToken('builds'), await gina.createToken('spare')]
    const kept = new Actor(admin.url, savedLogin(admin.url, gina.env))
    await gina.ok('token revoke spare')
    await directory.set('uid=gina', 'title', 'hidden')
    await expect.poll(() => builds.status('/repository/')).toBe(401)
    expect((await gina.run('whoami')).stderr).toMatch(/suspended.*user_filter/)
    expect((await admin.json('user list')).users).toContainEqual(
      expect.objectContaining({
        name: 'gina',
        suspendedBecause: expect.stringContaining('user_filter'),
      }),
    )
    await gina.ok('logout')
    await directory.set('uid=gina', 'title', 'developer')
    await expect.poll(() => builds.status('/repository/')).toBe(200)
    expect([await spare.status('/repository/'), await kept.status('/repository/')]).toEqual([
      401, 401,
    ])
    await expect.poll(() => admin.audit()).toContain('aether reinstate user:gina')
  })

  test('are in nested and primary groups, and in those that spell their name', async () => {
    const sid = (rid: string) => Buffer.from(`0103000000000005150000006162636d${rid}`, 'hex')
    const group = (cn: string, member: string, more = {}) =>
      directory.add(`cn=${cn}`, {
        objectClass: ['groupOfNames', 'extensibleObject'],
        member,
        ...more,
      })
    const posixGroup = (cn: string, more: object) =>
      directory.add(`cn=${cn}`, { objectClass: 'posixGroup', ...more })
    const person = await directory.add('uid=HSmith', {
      objectClass: ['inetOrgPerson', 'extensibleObject'],
      cn: 'H',
      sn: 'Smith',
      userPassword: 'password of hsmith',
      gidNumber: '500',
      objectSid: sid('51040000'),
      primaryGroupID: '513',
    })
    const company = await group('Company', await group('Unit', await group('Team (A)', person)))
    await directory.set('cn=Team (A)', 'member', person, company)
    await group('Staff', await group('Domain Users', 'cn=none', { objectSid: sid('01020000') }))
    await group('Domain Admins', 'cn=none', { objectSid: sid('00020000') })
    await posixGroup('primary', { gidNumber: '500' })
    await posixGroup('spelt', { gidNumber: '501', memberUid: 'HSmith' })
    await posixGroup('of-a-namesake', { gidNumber: '502', memberUid: 'Unit' })
    expect((await login(new Actor(admin.url), 'hsmith')).stderr).toContain(
      `${describeGroups(['Company', 'Domain Users', 'Staff', 'Team (A)', 'Unit', 'primary', 'spelt'])},`,
    )
  })

  test('are suggested for a grant that matches nobody', async () => {
    const karin = await employee('karin')
    const warningOf = async (who: string) => (await admin.run(`grant ${who} read --group x`)).stderr
    expect(await warningOf('user:karni')).toMatch(/user:karni .* user:karin\b/)
    expect(await warningOf('group:Team-Karin')).toMatch(/group:Team-Karin .* group:team-karin\b/)
    expect(await warningOf('group:team-karin')).not.toContain('nobody')
    expect((await admin.run('user remove karni')).stderr).toMatch(/\bkarin\b/)
    expect((await karin.run('token create a --repository public')).stderr).toMatch(
      /warning: .*\bpublic\b/,
    )
  })

  test('are told to sign in when they send their password as a token', async () => {
    const { status, text } = await new Actor(admin.url, 'password of alice').get('public/')
    expect([status, text]).toEqual([401, expect.stringContaining('aether login')])
  })

  test('are not locked out by the failures of another client of their proxy', async () => {
    await directory.addUser('ida')
    const from = (address: string) => ({ 'X-Forwarded-For': address })
    for (let at = 0; at < 100; at++) await attempt(`typo-${at}`, '', from('192.0.2.1'))
    expect((await attempt('ida', 'password of ida', from('192.0.2.1'))).status).toBe(429)
    expect((await attempt('ida', 'password of ida', from('192.0.2.2'))).status).toBe(200)
  })

  test('do not inherit the grants of an earlier person with their name', async () => {
    await employee('carol')
    await admin.ok('grant user:Carol delete')
    await directory.removeUser('carol')
    await directory.addUser('carol')
    const successor = new Actor(admin.url)
    expect((await login(successor, 'carol')).stderr).toContain('aether user remove')
    await admin.ok('user remove carol')
    expect((await login(successor, 'carol')).exitCode).toBe(0)
    expect((await admin.run('access check user:carol delete')).exitCode).toBe(1)
  })

  test('go on building while the directory is down', async () => {
    const builds = await (await employee('dave')).createToken('builds --role deploy')
    await directory.stop()
    try {
      await expect.poll(() => server.output.stderr).toContain(PROVIDER_DOWN)
      expect(await builds.deploy('com.acme.dave:app:1.0')).toBe(201)
      expect((await attempt('dave', 'password of dave')).status).toBe(502)
    } finally {
      await directory.start()
    }
  })

  test('are refused with a wrong password, and after five of them for a while', async () => {
    await directory.addUser('erin')
    for (const name of ['*', 'eri*', 'erin)(uid=*', 'ｅrin', 'nobody']) {
      expect((await attempt(name, 'password of erin')).status, name).toBe(403)
    }
    expect((await attempt('erin', '')).status).toBe(403)
    const guesses = await Promise.all([...'abcdefgh'].map((guess) => attempt('Erin ', guess)))
    expect(guesses.filter(({ status }) => status === 403)).toHaveLength(4)
    const limited = await attempt('erin', 'password of erin')
    expect([limited.status, limited.headers.has('retry-after')]).toEqual([429, true])
  })

  test('leave no password and no token in the log', async () => {
    const frank = await employee('frank')
    const kept = JSON.parse(readFileSync(join(frank.home, '.config/aether/tokens.json'), 'utf8'))
    const shown =
      server.output.stderr + (await admin.ok('user list --json')) + (await admin.audit())
    expect(shown).toContain('user:frank sign in')
    for (const secret of ['password of', 'sha256', ...Object.values(kept)]) {
      expect(shown).not.toContain(secret)
    }
  })

  test.each([
    ['ldap://localhost:0', CERTIFICATE, 'rejected'],
    ['ldaps://localhost:1', CERTIFICATE, 'rejected'],
    ['ldap://localhost:0', CERTIFICATE.replace('localhost', 'stranger'), 'unavailable'],
    ['ldaps://localhost:1', undefined, 'unavailable'],
  ])('are looked up over TLS with a known certificate only: %s (case %#)', async (at, ca, kind) => {
    const url = at.replace(/\d$/, (offset) => `${directory.port + Number(offset)}`)
    const [, bindDn, bindPasswordFile] = /bind_dn = "(.*)"\s+\w+ = "(.*)"/.exec(
      directory.settings(),
    )
    const search = { base: 'dc=acme,dc=test', userAttribute: 'uid', userFilter: '(uid=*)' }
    const settings = { url, certificateAuthority: ca, bindDn, bindPasswordFile, ...search }
    expect(await new LdapProvider(settings).signIn('nobody', 'a')).toMatchObject({
      error: { kind },
    })
  })
})
