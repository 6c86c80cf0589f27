import { afterAll, beforeAll, expect, test } from 'vitest'
import { deploySlice, indexed, openTestNode } from '../osv/fixture.ts'
import { affected, LOG4J, LOG4SHELL, record } from '../osv/osv.ts'

let node: Awaited<ReturnType<typeof openTestNode>>

beforeAll(async () => {
  node = await openTestNode()
  await deploySlice(node, 'releases', 'com.acme:shop:1', `${LOG4J}:2.13.0`)
  await deploySlice(node, 'releases', 'com.acme:shop:2', `${LOG4J}:2.14.1`)
  await indexed(node)
  const later = record('X-later', 'HIGH', [affected(LOG4J, 'introduced 2.14', 'fixed 2.16.0')])
  const ofTheFix = record('X-fix', 'LOW', [affected(LOG4J, 'introduced 2.15', 'fixed 2.17.1')])
  await node.load(LOG4SHELL, later, ofTheFix)
})

afterAll(() => node.close())

test('a library takes one row, with the upgrade that fixes all its advisories', async () => {
  const { stdout } = await node.run('advisories', 'list', '--all')
  const rows = stdout.split('\n').filter((line) => line.includes(LOG4J))
  expect(rows.map((row) => row.split(/ {2,}/).join(' | '))).toEqual([
    `critical | ${LOG4J} | 2.13.0, 2.14.1 → 2.17.1 | CVE-2021-44228 and 1 more | 2 versions of com.acme:shop`,
    `See what an upgrade would break: aether diff ${LOG4J} 2.17.1 --from-used`,
  ])
})

test('--json has each finding besides the libraries', async () => {
  expect(await node.json('advisories', 'list')).toMatchObject({
    total: 3,
    findings: [{ fixedIn: '2.15.0' }, { fixedIn: '2.15.0' }, { fixedIn: '2.16.0' }],
    libraries: [{ library: LOG4J, totalArtifacts: 1, totalVersions: 2 }],
  })
})

test('a check names the upgrade', async () => {
  const { stdout } = await node.run('advisories', 'check', 'com.acme:shop:2')
  expect(stdout).toContain(`Upgrade ${LOG4J}: 2.14.1 → 2.17.1`)
})
