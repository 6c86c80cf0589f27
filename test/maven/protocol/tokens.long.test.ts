import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { aether } from '../../cli/fixture.ts'
import { freePort } from '../../support/fixture/port.ts'
import { type Server, startServer } from '../../support/fixture/server.ts'
import { type Answer, Client, detailOf } from './client.ts'

describe('tokens of a node on loopback', () => {
  const clients: Client[] = []
  let server: Server
  let admin: Client

  beforeAll(async () => {
    server = await startServer()
    admin = clientOf(server.token)
  })

  afterAll(async () => {
    for (const client of clients) client.close()
    await server.stop()
  })

  it('allow what their role does', async () => {
    const statuses = async (client: Client, name: string) => {
      const path = `releases/org/tokens/${name}/1.0/${name}-1.0.jar`
      const answers = [
        await client.put(path, 'x'),
        await client.get(path),
        await client.delete(path),
        await client.put(`infra/${name}.txt`, 'x'),
        await client.send('GET', '/api/v1/tokens'),
        await client.send('GET', '/api/v1/control/user/k'),
        await client.send('GET', '/api/v1/cluster'),
        await client.send('POST', '/api/v1/cluster/restart'),
      ]
      return answers.map(({ status }) => status)
    }
    const [read, deploy, boss] = [
      clientOf(await create('tester', 'read')),
      clientOf(await create('ci', 'deploy')),
      clientOf(await create('boss', 'admin')),
    ]
    expect(await statuses(read, 'read')).toEqual([403, 404, 403, 403, 403, 403, 200, 403])
    expect(await statuses(deploy, 'deploy')).toEqual([201, 200, 403, 403, 403, 403, 200, 403])
    expect(await statuses(boss, 'boss')).toEqual([201, 200, 204, 201, 200, 404, 200, 400])
    const anyone = clientOf(undefined)
    expect(await statuses(anyone, 'any')).toEqual([201, 200, 204, 401, 401, 401, 200, 401])
  })

  it('are refused as soon as they are revoked, on connections that are open too', async () => {
    const client = clientOf(await create('builds', 'deploy'))
    const path = 'releases/org/tokens/revoked/1.0/revoked-1.0.jar'
    expect((await client.put(path, 'x')).status).toBe(201)
    const revoked = await admin.send('DELETE', '/api/v1/tokens/builds')
    expect([revoked.status, jsonOf(revoked)]).toEqual([
      200,
      { name: 'builds', role: 'deploy', createdBy: 'admin', createdMs: expect.any(Number) },
    ])
    expect((await client.put(path, 'x')).status).toBe(401)
    expect((await client.get(path)).status).toBe(401)
    expect((await admin.send('DELETE', '/api/v1/tokens/builds')).status).toBe(404)
  })

  it('are listed without what would let anybody in', async () => {
    await create('listed', 'read')
    const answer = await admin.send('GET', '/api/v1/tokens')
    const { tokens } = jsonOf(answer) as { tokens: { name: string }[] }
    expect(tokens.find(({ name }) => name === 'listed')).toEqual({
      name: 'listed',
      role: 'read',
      createdBy: 'admin',
      createdMs: expect.any(Number),
    })
    expect(tokens.map(({ name }) => name)).toContain('admin')
  })

  it('have names of their own', async () => {
    const first = clientOf(await create('twice', 'read'))
    const second = await post({ name: 'twice', role: 'admin' })
    expect([second.status, jsonOf(second)]).toEqual([
      409,
      expect.objectContaining({
        kind: 'name-taken',
        next: expect.stringContaining('aether token rotate twice'),
      }),
    ])
    expect((await first.send('GET', '/api/v1/status')).status).toBe(200)
  })

  it.each([
    {},
    { name: 'x' },
    { name: 'x', role: 'owner' },
    { name: 'x', role: 'read', text: 'mine' },
    ...['', 'X', '-x', 'a/b', 'x'.repeat(64), 'anonymous'].map((name) => ({ name, role: 'read' })),
  ])('are not made from %j', async (body) => {
    const answer = await post(body)
    expect([answer.status, detailOf(answer)]).toEqual([
      400,
      expect.stringContaining('{"name":"ci","role":"deploy"}'),
    ])
  })

  it.each([
    ['PUT', '/api/v1/tokens', 'GET, HEAD, POST'],
    ['GET', '/api/v1/tokens/admin', 'DELETE'],
  ])('answer %s %s with what it takes', async (method, target, allow) => {
    expect(await admin.send(method, target)).toMatchObject({ status: 405, headers: { allow } })
  })

  function clientOf(token: string | undefined): Client {
    const client = new Client(server, token === undefined ? {} : bearer(token))
    clients.push(client)
    return client
  }

  function post(body: object): Promise<Answer> {
    return admin.send('POST', '/api/v1/tokens', { body: JSON.stringify(body) })
  }

  async function create(name: string, role: string): Promise<string> {
    const answer = await post({ name, role })
    expect(answer.status).toBe(201)
    return (jsonOf(answer) as { token: string }).token
  }
})

describe('the token of the administrator', () => {
  it('is replaced by a start that is told to, and not by the restarts that follow', async () => {
    const first = await startServer()
    await first.stop()
    const port = await freePort()
    const flags = ['--new-admin-token']
    const server = await startServer({ data: first.data, port, flags })
    const statusOf = async (token: string | undefined) => {
      const args = ['token', 'list', '--server', server.url, '--token', `${token}`]
      return (await aether(args)).exitCode
    }
    expect([await statusOf(first.token), await statusOf(server.token)]).toEqual([1, 0])

    const client = new Client(server, bearer(server.token))
    const [{ id }] = membersOf(await client.send('GET', '/api/v1/cluster'))
    const body = JSON.stringify({ node: id })
    expect((await client.send('POST', '/api/v1/cluster/restart', { body })).status).toBe(202)
    client.close()
    const starts = () => server.output.stdout.match(/aether(?:\.mjs)? deploy/g)?.length
    await expect.poll(starts, { timeout: 30_000 }).toBe(2)
    expect(server.output.stdout.match(/token show-admin/g)).toHaveLength(1)
    expect(await statusOf(server.token)).toBe(0)
    await server.stop()
  })

  function membersOf(answer: Answer): [{ id: string }] {
    return (jsonOf(answer) as { members: [{ id: string }] }).members
  }
})

function bearer(token: string | undefined): Record<string, string> {
  return { Authorization: `Bearer ${token}` }
}

function jsonOf(answer: Answer): unknown {
  return JSON.parse(answer.body.toString())
}
