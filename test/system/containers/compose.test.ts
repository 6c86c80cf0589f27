import { randomBytes } from 'node:crypto'
import { copyFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { FULL, summarize } from '../../cluster/status-summary.ts'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { ROOT } from '../deploy/tools.ts'
import { composeIn, docker, settingsWithExamples } from './docker.ts'

const PATIENCE = { timeout: 180_000, interval: 2_000 }
const FILE = '/repository/releases/com/acme/app/1.0/app-1.0.jar'

/** Free ports in the place of 8080 to 8082. */
const OVERRIDE = `services:\n${['n1', 'n2', 'n3']
  .map((node) => `  ${node}: { ports: !override ["127.0.0.1::8080"] }\n`)
  .join('')}`

test('one node of Compose grows to three with backups, and returns from a lost volume', async () => {
  const cwd = temporaryDirectory()
  const key = () => randomBytes(32).toString('hex')
  const token = key()
  const secrets = `ADMIN_TOKEN=${token}\nCLUSTER_SECRET=${key()}\nENCRYPTION_KEY=${key()}\n`
  copyFileSync(join(ROOT, 'deploy/compose.yaml'), join(cwd, 'compose.yaml'))
  writeFileSync(join(cwd, 'compose.override.yaml'), OVERRIDE)
  writeFileSync(join(cwd, '.env'), secrets)
  const { compose, project } = composeIn(cwd)
  const aether = (node: string, args: string) =>
    compose(`exec --no-TTY --env AETHER_TOKEN=${token} ${node} aether ${args}`)
  const send = async (node: string, method: string, body?: string) => {
    const url = `http://${await compose(`port ${node} 8080`)}${FILE}`
    return sendRequest(url, { method, body, headers: { Authorization: `Bearer ${token}` } })
  }
  const untilFull = () =>
    expect
      .poll(
        async () => summarize(JSON.parse(await aether('n1', 'cluster status --json'))),
        PATIENCE,
      )
      .toMatchObject({ ...FULL, quorum: '3 of 3' })

  await compose('up --wait')
  expect((await send('n1', 'PUT', 'jar')).status).toBe(201)
  expect(await compose('logs')).not.toMatch(new RegExp(`${token}|"level":"warn"`))

  writeFileSync(join(cwd, 'settings/aether.toml'), settingsWithExamples())
  writeFileSync(join(cwd, '.env'), `${secrets}COMPOSE_PROFILES=cluster\n`)
  await compose('up --wait')
  await untilFull()
  await expect.poll(() => compose('logs'), PATIENCE).toContain('addedBytes')

  await compose('rm --stop --force n1')
  await docker(`volume rm ${project}_n1`)
  await compose('up --detach')
  await expect
    .poll(async () => JSON.parse(await aether('n2', 'cluster status --json')).waiting, PATIENCE)
    .toMatchObject([{ id: 'n1' }])
  expect(await aether('n2', 'cluster status')).toContain('aether cluster remove n1')
  await aether('n2', 'cluster remove n1')
  await untilFull()
  expect(await send('n1', 'GET')).toMatchObject({ status: 200, body: 'jar' })
}, 600_000)
