/** The translation of a Nexus, from its recorded answers. */
import { parse } from 'smol-toml'
import { expect, test } from 'vitest'
import { NEXUS_PATHS } from '../../../../src/migration/nexus/api.ts'
import { translateNexus } from '../../../../src/migration/nexus/translate.ts'
import { SignInSection } from '../../../../src/node/access/users/settings.ts'
import { readSettings } from '../../../../src/slice/index.ts'
import { recordedAnswers } from './recorded.ts'

const TARGET = { repositories: new Map([['public', { type: 'group' }]]), declared: new Set() }

function translated(change = (_nexus, _repository) => {}, target = TARGET, user = 'admin') {
  const answers = recordedAnswers()
  const parts = Object.entries(NEXUS_PATHS).map(([name, path]) => [name, answers.get(path) ?? []])
  const nexus = Object.fromEntries(parts)
  change(nexus, (name: string) => nexus.repositories.find((each) => each.name === name))
  const { value, error } = translateNexus(nexus, target, user)
  if (error !== undefined) return error
  const rightsOf = (subject: string) =>
    [...value.grants.keys()]
      .filter((key) => key.startsWith(`to ${subject} to `))
      .map((key) => key.slice(`to ${subject} to `.length))
      .sort()
  const repositories = Object.fromEntries(value.repositories)
  return { ...value, repositories, rightsOf, remarks: value.remarks.join('\n') }
}

