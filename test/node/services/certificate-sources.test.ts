import { expect, onTestFinished, test, vi } from 'vitest'
import { CertificateSources } from '../../../src/node/services/certificate-sources.ts'

test('the router gets an issued certificate once the file of its host has expired', () => {
  vi.useFakeTimers({ now: 0 })
  onTestFinished(() => vi.useRealTimers())
  const file = { names: ['*.shop.test'], untilMs: 1_000 }
  const issued = { names: ['www.shop.test'], untilMs: 2_000 }
  const sources = Object.assign(new CertificateSources(), {
    acmeDirectory: 'https://ca.test/dir',
    files: { current: [file] },
    issued: () => ({ certificates: () => [issued] }),
  })
  const settings = { certificates: [file] }
  const secured = () => ['www.shop.test', 'api.shop.test'].map(sources.securedHosts())
  expect(sources.addTo(settings).certificates).toEqual([file])
  expect(secured()).toEqual([true, true])
  vi.setSystemTime(1_000)
  expect(sources.addTo(settings).certificates).toEqual([file, issued])
  expect(sources.addTo(settings)).toBe(sources.addTo(settings))
  expect(secured()).toEqual([true, false])
})
