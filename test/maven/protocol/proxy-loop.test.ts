import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Server, startServer, temporaryDirectory } from '../../support/fixture/server.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { Client } from './client.ts'

/** Two servers with `public` over the other one's `public`; the second has another remote after that. */
const servers: Server[] = []
const clients: Client[] = []
let upstream: Upstream

beforeAll(async () => {
  upstream = await Upstream.start()
  const cwds = [temporaryDirectory(), temporaryDirectory()]
  const first = await startServer({ cwd: cwds[0] as string })
  const { port, data } = first
  await first.stop()
  const settings = (url: string, members: string) => `
    [repositories.other]
    type = "proxy"
    url = "${url}/repository/public"
    [repositories.central]
    type = "proxy"
    url = "${upstream.url}"
    [repositories.public]
    type = "group"
    members = ["releases", ${members}]`
  writeFileSync(join(cwds[1] as string, 'aether.toml'), settings(first.url, '"other", "central"'))
  const second = await startServer({ cwd: cwds[1] as string })
  writeFileSync(join(cwds[0] as string, 'aether.toml'), settings(second.url, '"other"'))
  servers.push(await startServer({ cwd: cwds[0] as string, data, port }), second)
  clients.push(...servers.map((server) => new Client(server)))
})

afterAll(async () => {
  for (const client of clients) client.close()
  for (const server of servers) await server.stop()
  await upstream.close()
})

test('two servers that proxy each other find what either can get, and the end of the search', async () => {
  const body = '<project></project>'
  for (const index of [0, 1]) {
    const path = `org/lib/lib-${index}/1.0/lib-${index}-1.0.pom`
    upstream.answer(path, { body })
    const answers = await Promise.all(clients.map((client) => client.get(`public/${path}`)))
    expect(answers.map((answer) => `${answer.status} ${answer.body}`)).toEqual([
      `200 ${body}`,
      `200 ${body}`,
    ])
    const missing = await Promise.all(
      clients.map((client) => client.get(`public/org/no/no-${index}/1.0/no-${index}-1.0.pom`)),
    )
    expect(missing.map(({ status }) => status)).toEqual([404, 404])
  }
  const metadata = await clients[0]?.get('public/org/no/no/maven-metadata.xml')
  expect(metadata?.status).toBe(404)
})
