/** Pebble on a machine of a test network, where it validates on the real ports 80 and 443. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Certificate, issueCertificate } from '../../support/fixture/certificate.ts'
import { PEBBLE_ENV, PebbleLog } from '../../support/fixture/pebble.ts'
import { until } from './bed.ts'
import type { Machine } from './network.ts'

type Options = {
  /** Signs the certificate of its API, which otherwise signs itself. */
  readonly issuer?: Pick<Certificate, 'path'>
  readonly validitySeconds?: number
}

/** Starts Pebble, and saves the root of its certificates as `root.pem` in the machine's directory. */
export async function startPebbleOn(machine: Machine, options: Options = {}) {
  const { path, cert } = issueCertificate(machine.hostname, options.issuer)
  const pebble = {
    listenAddress: ':14000',
    managementListenAddress: ':15000',
    certificate: `${path}.pem`,
    privateKey: `${path}.key`,
    httpPort: 80,
    tlsPort: 443,
    certificateValidityPeriod: options.validitySeconds,
  }
  writeFileSync(join(machine.directory, 'pebble.json'), JSON.stringify({ pebble }))
  const command = ['pebble', '-strict', '-config', 'pebble.json']
  const log = new PebbleLog(machine.spawn(command, { asRoot: true, env: PEBBLE_ENV }))
  const url = `https://${machine.hostname}`
  const download = ['curl', '-fsSk', '-o', 'root.pem', `${url}:15000/roots/0`]
  await until(async () => (await machine.run(download, { asRoot: true })).stderr || undefined)
  return { directory: `${url}:14000/dir`, apiCertificate: cert, log }
}
