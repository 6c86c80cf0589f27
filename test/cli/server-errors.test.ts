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
  [403, 'Forbidden', "The token 'ci' is not allowed to make this request.", 'forbidden'],
  [403, 'Blocked: leaks', 'Blocked: leaks. The block on g:a covers g/a/1/a-1.jar.', 'blocked'],
  [403, 'Not available here', 'The upstream denied access. Check its token.', undefined],
  [507, 'Disk full', "The server's disk is full; nothing was stored.", 'no-space'],
  [507, 'Quota exceeded', "'releases' would exceed its quota.", 'quota'],
])('the %d "%s" of a 0.6.0 server has a cause too', async (status, title, detail, cause) => {
  expect((await errorOf(['route', 'list'], { status, title, detail })).cause).toBe(cause)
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

test.each([
  ['any', { detail: 'Missing: read org.acme', needed: { action: 'read', groupId: 'org.acme' } }],
  ['0.6.0', { detail: 'It needs permission to read org.acme in releases.' }],
])('a deploy names the deploy permission in %s wording', async (_, fields) => {
  const error = await errorOf(['deploy', await appJar()], { status: 403, ...fields })
  expect(error.message).toContain('deploy org.acme')
})

test.each([
  ['any', { kind: 'not-deployed', detail: 'it is absent' }],
  ['0.6.0', { detail: 'no repository has g:app:1; store it with: aether deploy <jar>' }],
])('run says how to fetch a program that is not deployed, in %s wording', async (_, fault) => {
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
  ['orders', { detail: "The token 'ci' is not allowed to make this request." }, true],
  ['artifact-repo', { kind: 'forbidden', detail: 'Not today.' }, true],
])('a call of %s that is denied with %j suggests a token: %s', async (name, fields, isToken) => {
  const error = await errorOf(['call', name, 'get'], { status: 403, title: 'Forbidden', ...fields })
  expect(error).toMatchObject({ cause: 'forbidden', statusCode: 403 })
  expect(error.next).toEqual(isToken ? expect.stringContaining('token') : undefined)
})
