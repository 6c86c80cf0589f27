import { gzipSync } from 'node:zlib'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { Remote, RemoteResponse, Remotes } from '../../../src/slice/index.ts'
import type { Reply, Request } from '../twin/remotes.ts'

/** Remotes and a server that they can ask, which answers as it was told. */
export type RemotesHarness = {
  readonly remotes: Remotes
  readonly remote: Remote
  /** What the server has been asked so far. */
  readonly requests: readonly Request[]
  answer(path: string, reply: Reply): void
  /** Another server, to which the first one may redirect. */
  readonly elsewhere: Pick<RemotesHarness, 'requests' | 'answer'> & { readonly url: string }
  close(): Promise<void>
}

/** What everything does that asks other servers for a slice. */
export function describeRemotes(name: string, open: () => Promise<RemotesHarness>): void {
  describe(name, () => {
    let harness: RemotesHarness
    beforeAll(async () => {
      harness = await open()
    })
    afterAll(() => harness.close())

    const get = async (path: string, headers = {}, more = {}): Promise<RemoteResponse> => {
      const remote = { url: harness.remote.url, ...more }
      const answered = await harness.remotes.get(remote, path, headers)
      if (!answered.ok) throw new Error(answered.error.reason)
      return answered.value
    }

    test('gives status, headers and body as they are sent', async () => {
      harness.answer('a/b%20c.jar', { headers: { ETag: '"x"' }, body: 'bytes' })
      const { status, headers, body } = await get('a/b%20c.jar')
      expect(status).toBe(200)
      expect(headers).toMatchObject({ etag: '"x"', 'content-length': '5' })
      expect(await textOf(body)).toBe('bytes')
    })

    test.each([404, 429, 500, 503])(
      'gives an answer of status %i like any other',
      async (status) => {
        harness.answer('fails', { status, headers: { 'Retry-After': '7' }, body: 'why' })
        const before = harness.requests.length
        const answer = await get('fails')
        expect(answer).toMatchObject({ status, headers: { 'retry-after': '7' } })
        answer.discard()
        expect(harness.requests.length).toBe(before + 1)
      },
    )

    test('sends the headers that it is given', async () => {
      harness.answer('known', { status: 304 })
      const answer = await get('known', { 'if-none-match': '"x"' })
      expect(answer.status).toBe(304)
      answer.discard()
      expect(harness.requests.at(-1)).toMatchObject({
        path: 'known',
        headers: { 'if-none-match': '"x"' },
      })
    })

    test('sends the password, but not to where it is redirected', async () => {
      const { remote, elsewhere } = harness
      const credentials = { username: 'ci', password: 'sécret' }
      const authorization = `Basic ${Buffer.from('ci:sécret').toString('base64')}`
      harness.answer('near', { status: 302, headers: { Location: `${remote.url}/moved` } })
      harness.answer('moved', { status: 307, headers: { Location: `${elsewhere.url}/there` } })
      elsewhere.answer('there', { body: 'found' })
      const before = harness.requests.length
      const { status, body, redirectedTo } = await get('near', { accept: 'any' }, credentials)
      expect(redirectedTo).toBe(`${elsewhere.url}/there`)
      expect([status, await textOf(body)]).toEqual([200, 'found'])
      const own = harness.requests.slice(before).filter(({ path }) => path !== 'there')
      expect(own.map(({ path }) => path)).toEqual(['near', 'moved'])
      for (const { headers } of own) expect(headers).toMatchObject({ authorization })
      const other = elsewhere.requests.at(-1)
      expect(other).toMatchObject({ path: 'there', headers: { accept: 'any' } })
      expect(other?.headers).not.toHaveProperty('authorization')
    })

    test.each([
      [{ bearer: true }, 'authorization', 'Bearer t0ken'],
      [{ header: 'Private-Token' }, 'private-token', 't0ken'],
      [{ header: 'Authorization' }, 'authorization', 't0ken'],
    ])('sends a token with %j, but not to where it is redirected', async (how, name, value) => {
      const { remote, elsewhere } = harness
      harness.answer('first', { status: 302, headers: { Location: `${remote.url}/second` } })
      harness.answer('second', { status: 302, headers: { Location: `${elsewhere.url}/third` } })
      elsewhere.answer('third', { body: 'found' })
      const { body } = await get('first', {}, { ...how, password: 't0ken' })
      expect(await textOf(body)).toBe('found')
      const second = harness.requests.findLast(({ path }) => path === 'second')
      expect(second?.headers[name]).toBe(value)
      expect(elsewhere.requests.at(-1)?.path).toBe('third')
      expect(JSON.stringify(elsewhere.requests.at(-1))).not.toContain('t0ken')
    })

    test('does not follow a redirect that the caller rejects', async () => {
      const Location = `${harness.elsewhere.url}/rejected`
      harness.answer('leaving', { status: 303, headers: { Location } })
      const remote = { url: harness.remote.url, mayRedirect: (url) => url !== Location }
      expect(await harness.remotes.get(remote, 'leaving')).toMatchObject({ ok: false })
      expect(harness.elsewhere.requests.map(({ path }) => path)).not.toContain('rejected')
    })

    test('gives up on a server that redirects for ever', async () => {
      const Location = `${harness.remote.url}/round`
      harness.answer('round', { status: 302, headers: { Location } })
      const answered = await harness.remotes.get(harness.remote, 'round')
      expect(answered).toMatchObject({
        ok: false,
        error: { reason: expect.stringMatching(/redirected/i) },
      })
    })

    test('leaves a compressed body as it is', async () => {
      const body = gzipSync('text')
      harness.answer('packed', { headers: { 'Content-Encoding': 'gzip' }, body })
      const answer = await get('packed')
      expect(answer.headers['content-encoding']).toBe('gzip')
      expect(await bytesOf(answer.body)).toEqual(body)
    })

    test('fails a body that ends before its time', async () => {
      harness.answer('cut', { body: 'all of it', fault: 'cut' })
      const { body } = await get('cut')
      await expect(bytesOf(body)).rejects.toThrow()
    })

    test('says why there is no answer', async () => {
      harness.answer('silent', { fault: 'no-answer' })
      const answered = await harness.remotes.get(harness.remote, 'silent')
      expect(answered).toMatchObject({ ok: false, error: { kind: 'no-answer' } })
    })
  })
}

async function bytesOf(body: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const parts: Uint8Array[] = []
  for await (const part of body) parts.push(part)
  return Buffer.concat(parts)
}

async function textOf(body: AsyncIterable<Uint8Array>): Promise<string> {
  return (await bytesOf(body)).toString('utf8')
}
