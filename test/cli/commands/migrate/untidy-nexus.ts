/** Fills a Nexus as years of use do. */
import { hash } from 'node:crypto'
import { globSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Nexus } from '../../../support/fixture/nexus.ts'
import { pomOf } from '../../fixture.ts'
import type { Publisher } from '../mirror/sides.ts'

export const CI = { name: 'jenkins', password: 'an old password' }

/** No upstream may learn a path with this. */
export const INTERNAL = /acme\/|takeover/

/** What cannot be copied, below `/repository/`. */
export const LEFTOVERS = [
  'ivy-local/notes%231.txt',
  'ivy-local/tools/all.md5',
  'maven-releases/com/acme/lost/1/lost-1.jar',
  'once-mixed/com/acme/legacy/2-SNAPSHOT/legacy-2-20200101.100000-1.jar',
  'once-mixed/com/acme/legacy/2-SNAPSHOT/legacy-2-20200101.100000-1.pom',
]

const MIXED = { maven: { versionPolicy: 'MIXED' }, storage: { writePolicy: 'ALLOW' } }

export async function fillUntidily(nexus: Nexus, central: Publisher, vendor: Publisher) {
  await nexus.addHosted('maven-releases')
  await nexus.addHosted('maven-snapshots', { ...MIXED, maven: { versionPolicy: 'SNAPSHOT' } })
  for (const name of ['3rd.party', 'once-mixed', 'confidential']) await nexus.addHosted(name, MIXED)
  await nexus.addHosted('ivy-local', {
    maven: { versionPolicy: 'MIXED', layoutPolicy: 'PERMISSIVE' },
  })
  // No routing rule keeps internal names from these.
  await nexus.addProxy('vendor', vendor.upstream.url)
  await nexus.addProxy('maven-central', central.upstream.url)
  await nexus.addGroup('maven-public', [
    ...['maven-releases', 'vendor', 'maven-central'],
    ...['maven-snapshots', '3rd.party', 'once-mixed'],
  ])
  const storage = { blobStoreName: 'default', strictContentTypeValidation: false }
  const raw = { name: 'sites', online: true, storage: { ...storage, writePolicy: 'ALLOW' } }
  await nexus.api('POST', '/v1/repositories/raw/hosted', raw)
  await giveRights(nexus)
  await publishUpstream(nexus, central, vendor)
  await deployArtifacts(nexus)
  await deployOtherFiles(nexus)
}

export async function changeHosted(nexus: Nexus, name: string, section: string, fields: object) {
  const path = `/v1/repositories/maven/hosted/${name}`
  const settings = await nexus.api('GET', path)
  await nexus.api('PUT', path, { ...settings, [section]: { ...settings[section], ...fields } })
}

/** Anonymous users may read one member of the group, and not the group. */
async function giveRights(nexus: Nexus) {
  const view = (rest: string) => `nx-repository-view-${rest}`
  const deploys = ['add', 'edit'].map((action) => view(`maven2-maven-releases-${action}`))
  await nexus.addRole('builders', [view('*-*-read'), ...deploys])
  await nexus.addRole('visitors', [view('maven2-maven-central-read')])
  await nexus.addUser(CI, ['builders'])
  const [anonymous] = await nexus.api('GET', '/v1/security/users?userId=anonymous')
  await nexus.api('PUT', '/v1/security/users/anonymous', { ...anonymous, roles: ['visitors'] })
  await nexus.setAnonymous(true)
}

async function publishUpstream(nexus: Nexus, central: Publisher, vendor: Publisher) {
  const publish = (publisher: Publisher, artifact: string, ...versions: string[]) => {
    for (const version of versions) publisher.artifact(`${artifact}:${version}`)
    publisher.file(`${directoryOf(artifact)}/maven-metadata.xml`, listOf(artifact, versions))
  }
  publish(central, 'org.commons:commons-x', '1.0', '2.0')
  publish(central, 'org.orm:orm', '5.0.1')
  publish(central, 'org.database:driver8', '8.0')
  publish(central, 'org.fresh:fresh', '1.0')
  publish(vendor, 'org.vendor:sdk', '3.0')
  // An old build has fetched what is patched now.
  await nexus.get('maven-central', 'org/commons/commons-x/1.0/commons-x-1.0.pom')
}

