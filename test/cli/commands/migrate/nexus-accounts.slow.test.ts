/** The rights and local users of a Nexus, from its recorded answers. */
import { execFile } from 'node:child_process'
import { readFileSync, statSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { Server } from '../../../../src/client/server.ts'
import { grantKey } from '../../../../src/configuration/configuration.ts'
import { applyUserPlan, planUsers } from '../../../../src/migration/local-users.ts'
import { NexusAccounts } from '../../../../src/migration/nexus/accounts.ts'
import { NEXUS_PATHS } from '../../../../src/migration/nexus/api.ts'
import { NexusRights } from '../../../../src/migration/nexus/rights.ts'
import { Actor, startCompany } from '../../../node/access/fixture.ts'
import { recordedAnswers } from './recorded.ts'

/** `roles` has privileges as `format:repository:actions`, and `users` has roles. */
function accountsOf(roles, users = {}, ldapServers = []) {
  const answers = recordedAnswers()
  const parts = Object.entries(NEXUS_PATHS).map(([name, path]) => [name, answers.get(path) ?? []])
  const nexus = { ...Object.fromEntries(parts), ldapServers, anonymous: { enabled: false } }
  for (const [id, privileges] of Object.entries(roles)) {
    nexus.roles.push({ id, privileges })
    for (const name of privileges) {
      const [format, repository, actions] = name.split(':')
      const view = { name, format, repository, actions: actions.split(',') }
      nexus.privileges.push({ type: 'repository-view', ...view })
    }
  }
  nexus.localUsers = Object.entries(users).map(([userId, roles]) => {
    return { userId, roles, status: 'active' }
  })
  if (users.anonymous) nexus.anonymous = { enabled: true, userId: 'anonymous' }
  const names = new Map(['releases', 'snapshots', 'public', 'sites'].map((name) => [name, name]))
  const accounts = new NexusAccounts(nexus, new NexusRights(nexus, names))
  const { grants, remarks } = accounts.grants()
  const keys = [...new Set(grants.map(grantKey))]
  const rightsOf = (subject: string) =>
    keys.flatMap((key) => key.split(`to ${subject} to `).slice(1)).sort()
  return { accounts, rightsOf, remarks }
}

test.each([
  [['*:*:READ'], ['read everything'], false],
  [
    ['*:*:READ', 'maven2:releases:EDIT'],
    ['deploy everything in releases', 'read everything'],
    false,
  ],
  [['*:*:ALL'], ['delete everything'], false],
  [['maven2:*:READ', 'raw:sites:READ'], ['read everything'], false],
  [['maven2:*:READ'], ['read everything in releases', 'read everything in snapshots'], true],
  [['maven2:public:READ'], ['read everything in releases', 'read everything in snapshots'], true],
  [['raw:*:READ'], ['read everything in sites'], false],
])('the privileges %j become %j', (privileges, expected, missesLater) => {
  const { rightsOf, remarks } = accountsOf({ tried: privileges })
  expect(rightsOf('group:tried')).toEqual(expected)
  const remark = remarks.find((each) => each.includes('only on the repositories that exist now'))
  expect(remark.includes('The role tried')).toBe(missesLater)
})

test('reading a member of a group is no right on the group', () => {
  const { accounts } = accountsOf({ world: ['maven2:releases:READ'] }, { anonymous: ['world'] })
  expect(['releases', 'public'].map((name) => accounts.anonymousReads(name))).toEqual([true, false])
})

test('users are in the groups of their roles, with what these allow only together', () => {
  const roles = { reader: ['maven2:releases:READ'], writer: ['maven2:releases:EDIT'] }
  const users = { Ann: ['writer', 'reader'], ann: [], 'a b': ['reader'], boss: ['nx-admin'] }
  const { accounts, rightsOf } = accountsOf(roles, users)
  expect(accounts.users().users).toEqual([
    { name: 'ann', groups: ['reader', 'writer', 'reader+writer'] },
    { name: 'boss', groups: ['nx-admin'] },
  ])
  expect(rightsOf('group:reader+writer')).toEqual(['deploy everything in releases'])
  expect(rightsOf('group:nx-admin')).toEqual(['administer'])
  expect(accounts.users().remarks.join('\n')).toMatch(
    /user a b is skipped.*\nThe user ann is skipped/,
  )
  expect(accounts.tokenCommands().commands).toContain('aether token create boss --role deploy')
})

test("a directory's group that was no role gets no rights by a local user's role", () => {
  const ldap = [{ ldapGroupsAsRoles: false }]
  const { accounts, rightsOf } = accountsOf({ all: ['*:*:READ'] }, { ann: ['all'] }, ldap)
  expect(accounts.users().users).toEqual([{ name: 'ann', groups: ['nexus-all'] }])
  expect([rightsOf('group:all'), rightsOf('group:nexus-all')]).toEqual([[], ['read everything']])
})

test('a second run brings new users, roles and rights, and undoes nothing', async () => {
  const { server, admin } = await startCompany()
  onTestFinished(() => server.stop())
  symlinkSync(join(import.meta.dirname, '../../../../bin/aether.mjs'), join(admin.home, 'aether'))
  const env = { ...admin.env, PATH: `${admin.home}:${process.env.PATH}` }
  const session = { server: new Server(admin.url, admin.token), environment: { cwd: admin.home } }
  const roles = { new: ['maven2:releases:READ'], old: ['maven2:snapshots:READ'], extra: [] }
  const run = async (users, earlier) => {
    const { accounts } = accountsOf(roles, users)
    const plan = (await planUsers(accounts.users().users, earlier, session.server)).value
    expect((await applyUserPlan(plan, 'links', session)).ok).toBe(true)
    const script = accounts.tokenCommands().commands.join('\n')
    const { stdout } = await promisify(execFile)('sh', ['-ec', script], { env })
    return { ...plan, token: /aether_\S+/.exec(stdout)?.[0] }
  }
  await admin.ok('user add own --member-of ours')
  const first = await run({ ann: ['old', 'extra'], bob: [], left: [], own: ['extra'] }, new Map())
  const path = join(admin.home, 'links')
  expect(statSync(path).mode & 0o077).toBe(0)
  const [, link] = /^ann (.*)/.exec(readFileSync(path, 'utf8'))
  await new Actor(admin.url).ok(`login --link ${link}`, 'her password')
  await admin.ok('user set ann --member-of extra,old,ours')
  await admin.ok('user remove bob')

  const second = await run({ ann: ['new', 'extra'], bob: [], carl: [], own: [] }, first.record)
  const { users } = await admin.json('user list')
  expect(Object.fromEntries(users.map(({ name, groups }) => [name, groups]))).toEqual({
    ann: ['extra', 'new', 'ours'],
    carl: [],
    left: [],
    own: ['ours'],
  })
  expect(second.remarks.join('\n')).toMatch(/own already exists here.*\n.*aether user remove left/)
  expect(second.remarks.at(-1)).toMatch(/^The token ann still has .* aether token revoke ann$/)
  expect(await new Actor(admin.url, first.token).status('releases/')).toBe(200)
})
