/** The commands as the manual shows them, against one real node. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { pomOf } from '../../../maven/dependencies/poms.ts'
import { detailOf, metadataNaming } from '../../../maven/protocol/client.ts'
import { Publisher, Side } from '../mirror/sides.ts'

let node: Side
let central: Publisher

beforeAll(async () => {
  ;[node, central] = await Promise.all([Side.start(), Publisher.start()])
  await node.json('repo', 'add', 'central', '--url', central.upstream.url)
})

afterAll(() => Promise.all([node.stop(), central.upstream.close()]))

async function deploy(repository: string, name: string) {
  const [group = '', artifact, version = ''] = name.split(':')
  const home = `${group.replaceAll('.', '/')}/${artifact}`
  const stem = `${home}/${version}/${artifact}-${version}`
  await node.client.put(`${repository}/${stem}.jar`, name.padEnd(1_014))
  await node.client.put(`${repository}/${stem}.pom`, '<project/>')
  await node.client.put(`${repository}/${home}/maven-metadata.xml`, metadataNaming(version))
  return `${stem}.jar`
}

async function output(...args: string[]) {
  const { exitCode, stdout, stderr } = await node.run(args)
  expect(exitCode, stderr).toBe(0)
  return stdout
}

test('the commands that why and a refused restore print bring back the first bytes', async () => {
  const jar = await deploy('releases', 'com.twice:app:1.0')
  const restoreIn = (text: string) => /aether (trash restore \S+ \S+ \S+)/.exec(text)[1].split(' ')
  await output('delete', 'com.twice:app:1.0')
  const why = await output('why', 'com.twice:app:1.0')
  expect(why).toContain('admin deleted com.twice:app:1.0 on ')

  await node.client.put(`releases/${jar}`, 'replacement')
  const refused = await node.run(restoreIn(why))
  expect(refused.stderr).toContain('Delete that file first')
  await output('delete', 'com.twice:app:1.0')
  await output(...restoreIn(refused.stderr))
  expect(await node.get(jar)).toContain('com.twice:app:1.0')
})

test('delete, trash and restore', async () => {
  const jar = await deploy('releases', 'com.trash:app:1.0')
  expect(await output('delete', 'com.trash:app:1.0')).toBe(
    'Deleted com.trash:app:1.0 from releases: 2 files, 1.0 KB.\n' +
      'To undo it within 14 days: aether trash restore com.trash:app:1.0 --repository releases\n',
  )
  expect(await node.get(jar)).toBe(404)
  expect(await output('trash')).toMatch(/com.trash:app:1.0 +releases +1.0 KB .* admin /)
  expect(await output('trash', 'restore', 'com.trash:app:1.0')).toMatch(/Restored 1 item.* -U/s)
  expect(await node.get(jar)).toContain('com.trash:app:1.0')

  expect((await node.client.delete('releases/com/trash/')).status).toBe(204)
  expect((await node.json('trash', 'list', 'com.trash')).items).toMatchObject([{ by: 'anonymous' }])
  await output('trash', 'purge', 'com.trash')
  const refused = await node.run(['trash', 'restore', 'com.trash:app:1.0'])
  expect(refused).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('Nothing in the trash'),
  })
  const audit = await output('audit')
  for (const action of ['delete', 'restore', 'purge']) {
    expect(audit).toMatch(new RegExp(`admin .*${action} .*com[./]trash`))
  }
})

test('a dry run of rules changes nothing, and a clean-up can be undone', async () => {
  await node.json('repo', 'add', 'nightly', '--type', 'hosted')
  for (const version of [1, 2, 3, 4]) await deploy('nightly', `com.clean:app:${version}`)
  await node.get('com/clean/app/1/app-1.jar')
  const rules = ['nightly', '--keep-versions', '2']
  expect(await output('repo', 'set', ...rules, '--dry-run')).toMatch(
    /com.clean:app:2 +1.0 KB\nkept +reason\n.*:3 +among the 2 newest .*\n.*\nWould move 2 versions \(4 files, 2.0 KB\) from nightly .* keep 2\./,
  )
  const used = await node.json('repo', 'set', ...rules, '--keep-used', '90d', '--dry-run')
  expect(used).toMatchObject({ versions: 0, keptVersions: 4 })
  expect((await node.run(['repo', 'cleanup', 'nightly'])).stderr).toContain('no cleanup rules')
  const wrong = await node.run(['repo', 'set', 'nightly', '--keep-used', '90'])
  expect(wrong.stderr).toContain('must be a duration with a unit')

  expect(await output('repo', 'set', ...rules)).toContain('keep-versions 2')
  const { deletion } = await node.json('repo', 'cleanup', 'nightly')
  expect(await node.versions('com/clean/app')).toEqual(['3', '4'])
  await output('trash', 'restore', '--deletion', deletion)
  expect(await node.versions('com/clean/app')).toHaveLength(4)
})

test('settings that probably miss their purpose get a warning', async () => {
  await node.json('repo', 'add', 'limited', '--type', 'hosted')
  await node.client.put('limited/com/limit/bom/1/bom-1.pom', '<project/>')
  const set = async (...flags) => (await node.run(['repo', 'set', 'limited', ...flags])).stderr
  expect(await set('--cleanup-exclude', 'com.limit:bom')).toContain('no effect without a rule')
  expect(await node.run('repo set limited --keep-age 6m'.split(' '))).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('For months write 180d; for minutes write 6min'),
  })
  expect(await set('--keep-age', '1y')).toBe('')
  expect(await set('--cleanup-exclude', 'com.limit:bon')).toContain('Did you mean com.limit:bom?')
})

test('a quota counts what was there before, and refuses with 507', async () => {
  await node.json('repo', 'add', 'small', '--type', 'hosted')
  await deploy('small', 'com.quota:app:1')
  expect(await output('repo', 'set', 'small', '--quota', '2KB')).toContain('2.0 KB (1.0 KB used)')
  const path = 'small/com/quota/app/2/app-2.jar'
  const refused = await node.client.put(path, 'x'.repeat(1_025))
  expect([refused.status, detailOf(refused)]).toEqual([507, expect.stringContaining('--quota')])
  await output('repo', 'set', 'small', '--quota', '')
  expect((await node.client.put(path, 'x'.repeat(1_025))).status).toBe(201)
})

test('a block withdraws a file that was fetched, until it is lifted', async () => {
  const { jar } = central.artifact('org.bad:lib:2.14.1')
  central.listing('org/bad/lib', '2.14.1', '2.17.1')
  expect(await node.get(jar)).toBe('org.bad:lib:2.14.1')
  const range = 'org.bad:lib:[2.0,2.17.1)'
  expect((await node.run(['block', range])).exitCode).toBe(2)
  await output('block', range, '--reason', 'CVE-2021-44228\r\nX-Evil: 1')
  for (const repository of ['public', 'central']) {
    const { status, reason } = await node.client.get(`${repository}/${jar}`)
    expect([status, reason]).toEqual([403, expect.stringContaining('CVE-2021-44228 X-Evil: 1')])
  }
  expect(await node.versions('org/bad/lib')).toEqual(['2.17.1'])
  expect(await output('why', 'org.bad:lib:2.14.1')).toContain(`${range} is blocked (CVE-2021`)
  const { stderr } = await node.run(['resolve', 'org.bad:lib:2.14.1', '-o', '-'])
  expect(stderr).toContain('CVE-2021-44228')
  expect(stderr).not.toMatch(/token/i)
  expect(await output('block', 'list')).toContain(range)
  await output('unblock', range)
  expect(await node.get(jar)).toBe('org.bad:lib:2.14.1')
})

test("a proxy repository's copy can be deleted, and is then fetched again", async () => {
  const { jar } = central.artifact('org.copy:lib:1')
  const fetches = () => central.upstream.requests.filter(({ path }) => path === jar).length
  await node.get(jar)
  await expect.poll(async () => (await node.client.delete(`central/${jar}`)).status).toBe(204)
  expect([await node.get(jar), fetches()]).toEqual(['org.copy:lib:1', 2])
})

test('promote, and who uses the version', async () => {
  await node.json('repo', 'add', 'staging', '--type', 'hosted')
  const jar = await deploy('staging', 'com.promo:app:1.0')
  expect(
    await output('promote', 'com.promo:app:1.0', '--from', 'staging', '--to', 'releases'),
  ).toBe('Promoted from staging to releases:\n  com.promo:app:1.0 (2 files, 1.0 KB)\n')
  const Authorization = `Bearer ${node.server.token}`
  await node.client.get(`public/${jar}`)
  await node.client.get(`releases/${jar}`, { Authorization })
  await node.client.head(`public/${jar}`)
  await node.client.get(`public/${jar}.sha1`)
  const text = await output('usage', 'com.promo:app:1.0')
  expect(text).toMatch(/\n1\.0 +releases +2 +0 /)
  expect(text).toMatch(/\nadmin +releases/)
  expect(text).toMatch(/\nanonymous \(127\.0\.0\.1\) +releases/)
})

test('a delete of what a release needs asks, or takes --force', async () => {
  const jar = await deploy('releases', 'com.needed:ledger:1.0')
  const pom = pomOf('com.needed:checkout:1.0', { dependencies: ['com.needed:ledger:1.0'] })
  await node.client.put('releases/com/needed/checkout/1.0/checkout-1.0.pom', pom)
  const command = ['delete', 'com.needed:ledger:1.0']
  const line = '\n  com.needed:ledger:1.0: dependency of com.needed:checkout:1.0 in releases\n'
  const restore = () => output('trash', 'restore', 'com.needed:ledger:1.0')
  expect(await output(...command, '--dry-run')).toContain(line)
  for (const options of [{ stdin: 'y\n' }, { stdin: 'n\n', isTyped: true }]) {
    const refused = await node.run(command, options)
    expect(refused).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(line) })
  }
  expect((await node.run(command, { stdin: 'y\n', isTyped: true })).exitCode).toBe(0)
  await restore()
  expect(await output(...command, '--force')).toContain(line)
  await restore()
  expect((await node.client.delete(`releases/${jar}`)).status).toBe(204)
  await restore()
})
