/** What a pipeline's token sees and does through the command line, beside another team. */
import { once } from 'node:events'
import { cpSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { logDirectory, taskDirectory } from '../../../src/platform/runner/paths.disk.ts'
import { openTeamNode } from '../../platform/open-team-node.ts'
import { moduleJarOf } from '../../support/fixture/jar.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { Actor } from './fixture.ts'

const { admin, data, close } = await openTeamNode()
afterAll(close)

beforeAll(async () => {
  const jar = await moduleJarOf(`process.exit(console.log('migrated'))`)
  await admin.send('PUT', 'releases/g/web/1/web-1.jar', jar)
  await apply(admin, 'other')
})

function apply(actor, name, more = '') {
  const text = `[blueprint]\nname = "${name}"\n[slices."g:web:1"]\ninstances = 0\nmemory = "128MB"\n${more}`
  writeFileSync(join(actor.home, 'blueprint.toml'), text)
  return actor.run('blueprint apply blueprint.toml')
}

function pipelineOf(name) {
  return admin.createToken(`${name}-ci --role release --blueprint ${name} --group g`)
}

test('it lists only its blueprint and history, and deploys only to its group', async () => {
  await apply(admin, 'shop')
  const ci = await pipelineOf('shop')
  expect((await apply(ci, 'shop')).stderr).toContain('shop stays at revision 1')
  expect((await ci.json('blueprint list')).blueprints).toMatchObject([{ name: 'shop' }])
  expect((await ci.json('blueprint history shop')).versions).toMatchObject([{ revision: 1 }])
  expect(await ci.status('/api/v1/blueprints/other/history')).toBe(403)
  expect([await ci.deploy('g:lib:1'), await ci.deploy('other:lib:1')]).toEqual([201, 403])
})

test('a node that cannot isolate lets it roll back, but not apply, and doctor says why', async () => {
  // Other users cannot pass through a temporary directory.
  const node = await openTeamNode({ data: join(temporaryDirectory(), 'data'), env: {} })
  onTestFinished(node.close)
  const jar = await moduleJarOf('')
  await node.admin.send('PUT', 'releases/g/web/1/web-1.jar', jar)
  const isolation = async () => {
    const { findings } = JSON.parse((await node.admin.run('doctor --json')).stdout)
    return findings.filter(({ check }) => ['keys', 'isolation'].includes(check))
  }
  expect(await isolation()).toMatchObject([{ check: 'keys', status: 'ok' }])
  await apply(node.admin, 'shop')
  await apply(node.admin, 'shop', 'args = ["a"]')
  const ci = await node.admin.createToken('ci --role release --blueprint shop --group g')

  const { exitCode, stderr } = await apply(ci, 'shop', 'args = ["b"]')
  expect(exitCode).toBe(1)
  expect(stderr).toMatch(/cannot isolate applications.*trust_release_tokens = true/s)
  expect(await ci.json('blueprint rollback shop')).toMatchObject({ revision: 3 })
  expect(await isolation()).toMatchObject([
    { check: 'isolation', status: 'warning', summary: expect.stringContaining('read the keys') },
  ])
})

const TRUST = '--issuer https://127.0.0.1:9 --claim sub=shop'

test.each(['token create wide', `trust add wide ${TRUST}`])(
  '%s needs groupIds, or a flag for all',
  async (command) => {
    const release = `${command} --role release --blueprint shop`
    expect(await admin.run(release)).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('--all-groups'),
    })
    for (const refused of [`${release} --group g`, command]) {
      expect((await admin.run(`${refused} --all-groups`)).stderr).toContain(
        'only to the release role',
      )
    }
    expect(await admin.json(`${release} --all-groups`)).not.toHaveProperty('groupIds')
  },
)

test('a file must confirm all groupIds for a new or changed rule, but not for a stored one', async () => {
  const run = (more: string, sub = 'shop') => {
    const rule = `issuer = "https://127.0.0.1:9"\naudience = "a"\nclaims = { sub = "${sub}" }`
    const text = `[trust.filed]\n${rule}\nrole = "release"\nblueprint = "shop"\n${more}`
    writeFileSync(join(admin.home, 'trust.toml'), text)
    return admin.run('config apply trust.toml')
  }
  expect((await run('')).stderr).toContain('all_groups = true')
  expect((await run('all_groups = true')).exitCode).toBe(0)
  expect((await run('')).stdout).toMatch(/^The server matches/)
  expect((await run('', 'other')).exitCode).toBe(1)
  expect(await admin.ok('config export')).toMatch(/\[trust.filed][^[]*all_groups = true/)
})

test('equal applies at the same time share one revision and one task', async () => {
  const actors = [1, 2, 3].map(() => new Actor(admin.url, admin.token))
  const runs = await Promise.all(actors.map((it) => apply(it, 'race', '[before_rollout]')))
  expect(runs.map(({ exitCode }) => exitCode)).toEqual([0, 0, 0])
  expect(await admin.json('blueprint status race')).toMatchObject({ revision: 1, tasks: [{}] })
})

test('apply prints the output of a task that has finished before the first status', async () => {
  const slowLink = createServer(async (request, response) => {
    const { method, url } = request
    const body = method === 'POST' ? await buffer(request) : undefined
    const answer = await admin.send(method, url, body)
    if (method === 'POST') {
      const { tasks } = await admin.json('task list short')
      await admin.ok(`task logs ${tasks[0].id}`)
    }
    response.writeHead(answer.status, Object.fromEntries(answer.headers)).end(answer.text)
  })
  await using _listening = slowLink.listen(0, '127.0.0.1')
  await once(slowLink, 'listening')
  const distant = admin.at(`http://127.0.0.1:${slowLink.address().port}`)
  expect((await apply(distant, 'short', '[before_rollout]')).stderr).toContain('migrated')
})

test("an application with a service's name gets a warning, and only its own log", async () => {
  const { stderr } = await apply(admin, 'messaging', '[before_rollout]')
  expect(stderr).toContain('also the name of a service')
  const [task] = (await admin.json('task list messaging')).tasks
  const serviceIds = ['messaging.node-1', 'messaging.node-1.12345678']
  for (const id of serviceIds) {
    cpSync(logDirectory(taskDirectory(data), task.id), logDirectory(data, id), { recursive: true })
  }
  const ci = await pipelineOf('messaging')
  const path = '/api/v1/blueprints/messaging/log'
  for (const id of serviceIds) expect((await admin.get(path)).text).toContain(`"${id}"`)
  expect((await ci.get(path)).text).toContain('migrated')
  for (const query of ['', '?slice=node-1', '?instance=node-1.12345678']) {
    expect((await ci.get(path + query)).text).not.toContain('messaging.node-1')
  }
})

test('delete --data names what remains', async () => {
  await apply(admin, 'gone')
  await Promise.all(['gone', 'other'].map(pipelineOf))
  await admin.ok('grant group:support view --blueprint gone')
  await admin.ok('grant blueprint:gone read')
  const { stderr } = await admin.run('blueprint delete gone --data')
  for (const text of ['logs gone', 'token revoke gone-ci', 'group:support', 'blueprint:gone']) {
    expect(stderr).toContain(text)
  }
  expect(stderr).not.toContain('other-ci')
})
