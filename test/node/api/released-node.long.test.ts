/** During a rolling upgrade this repository, and this command line, may meet a node of 0.2.0. */
import { copyFileSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { pino } from 'pino'
import { expect, onTestFinished, test } from 'vitest'
import { readConfig } from '../../../src/node/config/config.ts'
import { openNode } from '../../../src/node/node.ts'
import { aether } from '../../cli/fixture.ts'
import { unpackReleasedProgram } from '../../support/fixture/released.ts'
import { startServer, temporaryDirectory } from '../../support/fixture/server.ts'
import { DocumentedApi } from './documented-api.ts'
import { useRepository } from './repository-scenario.ts'

test('the OpenAPI document describes the answers of the repository of 0.2.0 on this node', async () => {
  const slices = join(unpackReleasedProgram('0.2.0', temporaryDirectory()), 'lib/infra')
  const config = readConfig({ data: temporaryDirectory(), port: 0, host: '127.0.0.1' }, {}).value
  const node = await openNode({ config, logger: pino({ level: 'silent' }), slices })
  onTestFinished(() => node.close(true))
  const { freshToken } = await node.ready
  const api = await DocumentedApi.open(node.url, freshToken)
  await useRepository(api, node.url, freshToken)
  const body = { repository: 'other', path: 'a.jar' }
  const refusal = await api.send('POST /mirror/checksums', { body, status: 503 })
  expect(refusal.detail).toContain('aether infra upgrade artifact-repo')
})

test('a node of 0.2.0 keeps its routes with this repository', async () => {
  const root = unpackReleasedProgram('0.2.0', temporaryDirectory())
  const [theirs, ours] = [root, join(import.meta.dirname, '../../..')].map(
    (it) => `${it}/lib/infra`,
  )
  const jarIn = (infra: string) => readdirSync(infra).find((it) => it.startsWith('artifact-repo-'))
  rmSync(join(theirs, jarIn(theirs)))
  copyFileSync(join(ours, jarIn(ours)), join(theirs, jarIn(ours)))
  const server = await startServer({ launcher: join(root, 'bin/aether.mjs') })
  onTestFinished(() => server.stop())
  const { url, token } = server
  const headers = { authorization: `Bearer ${token}` }

  async function send(line: string, { body, status = 200 } = {}) {
    const [method, path] = line.split(' ')
    const sent = typeof body === 'object' ? JSON.stringify(body) : body
    const answer = await fetch(`${url}/api/v1${path}`, { method, headers, body: sent })
    const text = await answer.text()
    expect(answer.status, `${line}: ${text}`).toBe(status)
    return answer.headers.get('content-type').includes('json') ? JSON.parse(text) : text
  }
  await useRepository({ send }, url, token)
  const version = `${url}/repository/releases/com/acme/lib/1/`
  expect((await fetch(version, { method: 'DELETE', headers })).ok).toBe(true)

  const lists = ['blueprint', 'infra', 'mirror', 'repo', 'route', 'secret', 'token']
  const others = [['audit'], ['cluster', 'status'], ['mirror', 'status'], ['why', 'com.acme:lib:1']]
  for (const command of [...lists.map((it) => [it, 'list']), ...others]) {
    const ran = await aether(command, { env: { AETHER_SERVER: url, AETHER_TOKEN: token } })
    expect(ran, command.join(' ')).toMatchObject({ exitCode: 0, stderr: '' })
  }
})
