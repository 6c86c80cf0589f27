import { afterAll, beforeAll, expect, test } from 'vitest'
import { detailOf } from '../../../maven/protocol/client.ts'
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
