import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, onTestFailed, test } from 'vitest'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { sharedSite } from './shared-site.ts'
import { NODES, until } from './site.ts'

const site = sharedSite()

/** Registers one route over HTTP, as programs in any language do, and ends when that is refused. */
const PROGRAM = `
const { PORT, AETHER_URL, AETHER_TOKEN } = process.env
const register = () => fetch(AETHER_URL + '/api/v1/self/' + PORT + '/routes', {
  method: 'PUT',
  headers: { Authorization: 'Bearer ' + AETHER_TOKEN },
  body: JSON.stringify({ routes: [{ path: '/orders/*' }] }),
}).catch(() => ({ status: 503 }))
let answer = await register()
while (answer.status === 503 || answer.status === 404) {
  await new Promise((resolve) => setTimeout(resolve, 100))
  answer = await register()
}
if (answer.status !== 204) throw new Error((await answer.json()).detail)
export default { fetch: (request) => new Response(new URL(request.url).pathname) }
`

beforeAll(async () => {
  for (const name of ['left', 'right']) {
    await site.store(name, '1.0', PROGRAM)
    const lines = [
      '[blueprint]',
      'min_healthy_time = 0',
      `name = "${name}"`,
      'requires = ["http-routing"]',
      '[slices]',
    ]
    writeFileSync(
      join(site.directory, `${name}.toml`),
      [...lines, `"com.acme:${name}:1.0" = 2`, ''].join('\n'),
    )
  }
})

const apply = (name: string, at: string) => site.run(['blueprint', 'apply', `${name}.toml`], { at })

test('of two slices that want a route on different nodes, one gets it until it is deleted', async () => {
  onTestFailed(() => console.error(site.complaints()))
  const ran = await Promise.all([apply('left', 'n1'), apply('right', 'n2')])
  expect(ran.map(({ exitCode }) => exitCode).sort()).toEqual([0, 1])
  const [winner, loser] = ran[0].exitCode === 0 ? ['left', 'right'] : ['right', 'left']
  const owner = new RegExp(`/orders/\\* .*"${winner}".*"${winner}"`)
  expect(ran.map(({ stderr }) => stderr).join()).toMatch(owner)

  const tested = await site.run(['route', 'test', 'GET', '/orders/7'], { at: 'n3' })
  expect(tested).toMatchObject({ exitCode: 0, stdout: expect.stringContaining(`${winner}/`) })
  await site.routed('/orders/7')
  expect((await sendRequest(`${site.router('n3')}/orders/7`)).body.toString()).toBe('/orders/7')

  await site.run(['blueprint', 'delete', winner])
  await until(async () => (await apply(loser, 'n3')).exitCode === 0)
  const listed = await site.run(['route', 'list', '--json'])
  expect(JSON.parse(listed.stdout).routes).toMatchObject([
    {
      path: '/orders/*',
      blueprint: loser,
      source: 'registered',
      instances: [{}, {}].map(() => expect.any(String)),
    },
  ])
})

/** Has the routes that a request to /have/<names> last gave it, and answers 404 for others. */
const PORTAL = `
const { PORT, AETHER_URL, AETHER_TOKEN } = process.env
let names = []
const register = () => fetch(AETHER_URL + '/api/v1/self/' + PORT + '/routes', {
  method: 'PUT',
  headers: { Authorization: 'Bearer ' + AETHER_TOKEN },
  body: JSON.stringify({ routes: names.map((name) => ({ path: '/tenants/' + name })) }),
})
export default { async fetch(request) {
  const [, first, second] = new URL(request.url).pathname.split('/')
  if (first === 'tenants') return new Response(PORT, { status: names.includes(second) ? 200 : 404 })
  if (first === 'exit') process.exit(1)
  if (first !== 'have') return new Response(PORT)
  names = second.split(',').filter(Boolean)
  return new Response(PORT, { status: (await register()).ok ? 200 : 500 })
} }
`

test('a route that one instance adds reaches only that instance, and ends with it', async () => {
  onTestFailed(() => console.error(site.complaints()))
  await site.store('portal', '1.0', PORTAL)
  const blueprint = `requires = ["http-routing"]\n[slices]\n"com.acme:portal:1.0" = 3\n[routing]\n"/portal/*" = "portal"`
  expect(await site.apply('portal', blueprint)).toMatchObject({ exitCode: 0 })
  await site.routed('/portal/')
  const get = (node: string, path: string) => sendRequest(site.router(node) + path)
  const answersTo = async (path: string) => {
    const responses = await Promise.all([...NODES, ...NODES].map((node) => get(node, path)))
    return [...new Set(responses.map(({ status, body }) => (status === 200 ? body : status)))]
  }
  const listed = async () => (await site.run(['route', 'list'])).stdout

  // Each router prefers the instance on its own node.
  const first = (await get('n1', '/portal/have/a,shared')).body
  expect((await get('n1', '/tenants/a')).body).toBe(first)
  const second = (await get('n2', '/portal/have/b,shared')).body
  await expect.poll(() => answersTo('/tenants/b')).toEqual([second])
  expect(await answersTo('/tenants/a')).toEqual([first])

  // The program does not register again, so the node has to remember.
  await site.arena.node('n1').stop()
  await site.restore()
  await site.routed('/tenants/a')
  expect(await answersTo('/tenants/a')).toEqual([first])

  await expect.poll(async () => (await get('n1', '/portal/')).body).toBe(first)
  await get('n1', '/portal/have/')
  await expect.poll(() => answersTo('/tenants/shared')).toEqual([second])
  expect(await listed()).not.toContain('/tenants/a')

  await get('n2', '/portal/exit').catch(() => {})
  await until(async () => !(await listed()).includes('/tenants/'))
})
