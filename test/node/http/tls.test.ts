import { copyFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { connect } from 'node:tls'
import { afterEach, expect, test } from 'vitest'
import { Certificates } from '../../../src/node/http/certificates.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const FIXTURES = join(import.meta.dirname, '../../support/fixture/tls')
const POLL_INTERVAL_MS = 20

const open: (() => void)[] = []
afterEach(() => {
  for (const close of open.splice(0)) close()
})

/** Puts one of the certificates, or one of the keys, where the server finds it. */
function install(directory: string, name: string, kind: 'pem' | 'key'): void {
  const path = join(directory, `server.${kind}`)
  // Another file, as renewal makes it.
  rmSync(path, { force: true })
  copyFileSync(join(FIXTURES, `${name}.${kind}`), path)
}

async function identityIn(directory: string, log: string[] = []): Promise<Certificates> {
  const [certificate, key] = ['server.pem', 'server.key'].map((name) => join(directory, name))
  const report = (_level: string, message: string) => log.push(message)
  const identity = await Certificates.openPair(certificate, key, report, POLL_INTERVAL_MS)
  open.push(() => identity.close())
  return identity
}

function fingerprintAt(port: number): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect({ port, host: '127.0.0.1', rejectUnauthorized: false }, () => {
      resolve(socket.getPeerCertificate().fingerprint256)
      socket.destroy()
    }).on('error', reject)
  })
}

test('a renewed certificate is in use without a restart, as soon as its key is there', async () => {
  const directory = temporaryDirectory()
  for (const kind of ['pem', 'key'] as const) install(directory, 'node', kind)
  const log: string[] = []
  const identity = await identityIn(directory, log)
  const pair = () => ({ cert: identity.current[0].chain, key: identity.current[0].key })
  const server = createServer(pair())
  identity.onRenewed(() => server.setSecureContext(pair()))
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  open.push(() => server.close())
  const { port } = server.address() as AddressInfo
  const before = await fingerprintAt(port)
  install(directory, 'stranger', 'pem')
  await expect.poll(() => log.join('')).toContain('a certificate is unusable')
  expect(await fingerprintAt(port)).toBe(before)
  install(directory, 'stranger', 'key')
  await expect.poll(() => fingerprintAt(port)).not.toBe(before)
})

test('files that are no certificate are refused, with what is needed', async () => {
  const directory = temporaryDirectory()
  for (const kind of ['pem', 'key']) writeFileSync(join(directory, `server.${kind}`), 'no')
  await expect(identityIn(directory)).rejects.toThrow(
    expect.objectContaining({ code: 'tls-refused', next: expect.stringContaining('PEM file') }),
  )
})