async function deployArtifacts(nexus: Nexus) {
  const put = async (repository: string, path: string, body: string) => {
    await nexus.put(repository, path, body)
    await nexus.put(repository, `${path}.sha1`, hash('sha1', body))
  }
  const deploy = async (repository: string, artifact: string, version: string, build = version) => {
    const [group, name] = artifact.split(':')
    const stem = `${directoryOf(artifact)}/${version}/${name}-${build}`
    await put(repository, `${stem}.pom`, pomOf(group, name, version))
    await put(repository, `${stem}.jar`, `${artifact}:${build} of ${repository}`)
  }
  const list = (repository: string, artifact: string, ...versions: string[]) =>
    put(repository, `${directoryOf(artifact)}/maven-metadata.xml`, listOf(artifact, versions))
  const release = async (repository: string, artifact: string, ...versions: string[]) => {
    for (const version of versions) await deploy(repository, artifact, version)
    await list(repository, artifact, ...versions)
  }
  const snapshot = async (repository: string, artifact: string, ...builds: string[]) => {
    for (const build of builds) await deploy(repository, artifact, '2-SNAPSHOT', `2-${build}`)
    await list(repository, artifact, '2-SNAPSHOT')
    const path = `${directoryOf(artifact)}/2-SNAPSHOT/maven-metadata.xml`
    await put(repository, path, buildsOf(artifact, builds.at(-1)))
  }
  await release('maven-releases', 'com.acme:core', '1.9', '1.10')
  // A script has uploaded this version, and left the list as it was.
  await deploy('maven-releases', 'com.acme:core', '1.11')
  await release('maven-releases', 'com.acme:twin', '1')
  await release('3rd.party', 'com.acme:twin', '1')
  await release('3rd.party', 'org.commons:commons-x', '1.0-patched')
  await release('3rd.party', 'org.orm:orm', '5.0.2.redhat-1')
  await release('3rd.party', 'org.database:driver6', '6.0')
  await release('confidential', 'net.takeover:offer', '1')
  await snapshot('maven-snapshots', 'com.acme:next', '20240101.100000-1', '20240102.100000-2')
  await snapshot('once-mixed', 'com.acme:legacy', '20200101.100000-1')
  await changeHosted(nexus, 'once-mixed', 'maven', { versionPolicy: 'RELEASE' })
  await deploy('maven-releases', 'com.acme:lost', '1')
  const blobs = globSync(join(nexus.data, 'blobs/**/*.bytes'))
  const lost = blobs.filter((it) => readFileSync(it, 'utf8').startsWith('com.acme:lost:1 of'))
  for (const blob of lost) rmSync(blob)
}

async function deployOtherFiles(nexus: Nexus) {
  const descriptor = `<ivy-module version="2.0"><info organisation="acme" module="tool" revision="4"/></ivy-module>`
  const files = {
    'ivy-local/acme/tool/4/ivys/ivy.xml': descriptor,
    'ivy-local/acme/tool/4/jars/tool.jar': 'tool',
    'ivy-local/notes%231.txt': 'notes',
    'ivy-local/tools/all.md5': hash('md5', 'all'),
    'sites/core/index.html': '<h1>Core</h1>',
  }
  for (const [place, body] of Object.entries(files)) {
    const [, repository, path] = /^([^/]+)\/(.*)/.exec(place)
    await nexus.put(repository, path, body)
  }
}

function directoryOf(artifact: string): string {
  const [group, name] = artifact.split(':')
  return `${group.replaceAll('.', '/')}/${name}`
}

function metadataOf(artifact: string, version: string, versioning: string): string {
  const [group, name] = artifact.split(':')
  const names = `<groupId>${group}</groupId><artifactId>${name}</artifactId>${version}`
  return `<metadata modelVersion="1.1.0">${names}<versioning>${versioning}<lastUpdated>20240102100000</lastUpdated></versioning></metadata>`
}

function listOf(artifact: string, versions: readonly string[]): string {
  const listed = versions.map((version) => `<version>${version}</version>`).join('')
  return metadataOf(artifact, '', `<versions>${listed}</versions>`)
}

function buildsOf(artifact: string, build: string): string {
  const [timestamp, number] = build.split('-')
  const files = ['jar', 'pom'].map(
    (extension) =>
      `<snapshotVersion><extension>${extension}</extension><value>2-${build}</value><updated>${timestamp.replace('.', '')}</updated></snapshotVersion>`,
  )
  const newest = `<snapshot><timestamp>${timestamp}</timestamp><buildNumber>${number}</buildNumber></snapshot>`
  const all = `<snapshotVersions>${files.join('')}</snapshotVersions>`
  return metadataOf(artifact, '<version>2-SNAPSHOT</version>', newest + all)
}
