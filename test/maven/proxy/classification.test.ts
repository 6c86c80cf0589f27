import { expect, test } from 'vitest'
import { classify } from '../../../src/maven/proxy/classification.ts'
import { extractExplanation, readExplanation } from '../../../src/maven/proxy/explanation.ts'

const classOf = (response, context = {}) =>
  classify({ headers: {}, ...response }, { proxy: {}, path: 'a', ...context })

test('without evidence, only 404 and 410 mean "not found", and only 200 "found"', () => {
  const statuses = Array.from({ length: 500 }, (_, at) => 100 + at)
  expect(Object.groupBy(statuses, (status) => classOf({ status }))).toMatchObject({
    found: [200],
    'not-found': [404, 410],
    denied: [203, 401, 403, 407, 451],
    'rate-limited': [429],
  })
})

test.each([401, 403])('%i means "not found" only with all of the evidence', (status) => {
  const evidence = { knownFile: 'serves', missingStatus: status }
  expect(classOf({ status }, evidence)).toBe('not-found')
  for (const doubt of [
    { proxy: { bearer: true } },
    { missingStatus: 404 },
    { missingStatus: undefined },
    ...['refuses', 'fails', 'unknown'].map((knownFile) => ({ knownFile })),
  ]) {
    expect(classOf({ status }, { ...evidence, ...doubt })).not.toBe('not-found')
  }
})

test("Squid's 403 is a denial, whatever is set", () => {
  const response = { status: 403, headers: { 'x-squid-error': 'ERR_ACCESS_DENIED 0' } }
  expect(classOf(response, { proxy: { notFoundStatuses: [403] } })).toBe('denied')
})

test.each([
  [400, 'Repository version policy: RELEASE does not allow version: 1-SNAPSHOT', 'not-found'],
  [
    409,
    `'${'long/'.repeat(99)}' due to conflict in the snapshot release handling policy.`,
    'not-found',
  ],
  [409, 'Checksum policy rejected the artifact', 'failed'],
])('%i is classified by its explanation, case %#', (status, text, expected) => {
  expect(classOf({ status, explanation: extractExplanation('', Buffer.from(text)) })).toBe(expected)
})

test.each([
  ['{"errors":[{"status":403,"message":"Blocked by Xray"}]}', 'Blocked by Xray'],
  ['<Error><Message>Expired</Message><SignatureProvided>x</SignatureProvided></Error>', 'Expired'],
  ['<html><style>p {}</style><script>a<b</script><p>R&amp;D\r\n only</p><!-- x', 'R&D only'],
  ['\ufeffone\r\nSet-Cookie: \u001b\u202ea', 'one Set-Cookie: a'],
  [Buffer.from('\ufeffGesperrt für Sie', 'utf16le'), 'Gesperrt für Sie'],
  ['\u001f\u008b\u0008\0\0', undefined],
  ['', undefined],
])('an explanation is one line of text, case %#', (body, expected) => {
  expect(extractExplanation('Forbidden', Buffer.from(body))).toBe(expected)
})

test('an endless body gives a short explanation', async () => {
  async function* body() {
    for (;;) yield Buffer.from('word '.repeat(100))
  }
  expect(await readExplanation({ body: body() }, () => new Promise(() => {}))).toHaveLength(300)
})
