import { expect, test } from 'vitest'
import { aether, problem, startServer } from '../../fixture.ts'

const CI = { name: 'ci', role: 'deploy', createdMs: Date.UTC(2026, 2, 1) }

test('create gives a script the token alone, and tells people what it is', async () => {
  const { server, run } = await answering({ ...CI, token: 'aether_new' })
  expect(await run(['create', 'ci', '--role', 'deploy', '--token', 'secret'])).toEqual({
    exitCode: 0,
    stdout: 'aether_new\n',
    stderr: expect.stringMatching(
      /^This is a cluster token.*\nThe token ci \(deploy\), shown only once:\n$/,
    ),
  })
  const [request] = server.requests
  expect(request?.line).toBe('POST /api/v1/tokens')
  expect(request?.headers.authorization).toBe('Bearer secret')
  expect(JSON.parse(`${request?.body}`)).toEqual({ name: 'ci', role: 'deploy' })
})

test('create asks for the least when nothing is said', async () => {
  const { server, run } = await answering({ ...CI, token: 'aether_new' })
  await run(['create', 'ci'])
  expect(JSON.parse(`${server.requests[0]?.body}`)).toEqual({ name: 'ci', role: 'read' })
})

test('create asks for each repository that is named', async () => {
  const { server, run } = await answering({ ...CI, token: 'aether_new' })
  await run(['create', 'ci', '--repository', 'releases', '--repository', 'snapshots'])
  expect(JSON.parse(`${server.requests[0]?.body}`).repositories).toEqual(['releases', 'snapshots'])
})

test('create says that a limited token reads no other libraries', async () => {
  const { run } = await answering({ ...CI, token: 'aether_new' })
  const { stderr } = await run(['create', 'ci', '--role', 'deploy', '--group', 'com.acme'])
  expect(stderr).toContain('aether grant token:ci read\n')
})

test('list shows a table', async () => {
  const { run } = await answering({ tokens: [{ name: 'admin', role: 'admin' }, CI] })
  expect(await run(['list'])).toEqual({
    exitCode: 0,
    stderr: '',
    stdout:
      'name   role    created     expires  last used  created by\nadmin  admin   ?           never    -          unknown\nci     deploy  2026-03-01  never    -          unknown\n',
  })
})

test('list names the blueprint that a token may release', async () => {
  const token = { name: 'shop-ci', role: 'release', blueprint: 'shop' }
  const { run } = await answering({ tokens: [token] })
  expect((await run(['list'])).stdout).toBe(
    'name     role          created  expires  last used  created by\nshop-ci  release shop  ?        never    -          unknown\n',
  )
})

test('revoke names the token that it takes away', async () => {
  const { server, run } = await answering(CI)
  expect((await run(['revoke', 'ci'])).stdout).toMatch(/^Revoked the token ci\./)
  expect(server.requests.map(({ line }) => line)).toEqual([
    'GET /api/v1/me',
    'DELETE /api/v1/tokens/ci',
  ])
})

test.each([
  [['create', 'ci'], { ...CI, token: 'aether_new' }],
  [['list'], { tokens: [CI] }],
  [['revoke', 'ci'], CI],
])('%j prints what the server says with --json, and nothing else', async (args, answer) => {
  const { run } = await answering(answer)
  const { stdout, stderr } = await run([...args, '--json'])
  expect([JSON.parse(stdout), stderr]).toEqual([answer, ''])
})

test.each([
  ['create', '--', 'CI'],
  ['create', '--', ''],
  ['revoke', '--', '../cluster'],
  ['create', '--role', 'owner', 'ci'],
  ['create'],
])('token %s %s %s is bad usage', async (...args) => {
  expect(await aether(['token', ...args])).toMatchObject({ exitCode: 2, stdout: '' })
})

test('a refusal comes with the command that the server names, and is not asked again', async () => {
  const server = await startServer((_request, response) =>
    problem(response, 409, 'Conflict', "There is a token 'ci' already."),
  )
  const ran = await aether(['token', 'create', 'ci', '--server', server.url])
  expect(ran).toMatchObject({ exitCode: 1, stdout: '' })
  expect(ran.stderr).toContain("There is a token 'ci' already.")
  expect(server.requests).toHaveLength(1)
})

test.each([
  [['list'], {}],
  [['list'], { tokens: [{ ...CI, name: '\u001b[2J' }] }],
  [['create', 'ci'], CI],
  [['create', 'ci'], { ...CI, token: 'two\nlines' }],
  [['revoke', 'ci'], null],
])('%j does not print an answer that is not of Aether: %j', async (args, answer) => {
  const { run } = await answering(answer)
  const ran = await run(args)
  expect(ran).toMatchObject({ exitCode: 1, stdout: '' })
  expect(ran.stderr).toContain('--server <url>')
})

/** A server that gives every request the same answer, and the command line that asks it. */
async function answering(answer: unknown) {
  const server = await startServer((request, response) => {
    request.on('end', () => response.end(JSON.stringify(answer)))
    return true
  })
  const run = (args: readonly string[]) => aether(['token', ...args, '--server', server.url])
  return { server, run }
}
