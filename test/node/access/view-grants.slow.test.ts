/** The right to view one application. `routes.slow.test.ts` covers the routes that it opens. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Grant } from '../../../src/api-types/grants.ts'
import { TeamNode } from '../../platform/team-node.ts'
import { moduleJarOf } from '../../support/fixture/jar.ts'
import { Actor } from './fixture.ts'

const node = new TeamNode()

beforeAll(async () => {
  await node.start()
  node.write('web.jar', await moduleJarOf(`process.exit(console.log('migrated'))`))
  await node.ok('deploy web.jar --group g --artifact web --version 1')
  const slice = '[slices."g:web:1"]\ninstances = 0\nmemory = "128MB"'
  await node.apply('shop', `${slice}\n[before_rollout]\nargs = ["hush"]`)
  await node.apply('shop-bank', slice)
})

afterAll(() => node.run('stop'))

async function viewerOf(blueprint, name) {
  const { token } = await node.json(`token create ${name}`)
  await node.ok(`grant token:${name} view --blueprint ${blueprint}`)
  return new Actor(node.server.url, token)
}

test('a viewer reads the status and logs of one blueprint, without its text', async () => {
  const viewer = await viewerOf('shop', 'ann')
  expect(await viewer.ok('whoami')).toContain('view the application shop')
  expect(await viewer.ok('logs shop')).toContain('migrated')
  const [{ id }] = (await node.json('task list shop')).tasks
  for (const words of [
    'blueprint list',
    'blueprint status shop',
    'task list shop',
    `task logs ${id}`,
  ]) {
    const output = await viewer.ok(`${words} --json`)
    expect(output).toContain('g:web:1')
    expect(output).not.toMatch(/hush|bank/)
  }
  for (const path of ['shop/history', 'shop-bank', 'shop-bank/log']) {
    expect((await viewer.get(`/api/v1/blueprints/${path}`)).status).toBe(403)
  }
  await node.ok('access check token:ann view --blueprint shop')
  expect((await node.run('access check token:ann view --blueprint shop-bank')).exitCode).toBe(1)
})

test("a grant on a service's name reveals neither its logs nor the blueprints", async () => {
  const viewer = await viewerOf('artifact-repo', 'bob')
  expect((await viewer.get('/api/v1/blueprints/artifact-repo/log')).status).toBe(403)
  expect((await viewer.get('/api/v1/blueprints/artifact-repo')).text).not.toContain('shop')
})

test.each([
  'anonymous view --blueprint shop',
  'authenticated view --blueprint shop',
  'blueprint:shop view --blueprint shop',
  'group:a view',
  'group:a view --blueprint *',
  'group:a view --blueprint shop --repository releases',
  'group:a read --blueprint shop',
])('rejects the grant %s', async (words) => {
  expect((await node.run(`grant ${words}`)).exitCode).not.toBe(0)
})

test('revoking the grant ends a followed log', async () => {
  const { token } = await viewerOf('shop', 'eve')
  const url = `${node.server.url}/api/v1/blueprints/shop/log?follow=true`
  const response = await fetch(url, { headers: { Authorization: `Bearer ${token}` } })
  await node.ok('access revoke token:eve view --blueprint shop')
  await expect(response.text()).rejects.toThrow()
})

test('grants are exported, applied and removed with their token, apart from older grants', async () => {
  await viewerOf('shop', 'joe')
  await node.ok('grant token:joe view --blueprint shop-bank')
  const listed = await node.json('access list token:joe')
  expect(listed).toMatchObject({ grants: [], viewGrants: { length: 2 } })
  // Older nodes parse stored grants with this schema.
  expect(Grant.safeParse(listed.viewGrants[0]).success).toBe(false)
  node.write('config.toml', (await node.ok('config export')).stdout)
  await node.ok('access revoke token:joe view --blueprint shop-bank')
  await node.ok('config apply config.toml')
  expect(await node.json('access list token:joe')).toEqual(listed)
  await node.ok('token revoke joe')
  expect((await node.ok('access list')).stdout).not.toContain('joe')
})
