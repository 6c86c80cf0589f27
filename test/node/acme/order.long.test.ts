/** Orders at Pebble, behind a relay that fails as Let's Encrypt's replicas do. */
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer as createPlainServer } from 'node:http'
import { createServer, request } from 'node:https'
import { join } from 'node:path'
import { getCACertificates, setDefaultCACertificates } from 'node:tls'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { openAccount } from '../../../src/node/acme/account.ts'
import { AcmeClient } from '../../../src/node/acme/client.ts'
import { newKey } from '../../../src/node/acme/keys.ts'
import { obtainCertificate } from '../../../src/node/acme/order.ts'
import { isPebbleMissing, startPebble } from '../../support/fixture/pebble.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const version = '1.2.3'
const MAC_KEY = Buffer.alloc(32, 0xfb).toString('base64url')

describe.skipIf(isPebbleMissing)('an authority that requires a binding', () => {
  const { signal } = new AbortController()
  const authorities = getCACertificates()
  const challenges = createPlainServer((_, response) => response.end(order?.challenge?.response))
  const agents = new Set()
  const paths: string[] = []
  let pebble: Awaited<ReturnType<typeof startPebble>>
  let relay: ReturnType<typeof createServer>
  let authority: object
  let order: object | undefined
  let fault = { count: 0 }

  function bindingWith(key: string) {
    const keyFile = join(temporaryDirectory(), 'eab.key')
    writeFileSync(keyFile, `${key}\n`)
    return { keyId: 'aether', keyFile }
  }

  function forward(from, to): void {
    const { method, url: path, headers } = from
    agents.add(headers['user-agent'])
    paths.push(path)
    const isFaulty = path.startsWith(`/${fault.resource}/`) && fault.count-- > 0
    const fail = () => to.writeHead(fault.status).end()
    if (isFaulty && !fault.isForwarded) return void fail()
    const onward = request(new URL(path, pebble.directory), { method, headers }, (reply) => {
      if (isFaulty) reply.resume().on('end', fail)
      else reply.pipe(to.writeHead(reply.statusCode, reply.headers))
    })
    from.pipe(onward)
  }

  beforeAll(async () => {
    await once(challenges.listen(0, '127.0.0.1'), 'listening')
    const externalAccountMACKeys = { aether: MAC_KEY }
    const settings = { externalAccountBindingRequired: true, externalAccountMACKeys }
    pebble = await startPebble({ httpPort: challenges.address().port, settings })
    const cert = readFileSync(pebble.apiCertificate, 'utf8')
    setDefaultCACertificates([cert])
    const key = readFileSync(pebble.apiCertificate.replace(/pem$/, 'key'))
    relay = createServer({ cert, key }, forward)
    await once(relay.listen(0, '127.0.0.1'), 'listening')
    const directory = `https://localhost:${relay.address().port}/dir`
    authority = { directory, binding: bindingWith(MAC_KEY) }
  })

  afterAll(() => {
    for (const server of [challenges, relay]) server.close()
    setDefaultCACertificates(authorities)
  })

  async function obtain(key: string, saved?: object) {
    return obtainCertificate({
      client: new AcmeClient(await openAccount(authority, { key, version }, signal), signal),
      host: 'shop.test',
      challengeTypes: ['http-01'],
      saved,
      save: async (placed) => {
        order = placed
      },
      untilServed: async () => {},
    })
  }

  test('names the settings of a missing binding, and refuses a wrong one', async () => {
    const open = (binding) =>
      openAccount({ ...authority, binding }, { key: newKey(), version }, signal)
    await expect(open(undefined)).rejects.toThrow(/acme_eab_key_id.*acme_eab_key_file/)
    const wrong = bindingWith('A'.repeat(43))
    await expect(open(wrong)).rejects.toMatchObject({ failure: { kind: 'refused' } })
    expect([...agents]).toEqual([`Aether/${version} Node.js/${process.versions.node}`])
  })

  test('keeps an account without its binding, and gets each new contact address', async () => {
    const key = newKey()
    const contactAfter = async (changes) => {
      const account = await openAccount({ ...authority, ...changes }, { key, version }, signal)
      return JSON.parse((await new AcmeClient(account, signal).post(account.url)).text).contact
    }
    expect(await contactAfter({ email: 'a@corp.test' })).toEqual(['mailto:a@corp.test'])
    const later = { email: 'b@corp.test', binding: undefined }
    expect(await contactAfter(later)).toEqual(['mailto:b@corp.test'])
  })

  test('opens a known account without a registration, and replaces a lost one', async () => {
    const open = (identity) => openAccount(authority, { ...identity, version }, signal)
    const key = newKey()
    const { url } = await open({ key })
    expect(paths.splice(0)).toContain('/sign-me-up')
    expect((await open({ key, url })).url).toBe(url)
    expect(paths).not.toContain('/sign-me-up')
    expect((await open({ key: newKey(), url: `${url}0` })).url).not.toBe(`${url}0`)
  })

  test.each([
    [404, 'authZ', false],
    [404, 'my-order', false],
    [404, 'finalize-order', false],
    [404, 'certZ', false],
    [409, 'my-order', false],
    [409, 'chalZ', false],
    [409, 'chalZ', true],
    [409, 'finalize-order', false],
    [409, 'finalize-order', true],
  ])(
    'a passing %i for %s costs no order (took effect: %s)',
    async (status, resource, isForwarded) => {
      const { orders } = pebble.log
      fault = { status, resource, isForwarded, count: 1 }
      expect((await obtain(newKey())).chain).toContain('BEGIN CERTIFICATE')
      expect(fault.count).toBeLessThan(1)
      expect(pebble.log.orders).toBe(orders + 1)
    },
  )

  test('a longer 404 leaves the order to the next attempt, which replaces only a lost one', async () => {
    const [key, { orders }] = [newKey(), pebble.log]
    fault = { status: 404, resource: 'certZ', count: 4 }
    await expect(obtain(key)).rejects.toMatchObject({ failure: { kind: 'unavailable' } })
    expect((await obtain(key, order)).key).toBe(order.key)
    expect(pebble.log.orders).toBe(orders + 1)
    await obtain(key, { ...order, url: `${order.url}-lost` })
    expect(pebble.log.orders).toBe(orders + 2)
  })
})
