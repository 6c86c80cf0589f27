import { expect, onTestFinished, test } from 'vitest'
import { openTestNode, sliceWith } from '../advisories/osv/fixture.ts'
import { LOG4J, LOG4SHELL } from '../advisories/osv/osv.ts'
import { filesOf } from './release.ts'

test('--fail-on sees shaded libraries, and versions that a parent in the stage manages', async () => {
  const node = await openTestNode()
  onTestFinished(() => node.close())
  const { id, path } = await node.json('stage', 'open')
  const projects = {
    'com.acme:parent:1': { packaging: 'pom', managed: [`${LOG4J}:2.14.1`] },
    'com.acme:thin:1': { parent: 'com.acme:parent:1', dependencies: [LOG4J] },
    'com.acme:fat:1': {},
  }
  const jars = {
    'com.acme:thin:1': await sliceWith('com.acme:thin:1'),
    'com.acme:fat:1': await sliceWith('com.acme:fat:1', `${LOG4J}:2.11.0`),
  }
  for (const [file, body] of filesOf(projects, (name) => jars[name]))
    await node.send('PUT', `${path}/${file}`, body)
  const publish = (...flags) => node.run('stage', 'publish', id, '--fail-on', ...flags)
  expect((await publish('high')).stderr).toContain('No advisories are loaded')

  await node.load(LOG4SHELL)
  const { faults, warnings } = await node.json('stage', 'show', id)
  expect(faults).toEqual([])
  expect(warnings.join()).toContain('com.acme:fat:1 has 1 finding')

  const { exitCode, stderr } = await publish('high')
  expect(exitCode).toBe(1)
  expect(stderr).toMatch(/com.acme:fat:1 has 1 finding .* CVE-2021-44228 in .*:2.11.0/)
  expect(stderr).toMatch(/com.acme:thin:1 has 1 finding .* CVE-2021-44228 in .*:2.14.1/)
  const repeated = await node.run('stage', 'publish', id)
  expect(repeated, 'the gate stays').toMatchObject({
    exitCode: 1,
    // Lines of progress may come first.
    stderr: expect.stringContaining(stderr.slice(stderr.indexOf('aether: '))),
  })

  const unchecked = await publish('malicious')
  expect(unchecked.exitCode).toBe(1)
  expect(unchecked.stderr).toContain(`Could not check com.acme:thin:1: the POM of ${LOG4J}`)
  expect((await publish('high', '--allow-unchecked')).exitCode).toBe(1)
  expect((await publish('malicious', '--allow-unchecked')).exitCode).toBe(0)
})
