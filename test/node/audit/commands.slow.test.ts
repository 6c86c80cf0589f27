import { hash } from 'node:crypto'
import { pino } from 'pino'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { readConfig } from '../../../src/node/config/config.ts'
import { type AetherNode, openNode } from '../../../src/node/node.ts'
import { aether } from '../../cli/fixture.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { startReceiver } from './receiver.ts'

const data = temporaryDirectory()
let node: AetherNode
let token: string | undefined

async function open() {
  const config = readConfig({ data, port: 0, host: '127.0.0.1' }, {})
  node = await openNode({ config: config.value, logger: pino({ level: 'silent' }) })
  const { freshToken } = await node.ready
  token ??= freshToken
}

beforeAll(open)
afterAll(() => node.close(true))

const run = (...args) => aether(args, { env: { AETHER_SERVER: node.url, AETHER_TOKEN: token } })
const json = async (...args) => JSON.parse((await run(...args, '--json')).stdout)
const until = (check) => vi.waitFor(check, { timeout: 20_000, interval: 25 })

async function send(method, path, body?) {
  const headers = { Authorization: `Bearer ${token}` }
  const response = await fetch(`${node.url}${path}`, { method, headers, body })
  await response.arrayBuffer()
  return response.status
}

const deploy = (group, version, body = version) =>
  send('PUT', `/repository/releases/${group}/app/${version}/app-${version}.jar`, body)

async function addWebhook(name, url, ...flags) {
  onTestFinished(() => run('webhook', 'remove', name))
  return (await run('webhook', 'add', name, url, ...flags)).stdout
}

test('deploys and deletes are in the audit log, checksums and repetitions are not', async () => {
  expect(await deploy('org/logged', '1.0')).toBe(201)
  await deploy('org/logged', '1.0')
  await send('PUT', '/repository/releases/org/logged/app/2.0/app-2.0.jar.sha1', 'a'.repeat(40))
  const form = new FormData()
  const fields = {
    groupId: 'org.logged',
    artifactId: 'form',
    version: '1',
    'asset1.extension': 'zip',
  }
  for (const [name, value] of Object.entries(fields)) form.set(`maven2.${name}`, value)
  form.set('maven2.asset1', new Blob(['zip']))
  expect(await send('POST', '/service/rest/v1/components?repository=releases', form)).toBe(204)
  expect(await send('DELETE', '/repository/releases/org/logged/')).toBe(204)

  const { entries } = await json('audit', '--subject', 'ORG/logged')
  expect(entries.map(({ by, from, action, subject }) => [by, from, action, subject])).toEqual([
    ['admin', '127.0.0.1', 'delete', 'releases/org/logged/form/1'],
    ['admin', '127.0.0.1', 'delete', 'releases/org/logged/app/1.0'],
    ['admin', '127.0.0.1', 'deploy', 'releases/org/logged/form/1/form-1.zip'],
    ['admin', '127.0.0.1', 'deploy', 'releases/org/logged/app/1.0/app-1.0.jar'],
  ])
  const filtered = await run('audit', '--subject', 'org.logged:app:1.0', '--since', '1h')
  expect(filtered.stdout.trim().split('\n').slice(1)).toEqual([
    expect.stringMatching(/delete .*app\/1.0/),
    expect.stringMatching(/app-1.0.jar$/),
  ])
  expect((await run('audit', '--until', '2020-01-01')).stdout).toBe('Nothing matches.\n')
  expect((await run('audit', '--by', 'admn')).stdout).toBe(
    'Nothing matches.\nNo recent entry matches --by admn. Did you mean admin?\n',
  )
  expect(await run('audit', '--since', 'yesterday')).toMatchObject({ exitCode: 2 })
})

