import { expect, onTestFinished, test } from 'vitest'
import { startCompany } from '../../node/access/fixture.ts'
import { Upstream } from '../../support/fixture/upstream.ts'

const KB = 1_024

async function startFilled() {
  const upstream = await Upstream.start()
  onTestFinished(() => upstream.close())
  const { admin } = await startCompany(
    '[repositories.declared]\ntype = "hosted"\nversions = "release"\n',
  )
  const put = async (path, sizeKB) => {
    const { status, text } = await admin.send('PUT', path, Buffer.alloc(sizeKB * KB, path))
    expect(status, text).toBeLessThan(300)
  }
  await put('snapshots/com/acme/app/1-SNAPSHOT/app-1-20240101.000000-1.zip', 900)
  await put('releases/com/acme/lib/1/lib-1.zip', 500)
  await put('releases/com/acme/lib/2/lib-2.zip', 300)
  await put('releases/sites/index.html', 7)
  await put('declared/com/acme/tool/1/tool-1.zip', 6)
  await put('releases/com/acme/old/1/old-1.zip', 200)
  await admin.ok('delete com.acme:old:1')
  await admin.ok('repo add builds --type cache --size 1GB')
  await put(`builds/${'a'.repeat(32)}`, 100)
  const stage = await admin.json('stage open')
  await put(`${new URL(stage.url).pathname.replace(/\/$/, '')}/com/acme/next/1/next-1.zip`, 50)
  for (const [name, sizeKB] of Object.entries({ vendor: 40, gone: 30 })) {
    const path = `org/${name}/x/1/x-1.bin`
    upstream.answer(path, { body: Buffer.alloc(sizeKB * KB, name) })
    await admin.ok(`repo add ${name} --url ${upstream.url}`)
    expect(await admin.status(`${name}/${path}`)).toBe(200)
  }
  await admin.ok('repo remove gone')
  const measure = async () => (await admin.json('storage')).space
  await expect.poll(async () => (await measure()).isIndexing).toBe(false)
  return { admin, stage, measure }
}

test('aether storage shows what takes the space, and each remedy works', async () => {
  const { admin, stage, measure } = await startFilled()
  const { consumers, largestArtifacts, disks } = await measure()
  const isOurs = ({ repository }) => repository !== 'infra'
  const rows = consumers.filter(isOurs)
  expect(rows.map((it) => [it.kind, it.repository, it.bytes / KB])).toEqual([
    ['hosted', 'snapshots', 900],
    ['hosted', 'releases', 807],
    ['trash', undefined, 200],
    ['cache', 'builds', 100],
    ['stages', undefined, 50],
    ['proxy', 'vendor', 40],
    ['removed', 'gone', 30],
    ['hosted', 'declared', 6],
  ])
  expect(largestArtifacts[1]).toMatchObject({ name: 'com.acme:lib', versions: 2, bytes: 800 * KB })
  expect(disks).toHaveLength(1)

  const text = await admin.ok('storage')
  expect(text).toMatch(
    /^snapshots +hosted +900 KB +- +aether repo set snapshots --snapshot-builds/m,
  )
  expect(text).toMatch(/^builds +build cache +100 KB of 1.0 GB/m)
  expect(text).toMatch(/^declared .* set keep_versions in aether.toml$/m)
  expect(text).toMatch(/not known yet.*Growth is shown after 6 hours.*No node has an object/s)
  const metrics = (await admin.get('/metrics')).text
  expect(metrics).toContain(`aether_stored_bytes{kind="hosted",repository="snapshots"} ${900 * KB}`)
  expect(metrics).toContain(`{repository="releases",artifact="com.acme:lib"} ${800 * KB}`)

  const values = { size: '1GB', id: stage.id, version: '1', 'group:artifact': 'com.acme:old' }
  const commands = [...largestArtifacts, ...rows]
    .flatMap(({ remedy }) => /^aether (.*)/.exec(remedy)?.[1] ?? [])
    .map((command) => command.replace(/<(.*?)>/, (_, name) => values[name]))
  for (const command of new Set(commands)) await admin.ok(command)
  const kindsLeft = async () =>
    new Set((await measure()).consumers.flatMap(({ kind, bytes }) => (bytes > 0 ? kind : [])))
  await expect.poll(kindsLeft).toEqual(new Set(['hosted', 'cache', 'proxy']))
  expect((await measure()).consumers.filter(isOurs).slice(0, 2)).toMatchObject(rows.slice(0, 2))

  const reader = await admin.createToken('reader --role read')
  expect(await reader.run('storage')).toMatchObject({ stdout: '', exitCode: 1 })
  expect((await reader.send('POST', '/api/v1/services/artifact-repo/space')).status).toBe(403)
})
