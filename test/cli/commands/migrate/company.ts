/** A company's Nexus: its repositories, rules and rights. */
import type { Nexus } from '../../../support/fixture/nexus.ts'

/** Each has the role of the same name. */
export const PEOPLE = ['developers', 'payments', 'janitors', 'dropbox'].map((name) => {
  return { name, password: `${name}-password` }
})

function view(repository: string, ...actions: string[]) {
  return actions.map((action) => `nx-repository-view-maven2-${repository}-${action}`)
}

export async function configureCompany(nexus: Nexus, upstreamUrl: string): Promise<void> {
  await nexus.addCleanupPolicy('stale', { criteriaLastDownloaded: 90, criteriaLastBlobUpdated: 30 })
  await nexus.addCleanupPolicy('nightlies', {
    criteriaLastBlobUpdated: 7,
    criteriaAssetRegex: '.*nightly.*',
  })
  await nexus.addRoutingRule('not-ours', 'BLOCK', ['^/com/(example|acme)/.*'])
  await nexus.addHosted('releases')
  await nexus.addHosted('snapshots', {
    maven: { versionPolicy: 'SNAPSHOT' },
    storage: { writePolicy: 'ALLOW' },
    cleanup: { policyNames: ['stale'] },
  })
  await nexus.addHosted('Third.Party', {
    maven: { versionPolicy: 'MIXED' },
    storage: { writePolicy: 'ALLOW' },
    cleanup: { policyNames: ['nightlies'] },
  })
  await nexus.addHosted('archive')
  await nexus.addProxy('vendor', upstreamUrl, { routingRule: 'not-ours' })
  await nexus.addProxy('partner', `${upstreamUrl}/partner`, {
    httpClient: { authentication: { type: 'username', username: 'acme', password: 'secret' } },
  })
  await nexus.addGroup('public', ['snapshots', 'releases', 'vendor'])
  const storage = { blobStoreName: 'default', strictContentTypeValidation: false }
  const raw = { name: 'sites', online: true, storage: { ...storage, writePolicy: 'ALLOW' } }
  await nexus.api('POST', '/v1/repositories/raw/hosted', raw)

  const payments = 'format == "maven2" and path =^ "/com/acme/payments/"'
  await nexus.addSelector('payments', payments, 'releases', ['READ', 'ADD', 'EDIT'])
  await nexus.addSelector('open-source', 'path =~ "^/com/acme/oss/.*"', 'public', ['READ'])
  await nexus.addSelector('no-sources', 'path =~ "(?!.*-sources.*).*"', 'archive', ['READ'])
  await nexus.addRole('developers', [
    ...view('public', 'read'),
    ...view('snapshots', 'read', 'add', 'edit'),
  ])
  await nexus.addRole('payments', ['payments', 'no-sources', ...view('vendor', 'read')])
  await nexus.addRole(
    'janitors',
    [...view('Third.Party', '*'), ...view('archive', '*')],
    ['payments'],
  )
  await nexus.addRole('dropbox', view('Third.Party', 'add', 'edit'))
  await nexus.addRole('visitors', ['open-source'])
  for (const person of PEOPLE) await nexus.addUser(person, [person.name])
  const [anonymous] = await nexus.api('GET', '/v1/security/users?userId=anonymous')
  await nexus.api('PUT', '/v1/security/users/anonymous', { ...anonymous, roles: ['visitors'] })
  await nexus.setAnonymous(true)
}

/** Call it when `archive` has its files. */
export async function closeArchive(nexus: Nexus): Promise<void> {
  const path = '/v1/repositories/maven/hosted/archive'
  const archive = await nexus.api('GET', path)
  await nexus.api('PUT', path, { ...archive, storage: { ...archive.storage, writePolicy: 'DENY' } })
}
