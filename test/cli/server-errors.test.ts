import { expect, test } from 'vitest'
import { aether, appJar, startServer } from './fixture.ts'

/** Runs a command against a server that rejects every request, and returns the JSON error. */
async function errorOf(args, problem) {
  const server = await startServer(({ method, url }, response) => {
    const isBlueprintLookup = method === 'GET' && url.includes('/blueprints/')
    response.writeHead(isBlueprintLookup ? 404 : problem.status, {
      'Content-Type': 'application/problem+json',
    })
    response.end(JSON.stringify(problem))
    return true
  })
  const { exitCode, stdout } = await aether([...args, '--json', '--server', server.url])
  expect(exitCode).toBe(1)
  return JSON.parse(stdout).error
}

const REWORDED = { title: 'No', detail: 'Not today.' }

test.each([
  [403, 'forbidden', 'Use a token with the required permission.'],
  [403, 'blocked', undefined],
  [507, 'no-space', 'Free up disk space on the server.'],
  [507, 'quota', undefined],
])('a %d of the kind %s is advised on whatever its wording', async (status, kind, next) => {
  const error = await errorOf(['route', 'list'], { ...REWORDED, status, kind })
  expect(error).toMatchObject({ kind: 'refused', cause: kind, statusCode: status })
  expect(error.next).toBe(next)
})

test.each([
  ['0.8.0', 200, 1],
  ['0.8.0', 404, 1],
  ['0.12.0', 404, 0],
])('a server of %s that responds with %d causes %d warnings', async (version, status, count) => {
  const server = await startServer((_, response) => {
    response.writeHead(status).end('{"entries":[]}')
    return true
  }, version)
  const { exitCode, stderr } = await aether(['audit', '--server', server.url])
  expect(exitCode).toBe(status === 200 ? 0 : 1)
  expect(stderr.match(/runs Aether 0.*Stop all nodes/g) ?? []).toHaveLength(count)
})

test('malformed fields of a problem are ignored', async () => {
  const problem = { status: 409, detail: 'Not today.', kind: 7, needed: 'all', faults: [null] }
  const error = await errorOf(['route', 'list'], problem)
  expect(error).toEqual({
    kind: 'refused',
    statusCode: 409,
    message: expect.stringMatching(/^Not today\. \(409 for GET /),
  })
})

test('a deploy names the deploy permission, whatever the wording', async () => {
  const fields = {
    detail: 'Missing: read org.acme',
    needed: { action: 'read', groupId: 'org.acme' },
  }
  const error = await errorOf(['deploy', await appJar()], { status: 403, ...fields })
  expect(error.message).toContain('deploy org.acme')
})

test('run says how to fetch a program that is not deployed, whatever the wording', async () => {
  const fault = { kind: 'not-deployed', detail: 'it is absent' }
  const problem = { ...REWORDED, status: 422, faults: [{ line: 4, ...fault }] }
  const error = await errorOf(['run', 'g:app:1', '--no-port'], problem)
  expect(error.lines).toEqual([`  ${fault.detail}`])
  expect(error.next).toContain('aether resolve g:app:1 -o app.jar')
})

test('a call names its method instead of the request', async () => {
  const error = await errorOf(['call', 'shop', 'order'], { ...REWORDED, status: 400 })
  expect(error.message).toBe('shop.order: Not today.')
})

test.each([
  ['shop/files', { kind: 'forbidden', detail: 'shop does not require files' }, false],
  ['orders', { kind: 'forbidden', detail: 'The order has no payment token.' }, false],
  ['orders', { kind: 'forbidden', detail: 'Not today.', needed: { action: 'administer' } }, true],
  ['artifact-repo', { kind: 'forbidden', detail: 'Not today.' }, true],
])('a call of %s that is denied with %j suggests a token: %s', async (name, fields, isToken) => {
  const error = await errorOf(['call', name, 'get'], { status: 403, title: 'Forbidden', ...fields })
  expect(error).toMatchObject({ cause: 'forbidden', statusCode: 403 })
  expect(error.next).toEqual(isToken ? expect.stringContaining('token') : undefined)
})
