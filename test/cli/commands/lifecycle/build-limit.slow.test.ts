import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { detailOf } from '../../../maven/protocol/client.ts'
import { publish, read } from '../../../maven/search/on-nodes/fixture.ts'
import { startCompany } from '../../../node/access/fixture.ts'
import { Side } from '../mirror/sides.ts'

let node: Side

beforeAll(async () => {
  node = await Side.start()
})

afterAll(() => node.stop())

const pathOf = (build: number, extension: string) =>
  `com/acme/app/1.0-SNAPSHOT/app-1.0-20230101.00000${build}-${build}.${extension}`

const putJar = (build: number) =>
  node.client.put(`snapshots/${pathOf(build, 'jar')}`, `${build}`.padEnd(990))

const output = async (line: string) => (await node.run(line.split(' '))).stdout

test('the commands that a 507 names free a repository that is full of old builds', async () => {
  for (const build of [1, 2, 3, 4, 5]) {
    await putJar(build)
    await node.client.put(`snapshots/${pathOf(build, 'pom')}`, '<project/>')
  }
  await node.record('lab', pathOf(1, 'jar'))
  await output('repo set snapshots --quota 5KB')
  const rejected = await putJar(6)
  expect(rejected.status).toBe(507)
  expect(detailOf(rejected)).toContain(
    'aether repo set snapshots --snapshot-builds-max 10, then aether repo cleanup snapshots.',
  )
  const preview = await output('repo set snapshots --snapshot-builds-max 2 --dry-run')
  expect(preview).toMatch(/com\.acme:app:1\.0-SNAPSHOT +2 +2\.0 KB\n/)
  expect(preview).toMatch(/app:1\.0-20230101\.000001-1 +recorded for the site lab\n/)
  expect(preview).toContain('and 2 old builds (4 files, 2.0 KB) from snapshots to the trash')
  const set = await output('repo set snapshots --snapshot-builds-max 2')
  expect(set).toContain('aether repo cleanup snapshots')
  expect(detailOf(await putJar(6))).toContain('run aether repo cleanup snapshots.')

  const [, restore] = /aether (trash restore .*)/.exec(await output('repo cleanup snapshots'))
  expect((await putJar(6)).status).toBe(201)
  await output('repo set snapshots --quota 1MB')
  await output(restore)
  expect(await node.get(pathOf(2, 'jar'))).toMatch(/^2 /)
})

test('the hourly job keeps the build that a release takes from a parent that arrived late', async () => {
  const { admin, server } = await startCompany('', { controlsJobs: true })
  onTestFinished(() => server.stop())
  await publish(admin, 'com.acme:shop:1', {
    parent: 'com.acme:base:1',
    needs: ['com.acme:app:${v}'],
  })
  await server.settle()
  const version = '1.0-20230101.000001-1'
  await publish(admin, 'com.acme:base:1', { more: `<properties><v>${version}</v></properties>` })
  const users = async () => (await read(admin, 'artifacts/com.acme:app/dependents')).dependents
  await expect.poll(users, { timeout: 20_000 }).toMatchObject([{ requires: version }])

  for (const build of [1, 2, 3, 4]) {
    await admin.send('PUT', `snapshots/${pathOf(build, 'jar')}`, `${build}`)
    await admin.send('PUT', `snapshots/${pathOf(build, 'pom')}`, '<project/>')
    const snapshot = `<timestamp>20230101.00000${build}</timestamp><buildNumber>${build}</buildNumber>`
    const metadata = `<metadata><versioning><snapshot>${snapshot}</snapshot></versioning></metadata>`
    await admin.send('PUT', 'snapshots/com/acme/app/1.0-SNAPSHOT/maven-metadata.xml', metadata)
  }
  const statusOf = (build) => admin.status(`snapshots/${pathOf(build, 'jar')}`)
  await admin.ok('repo set snapshots --snapshot-builds-max 2')
  await server.runJob('build-limit')
  expect([await statusOf(1), await statusOf(2)]).toEqual([200, 404])
  await admin.ok('trash restore com.acme:app:1.0-SNAPSHOT')
  expect(await statusOf(2)).toBe(200)
})

test('a cleanup names an unreadable POM and exits with 1, but not for a missing parent', async () => {
  const { admin, server } = await startCompany('', { controlsJobs: true })
  onTestFinished(() => server.stop())
  for (const version of [1, 2]) await publish(admin, `com.acme:lib:${version}`)
  await publish(admin, 'com.acme:orphan:1', { parent: 'org.other:parent:1' })
  await admin.ok('repo set releases --keep-versions 1')
  await admin.ok('repo cleanup releases --dry-run')
  await publish(admin, 'com.acme:shop:1', { needs: ['com.acme:lib:1'], more: '<name>R & D</name>' })
  expect(await admin.run('repo cleanup releases')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('com.acme:shop:1'),
  })
  expect(await admin.status('releases/com/acme/lib/1/lib-1.jar')).toBe(200)
})
