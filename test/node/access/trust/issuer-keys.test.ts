import { expect, onTestFinished, test, vi } from 'vitest'
import { IssuerKeys } from '../../../../src/node/access/trust/issuer-keys.ts'
import { startIssuer } from '../ci-issuer.ts'

async function open() {
  vi.useFakeTimers({ toFake: ['Date'] })
  const issuer = await startIssuer()
  onTestFinished(() => {
    vi.useRealTimers()
    issuer.close()
  })
  const keys = new IssuerKeys(issuer.url, { warn: () => {} })
  const idsFor = async (keyId: string) => (await keys.keysFor(keyId)).value?.map(({ kid }) => kid)
  return { issuer, idsFor }
}

test('a new key is fetched when a token names it, but not for each unknown one', async () => {
  const { issuer, idsFor } = await open()
  expect(await idsFor('key-0')).toEqual(['key-0'])
  for (const keyId of ['a', 'b', 'c']) await idsFor(keyId)
  expect(issuer.requests).toBe(2)
  await issuer.rotate()
  vi.advanceTimersByTime(6_000)
  expect(await idsFor('key-1')).toEqual(['key-0', 'key-1'])
})

test('known keys stay for as long as the issuer is down', async () => {
  const { issuer, idsFor } = await open()
  await idsFor('key-0')
  issuer.close()
  vi.advanceTimersByTime(86_400_000)
  expect(await idsFor('key-1')).toBeUndefined()
  expect(await idsFor('key-0')).toEqual(['key-0'])
})