test('a webhook gets signed messages of the deploys and deletes of its group', async () => {
  const receiver = await startReceiver()
  const secret = await addWebhook('team', receiver.url, '--group', 'com.team')
  expect(await run('webhook', 'test', 'team')).toMatchObject({ exitCode: 0 })
  await deploy('com/teamwork', '1.0')
  await deploy('com/team/shop', '1.0', 'test')
  await send('DELETE', '/repository/releases/com/')
  await until(() => expect(receiver.requests).toHaveLength(3))
  expect(receiver.accepted(secret)).toMatchObject([
    { type: 'ping' },
    {
      type: 'artifact.deployed',
      data: {
        repository: 'releases',
        groupId: 'com.team.shop',
        artifactId: 'app',
        version: '1.0',
        sha256: '9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08',
        by: 'admin',
      },
    },
    { type: 'artifact.deleted', data: { path: 'com/team/shop/app/1.0', version: '1.0' } },
  ])
  const shown = JSON.stringify([await json('webhook', 'list'), await json('audit')])
  expect(shown).toContain('webhook team')
  expect(shown).not.toMatch(/private|whsec_/)
})

test('--repository narrows the audit log and a webhook, and --group means a groupId', async () => {
  const receiver = await startReceiver()
  await run('repo', 'add', 'untested', '--type', 'hosted')
  await addWebhook('narrow', receiver.url, '--repository', 'releases', '--group', 'org.narrow.app')
  await send('PUT', '/repository/untested/org/narrow/app/app/1/app-1.jar', '1')
  await deploy('org/narrow', '1')
  await deploy('org/narrow/app', '1')
  await until(() => expect(receiver.requests).toHaveLength(1))
  expect(JSON.parse(receiver.requests[0].body).data).toMatchObject({
    repository: 'releases',
    groupId: 'org.narrow.app',
  })
  const { entries } = await json('audit', '--repository', 'untested')
  expect(entries.map(({ action }) => action)).toEqual(['deploy', 'add'])

  const typo = await run('webhook', 'add', 'typo', receiver.url, '--repository', 'relases')
  expect(typo.stderr).toContain("There is no repository 'relases'")
  const listed = await run('trash', '--repository', 'relases')
  const purged = await run('trash', 'purge', '--all', '--repository', 'relases')
  for (const { stderr } of [listed, purged]) {
    expect(stderr).toContain('relases is not a hosted repository. Did you mean releases?')
  }
})

test('a promotion, a delete, a restore and a clean-up reach a webhook', async () => {
  const done = async (...args) => expect(await run(...args)).toMatchObject({ exitCode: 0 })
  await done('repo', 'add', 'staging', '--type', 'hosted', '--keep-versions', '1')
  for (const version of ['1', '2']) {
    const stem = `/repository/staging/net/moved/app/${version}/app-${version}`
    await send('PUT', `${stem}.jar`, version)
    await send('PUT', `${stem}.pom`, '<project/>')
  }
  const receiver = await startReceiver()
  const secret = await addWebhook('moves', receiver.url, '--group', 'net.moved')
  await done('promote', 'net.moved:app:1', '--from', 'staging', '--to', 'releases')
  await done('delete', 'net.moved:app:1', '--repository', 'releases')
  await done('trash', 'restore', 'net.moved:app:1')
  await done('repo', 'cleanup', 'staging')
  await until(() => expect(receiver.requests).toHaveLength(4))
  const version = { groupId: 'net.moved', artifactId: 'app', version: '1', path: 'net/moved/app/1' }
  const message = (change, action, repository) => ({
    type: `artifact.${change}`,
    data: { ...version, repository, action, by: 'admin' },
  })
  expect(receiver.accepted(secret)).toMatchObject([
    message('deployed', 'promote', 'releases'),
    message('deleted', 'delete', 'releases'),
    message('deployed', 'restore', 'releases'),
    message('deleted', 'clean-up', 'staging'),
  ])
})

test('a file that is put into a proxy repository is in the audit log', async () => {
  await run('repo', 'add', 'copies', '--type', 'proxy', '--url', 'http://127.0.0.1:1/')
  onTestFinished(() => run('repo', 'remove', 'copies'))
  const path = 'copies/org/copied/app/1/app-1.pom'
  const claim = { 'Aether-Origin': '', 'X-Checksum-SHA1': hash('sha1', '<project/>') }
  const headers = { Authorization: `Bearer ${token}`, ...claim }
  for (const status of [201, 200]) {
    const request = { method: 'PUT', headers, body: '<project/>' }
    expect((await fetch(`${node.url}/repository/${path}`, request)).status).toBe(status)
  }
  const { entries } = await json('audit', '--subject', 'org/copied')
  expect(entries).toMatchObject([{ by: 'admin', action: 'import', subject: path }])
})