test('repositories keep their names, order and policies', () => {
  const { repositories, remarks } = translated()
  const proxy = { type: 'proxy', metadataMaxAgeMinutes: 1_440 }
  expect(repositories).toEqual({
    'third-party': { type: 'hosted', versions: 'any' },
    archive: { type: 'hosted', versions: 'release', adminOnly: true },
    partner: {
      ...proxy,
      url: 'http://127.0.0.1:9/m2/partner',
      username: 'acme',
      password: `\${PARTNER_PASSWORD}`,
    },
    public: { type: 'group', members: ['snapshots', 'releases', 'vendor'] },
    releases: { type: 'hosted', versions: 'release' },
    sites: { type: 'hosted', versions: 'any', raw: true },
    snapshots: { type: 'hosted', versions: 'snapshot', keepAge: '30d', keepUsed: '90d' },
    vendor: { ...proxy, url: 'http://127.0.0.1:9/m2', deny: ['com.example', 'com.acme'] },
  })
  expect(remarks).toMatch(/sites: Aether serves this repository's HTML pages in a sandbox/)
  expect(remarks).toMatch(/policy nightlies is skipped: it selects files by the regular expression/)
  expect(remarks).toMatch(/Third.Party: Nexus allows redeploying a release/)
})

test('a role gets no more than it had, and the plan names what it loses', () => {
  const { rightsOf, remarks, tokenCommands } = translated()
  expect(rightsOf('group:developers')).toEqual([
    'deploy everything in snapshots',
    'read everything in releases',
    'read everything in vendor',
  ])
  expect(rightsOf('group:janitors')).toEqual([
    'delete everything in third-party',
    'deploy com.acme.payments in releases',
    'deploy com.acme:payments in releases',
    'read everything in archive',
    'read everything in vendor',
  ])
  expect(rightsOf('group:dropbox')).toEqual([])
  expect(rightsOf('group:nx-admin')).toEqual(['administer'])
  expect(rightsOf('anonymous')).toContain('read com.acme.oss in releases')
  expect(remarks).toContain('The role dropbox may not deploy everything in third-party')
  expect(remarks).toMatch(
    /selector no-sources .*\nIn Aether, the converted selector allows nothing\./,
  )
  expect(tokenCommands).toContain('aether grant token:janitors delete --repository third-party')
  const closed = translated((nexus) => Object.assign(nexus.anonymous, { enabled: false }))
  expect(closed.rightsOf('anonymous')).toEqual([])
})

test.each([
  ['nexus:*', ['administer']],
  ['nexus:repository-view:maven2:Archive,vendor:read,edit', ['archive', 'vendor']],
  ['nexus:repository-view:*:vendor', ['vendor']],
  ['nexus:repository-view:npm:*:*', []],
  ['nexus:repository-admin:*', []],
  ['nexus:*:read', []],
])('the wildcard privilege %s', (pattern, expected) => {
  const { rightsOf } = translated((nexus) => {
    nexus.privileges.push({ type: 'wildcard', name: 'w', pattern })
    nexus.roles.push({ id: 'w', privileges: ['w'], roles: ['w'] })
  })
  expect(rightsOf('group:w').map((it) => it.replace('read everything in ', ''))).toEqual(expected)
})

test("the plan names the wider rights on files outside of Maven's layout", () => {
  expect(translated().remarks).not.toMatch(/can replace|Ivy/)
  const { remarks } = translated((_, named) => {
    named('releases').maven.layoutPolicy = 'PERMISSIVE'
  })
  expect(remarks).toMatch(/^releases: .*anyone with deploy permission can replace/m)
  expect(remarks).toMatch(/^releases: .*covers both Maven's directory .* and Ivy's directory/m)
})

test('an offline repository stays out of groups and rights', () => {
  const { repositories, rightsOf } = translated((_, named) => {
    named('releases').online = false
  })
  expect(repositories.public.members).toEqual(['snapshots', 'vendor'])
  expect(rightsOf('group:developers').join()).not.toContain('releases')
})

test('a name that is taken gets a number, and infra is never taken over', () => {
  const target = { ...TARGET, repositories: new Map([['vendor', { type: 'hosted' }]]) }
  const { names, repositories } = translated((nexus, named) => {
    nexus.repositories.push(
      ...['infra', 'third-party'].map((name) => ({ ...named('archive'), name })),
    )
  }, target)
  const expected = { infra: 'infra-2', 'Third.Party': 'third-party-2', vendor: 'vendor-2' }
  expect(Object.fromEntries(names)).toMatchObject(expected)
  expect(repositories.public.members).toContain('vendor-2')
})

test.each([
  ['ALLOW', ['/org/lib/.*', '.*-vendor.*'], { allow: ['org.lib'] }],
  ['ALLOW', ['.*-vendor.*'], { offline: true }],
  ['BLOCK', ['/com/acme/.*', '.*-internal.*'], { deny: ['com.acme'], offline: true }],
  ['BLOCK', ['/com/acme.*'], { deny: ['com.acme'] }],
])('the routing rule %s %j is named as different', (mode, matchers, expected) => {
  const { repositories, remarks } = translated((nexus) => {
    Object.assign(nexus.routingRules[0], { mode, matchers })
  })
  const { allow, deny, offline } = repositories.vendor
  expect({ allow, deny, offline }).toEqual(expected)
  expect(remarks).toContain(
    'vendor: the routing rule not-ours cannot be converted exactly to a list of groupIds',
  )
})

test.each([
  [
    [{ criteriaLastDownloaded: 9, retain: 3, sortBy: 'version' }],
    { keepUsed: '9d', keepVersions: 3 },
  ],
  [[{ criteriaLastDownloaded: 9, criteriaReleaseType: 'PRERELEASES' }], { keepUsed: '9d' }],
  [[{ criteriaLastDownloaded: 9, criteriaReleaseType: 'RELEASES' }], {}],
  [[{ criteriaLastDownloaded: 9, retain: 3, sortBy: 'date' }], {}],
  [[{ criteriaLastDownloaded: 9 }, { criteriaLastBlobUpdated: 5 }], { keepUsed: '9d' }],
])('the clean-up policies %j delete no more than they did', (policies, rules) => {
  const { repositories } = translated((nexus, named) => {
    nexus.cleanupPolicies = policies.map((policy, at) => ({ name: `p${at}`, ...policy }))
    named('snapshots').cleanup.policyNames = nexus.cleanupPolicies.map(({ name }) => name)
  })
  expect(repositories.snapshots).toEqual({ type: 'hosted', versions: 'snapshot', ...rules })
})

test('notices an account that sees too little, although Nexus answers 200', () => {
  const blind = translated((nexus) => nexus.repositories.splice(0))
  expect(blind.message).toMatch(/does not allow admin to see all content of .*releases/)
  expect(translated(undefined, TARGET, 'janitors').message).toMatch(
    /does not allow .* to see all content of .*releases/,
  )
})

/** With the fields of Nexus's API description: the edition that runs in tests has no LDAP. */
const LDAP = {
  protocol: 'LDAPS',
  host: 'dc.example.com',
  port: 636,
  searchBase: 'dc=example,dc=com',
  authScheme: 'SIMPLE',
  authUsername: 'cn=nexus,dc=example,dc=com',
  userBaseDn: 'ou=people',
  userObjectClass: 'inetOrgPerson',
  userIdAttribute: 'uid',
  userLdapFilter: '|(o=a)(o=b)',
  ldapGroupsAsRoles: true,
  groupType: 'STATIC',
  groupBaseDn: 'ou=groups',
  groupObjectClass: 'groupOfNames',
  groupIdAttribute: 'cn',
  groupMemberAttribute: 'member',
  groupMemberFormat: `\${dn}`,
}

test('its LDAP becomes a section that a node accepts, and grants of people', () => {
  const alice = { userId: 'Alice', source: 'LDAP', status: 'active', externalRoles: ['janitors'] }
  const { remarks, rightsOf } = translated((nexus) => {
    nexus.ldapServers = [LDAP]
    nexus.ldapUsers = [{ ...alice, roles: ['janitors', 'developers'] }]
  })
  const [section] = /\[sign_in\.ldap\](\n\w+ = .*)+/.exec(remarks)
  expect(readSettings(SignInSection, parse(section).sign_in).value.ldap).toMatchObject({
    url: 'ldaps://dc.example.com:636',
    base: 'ou=people,dc=example,dc=com',
    bindDn: 'cn=nexus,dc=example,dc=com',
    userFilter: '(&(objectClass=inetOrgPerson)(|(o=a)(o=b)))',
    groupBase: 'ou=groups,dc=example,dc=com',
    groupFilter: '(&(objectClass=groupOfNames)(member={dn}))',
  })
  expect(rightsOf('user:alice')).toEqual(rightsOf('group:developers'))
  const withoutGroups = translated((nexus) => {
    nexus.ldapServers = [{ ...LDAP, ldapGroupsAsRoles: false }]
  })
  expect(withoutGroups.rightsOf('group:developers')).toEqual([])
})
