import { expect, onTestFinished, test } from 'vitest'
import { blueprintOf, deploySlice, indexed, openTestNode } from '../osv/fixture.ts'
import { LOG4J, LOG4SHELL } from '../osv/osv.ts'

const [VULNERABLE, FIXED] = [`${LOG4J}:2.14.1`, `${LOG4J}:2.17.1`]

test('a finding stays open until the fix is released and running', async () => {
  const node = await openTestNode()
  onTestFinished(() => node.close())
  await node.load(LOG4SHELL)
  const run = (version) =>
    node.json(
      'blueprint',
      'apply',
      node.write('shop.toml', blueprintOf('shop', `com.acme:shop:${version}`, 0)),
    )
  const open = async () => {
    const { findings } = await node.json('advisories', 'list', '--latest')
    return findings.flatMap(({ running, artifacts }) => [...running, ...artifacts])
  }
  for (const [repository, version, library, expected] of [
    ['snapshots', '1.9-SNAPSHOT', VULNERABLE, ['com.acme:shop']],
    ['releases', '1.9', VULNERABLE, ['com.acme:shop']],
    ['snapshots', '1.10-SNAPSHOT', FIXED, ['com.acme:shop']],
    ['releases', '1.10', FIXED, []],
    ['releases', '1.9.1', VULNERABLE, []],
    ['snapshots', '2-SNAPSHOT', VULNERABLE, []],
  ]) {
    await deploySlice(node, repository, `com.acme:shop:${version}`, library)
    await indexed(node)
    expect(await open(), `after ${version}`).toEqual(expected)
  }
  const { stdout } = await node.run('advisories', 'list')
  expect(stdout).not.toContain(LOG4J)
  expect(stdout).toContain('For older versions, add --all.')
  expect(await node.json('advisories', 'list')).toMatchObject({ findings: [{ totalVersions: 4 }] })

  await run('1.9')
  expect(await open()).toEqual(['shop.shop'])
  await run('1.10')
  await expect.poll(open, { timeout: 30_000 }).toEqual([])
})
