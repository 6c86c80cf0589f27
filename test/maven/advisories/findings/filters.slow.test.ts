import { afterAll, beforeAll, expect, test } from 'vitest'
import { blueprintOf, deploySlice, indexed, openTestNode } from '../osv/fixture.ts'
import { affected, LOG4J, LOG4SHELL, record } from '../osv/osv.ts'

let node: Awaited<ReturnType<typeof openTestNode>>

beforeAll(async () => {
  node = await openTestNode()
  const libraries = [LOG4J, 'org.lib:text'].map((name) => affected(name, 'introduced 0'))
  await node.load(LOG4SHELL, record('LOW-1', 'LOW', libraries))
  await deploySlice(node, 'releases', 'com.acme:shop:1', `${LOG4J}:2.14.1`)
  await deploySlice(node, 'releases', 'com.acme:mail:1', 'org.lib:text:1')
  await node.json(
    'blueprint',
    'apply',
    node.write('post.toml', blueprintOf('post', 'com.acme:mail:1', 0)),
  )
  await indexed(node)
})

afterAll(() => node.close())

async function list(query) {
  const { text } = await node.send(
    'GET',
    `/api/v1/services/artifact-repo/findings?limit=1&${query}`,
  )
  return JSON.parse(text)
}

test.each([
  ['severity=high', 1, ['com.acme:shop']],
  ['application=shop', 2, ['com.acme:shop']],
  ['application=com.acme:mail', 1, ['post.mail', 'com.acme:mail']],
  ['application=post', 1, ['post.mail', 'com.acme:mail']],
  ['application=mail&severity=moderate', 0, []],
])('applies %s before the limit', async (query, total, holders) => {
  const listed = await list(query)
  expect(listed.total).toBe(total)
  expect(listed.libraries.flatMap((it) => [...it.running, ...it.artifacts])).toEqual(holders)
})

test('does not call a misspelled application clean', async () => {
  expect(await list('application=shopp')).toMatchObject({ status: 404 })
})