test('messages wait for a receiver that fails, through a restart, and keep order and id', async () => {
  let status = 503
  const receiver = await startReceiver(() => status)
  const secret = await addWebhook('slow', receiver.url)
  for (const version of ['1', '2', '3']) await deploy('org/retried', version)
  await until(async () => {
    expect((await run('webhook', 'list')).stdout).toMatch(
      /slow .* 3 .*failed: it responded with status 503/,
    )
  })
  expect(await run('webhook', 'test', 'slow')).toMatchObject({ exitCode: 1 })
  await node.close(true)
  status = 204
  await open()
  await until(() => expect(receiver.accepted(secret)).toHaveLength(3))
  expect(receiver.accepted(secret).map((it) => it.data.version)).toEqual(['1', '2', '3'])
  const first = receiver.requests.filter(({ body }) => body.includes('app-1.jar'))
  expect(new Set(first.map(({ headers }) => headers['webhook-id'])).size).toBe(1)
})

test('a failing job shows in the metrics and the API, beside those of the repository', async () => {
  let status = 503
  await addWebhook('flaky', (await startReceiver(() => status)).url)
  await deploy('org/watched', '1')
  const read = async (path) => {
    const headers = { Authorization: `Bearer ${token}` }
    return (await fetch(`${node.url}${path}`, { headers })).text()
  }
  const sample = async (metric) => {
    const pattern = new RegExp(`^aether_job_${metric}{name="webhook/flaky"} (.*)`, 'm')
    return Number(pattern.exec(await read('/metrics'))?.[1])
  }
  await until(async () => expect(await sample('consecutive_failures')).toBeGreaterThan(0))
  const failedAt = await sample('last_run_timestamp_seconds')
  status = 204
  await until(async () => expect(await sample('consecutive_failures')).toBe(0))
  expect(await sample('failures_total')).toBeGreaterThan(0)
  expect(await sample('last_success_timestamp_seconds')).toBeGreaterThan(failedAt)
  const { jobs } = JSON.parse(await read('/api/v1/cluster/jobs'))
  const byName = Object.fromEntries(jobs.map((job) => [job.name, job]))
  expect(byName['webhook/flaky']).toMatchObject({
    node: 'node-1',
    lastError: 'it responded with status 503',
  })
  expect(byName['trash-expiry']).toMatchObject({ failures: 0 })
})

test('a message that is refused for good does not hold up the next one', async () => {
  const receiver = await startReceiver((body) => (body.includes('app-1.jar') ? 422 : 204))
  await addWebhook('strict', receiver.url, '--event', 'deploy')
  await deploy('org/refused', '1')
  await send('DELETE', '/repository/releases/org/refused/')
  await deploy('org/refused', '2')
  await until(() => expect(receiver.requests.map(({ status }) => status)).toEqual([422, 204]))
  expect(receiver.requests[1].body).toContain('app-2.jar')
})

test('builds go on while a receiver hangs', async () => {
  const receiver = await startReceiver(() => undefined)
  await addWebhook('hung', receiver.url)
  await deploy('org/hung', '1')
  await until(() => expect(receiver.requests).toHaveLength(1))
  expect(await deploy('org/hung', '2')).toBe(201)
  expect(await send('DELETE', '/repository/releases/org/hung/')).toBe(204)
  expect(await json('webhook', 'list')).toMatchObject({ webhooks: [{ name: 'hung', pending: 4 }] })
})

test('wrong names and addresses are refused with what to do', async () => {
  await addWebhook('taken', 'http://127.0.0.1:1/', '--repository', 'snapshots')
  const stderrOf = async (...args) => (await run('webhook', ...args)).stderr
  expect(await stderrOf('add', 'taken', 'http://127.0.0.1:1/')).toContain('webhook remove taken')
  expect(await stderrOf('add', 'file', 'file:///tmp/x')).toContain('http or https URL')
  expect(await stderrOf('remove', 'other')).toContain('existing webhooks: taken')
})
