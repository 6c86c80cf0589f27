import { copyFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ClusterCertificates } from '../../../src/node/config/cluster-certificates.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const fixture = (name: string) => join(import.meta.dirname, '../../support/fixture/tls', name)

function installed() {
  const directory = temporaryDirectory()
  const path = (name: string) => join(directory, name)
  const install = (name: string, endings = ['pem', 'key']) => {
    for (const ending of endings) copyFileSync(fixture(`${name}.${ending}`), path(`tls.${ending}`))
  }
  install('node')
  copyFileSync(fixture('authority.pem'), path('ca.pem'))
  const files = { directory, certificate: 'tls.pem', key: 'tls.key', authority: 'ca.pem' }
  return { path, install, certificates: ClusterCertificates.read(files).value }
}

test('renewed files are taken once', () => {
  const { install, certificates } = installed()
  expect(certificates.reload().value).toBe('unchanged')
  install('stranger')
  expect(certificates.reload().value).toBe('renewed')
  expect(certificates.certificate).toEqual(readFileSync(fixture('stranger.pem')))
  expect(certificates.key).toEqual(readFileSync(fixture('stranger.key')))
  expect(certificates.reload().value).toBe('unchanged')
})

test.each([
  ['a certificate without its key', ({ install }) => install('stranger', ['pem']), /key/],
  ['an expired certificate', ({ install }) => install('expired'), /has expired/],
  ['a certificate for servers alone', ({ install }) => install('server-only'), /clientAuth/],
  ['an empty authority', ({ path }) => writeFileSync(path('ca.pem'), ''), /./],
  ['a missing key', ({ path }) => rmSync(path('tls.key')), /cluster\.tls_key: ENOENT/],
])('%s is refused, and the former files stay in use', (_, change, reason) => {
  const files = installed()
  change(files)
  expect(files.certificates.reload().error.reason).toMatch(reason)
  expect(files.certificates.certificate).toEqual(readFileSync(fixture('node.pem')))
  expect(files.certificates.authority).toEqual(readFileSync(fixture('authority.pem')))
})
