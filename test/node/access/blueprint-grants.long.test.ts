import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { aether } from '../../cli/fixture.ts'
import { moduleJarOf } from '../../support/fixture/jar.ts'
import { startServer, temporaryDirectory } from '../../support/fixture/server.ts'

/** Uses the repository as it is told: by calls of the service, or over HTTP. */
const SLICE = `
  const { AETHER_URL, AETHER_TOKEN } = process.env
  let repository
  export const slice = { start(context) { repository = context.service('artifact-repo') } }
  export default {
    async fetch(request) {
      const { call, input, method, path } = await request.json()
      if (call) return Response.json(await repository[call](input).catch((it) => it.kind + ': ' + it.message))
      const headers = { Authorization: 'Bearer ' + AETHER_TOKEN }
      const body = method === 'PUT' ? 'mine' : undefined
      return Response.json((await fetch(AETHER_URL + path, { method, headers, body })).status)
    },
  }`

test('a blueprint that requires artifact-repo has the rights that it was granted', async () => {
  const directory = temporaryDirectory()
  chmodSync(directory, 0o755)
  const server = await startServer({ data: join(directory, 'data'), cwd: directory })
  const env = { AETHER_SERVER: server.url, AETHER_TOKEN: server.token }
  const run = (...args: string[]) => aether(args, { env, cwd: directory })
  const succeed = async (...args: string[]) => {
    const { exitCode, stdout, stderr } = await run(...args)
    expect(exitCode, stdout + stderr).toBe(0)
    return stdout
  }
  const write = (requires: string) =>
    writeFileSync(
      join(directory, 'shop.toml'),
      `[blueprint]\nname = "shop"\nmin_healthy_time = 0\nrequires = [${requires}]\n[slices]\n"com.example:hello:1.0" = 1`,
    )
  writeFileSync(join(directory, 'hello.jar'), await moduleJarOf(SLICE))
  await succeed('deploy', 'hello.jar')
  write('')
  onTestFinished(() => run('stop', '--data', join(directory, 'data')))
  const { instances } = JSON.parse(await succeed('blueprint', 'apply', 'shop.toml', '--json'))
  const ask = async (order: object) => {
    const request = { method: 'POST', body: JSON.stringify(order) }
    return (await fetch(`http://127.0.0.1:${instances[0].port}`, request)).json()
  }
  const report = { repository: 'releases', artifact: 'com.acme.reports:daily:txt:1' }
  const resolve = () => ask({ call: 'resolve', input: report })
  const deploy = () => ask({ call: 'deploy', input: { ...report, content: btoa('sold') } })
  const http = (method: string, path: string) =>
    ask({ method, path: `/repository/releases/${path}` })

  await succeed('grant', 'authenticated', 'read')
  const grant = [
    'blueprint:shop',
    'deploy',
    '--repository',
    'releases',
    '--group',
    'com.acme.reports',
  ]
  await succeed('grant', ...grant)
  expect(await deploy()).toMatch(/^forbidden: .*"artifact-repo".*"requires"/)

  write('"artifact-repo"')
  const role = ['--role', 'release', '--blueprint', 'shop', '--all-groups', '--json']
  const { token } = JSON.parse(await succeed('token', 'create', 'ci', ...role))
  const released = await run('blueprint', 'apply', 'shop.toml', '--token', token, '--json')
  expect(JSON.parse(released.stdout).error).toMatchObject({
    cause: 'forbidden',
    message: expect.stringContaining('artifact-repo'),
  })
  expect((await run('grant', 'blueprint:shop', 'delete', '--token', token)).exitCode).not.toBe(0)
  expect((await run('grant', 'blueprint:shop', 'admin')).stderr).toContain('Only user:')

  await succeed('blueprint', 'apply', 'shop.toml')
  await deploy()
  expect(await resolve()).toMatchObject({ content: btoa('sold') })
  expect(await http('PUT', 'com/acme/reports/weekly/1/weekly-1.txt')).toBe(201)
  expect(await http('GET', 'com/acme/reports/daily/1/daily-1.txt')).toBe(200)
  expect(await http('DELETE', 'com/acme/reports/daily/1/daily-1.txt')).toBe(403)
  expect(await http('GET', 'com/example/hello/1.0/hello-1.0.jar')).toBe(403)
  await succeed('access', 'check', 'blueprint:shop', 'read', 'releases/com.acme.reports')

  // The instance keeps its connections meanwhile.
  await succeed('access', 'revoke', ...grant)
  await expect.poll(resolve).toMatch(/^forbidden/)
  expect(await http('GET', 'com/acme/reports/daily/1/daily-1.txt')).toBe(403)
})
