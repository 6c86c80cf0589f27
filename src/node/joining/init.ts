/** Implements `aether cluster init`, which makes a node the first member of a new cluster. */

import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { isIP } from 'node:net'
import { join } from 'node:path'
import { AetherError } from '../../base/fault.ts'
import { isLoopback } from '../../base/loopback.ts'
import { isEnrolled } from '../../cluster/membership/enrollment.disk.ts'
import { namesOf } from '../../cluster/peering.driver.ts'
import { formatAddress, SECRET_BYTES_MIN } from '../../cluster/wire/index.ts'
import { localDisk } from '../../storage/disk.ts'
import type { Config } from '../config/config.ts'
import type { LocalNode } from '../config/systemd-unit.ts'
import { chooseListenAddress, parseAdvertised, resolveHost } from './addresses.ts'
import { clusterPortError, listenForProbes } from './ports.ts'
import { SettingsFile, type WrittenSettings } from './settings-file.ts'

export type SetUpOptions = LocalNode & {
  readonly advertise: string | undefined
  readonly id: string | undefined
  readonly zone?: string | undefined
  readonly warn: (text: string) => void
}

export type SetUp = WrittenSettings & {
  readonly cluster: string
  readonly id: string
  readonly address: string
}

/**
 * Writes the settings for a new cluster. The secret is always new, even if settings exist, so that
 * members of an earlier cluster can neither reach nor stop it. Rejects with an AetherError or a
 * system error, in which case the settings and key files are left as they were.
 */
export async function initCluster(
  options: SetUpOptions,
): Promise<SetUp & { readonly hasData: boolean; readonly hadCluster: boolean }> {
  const file = new SettingsFile(options)
  const { config } = file
  const { cluster, self } = namesOf(config.cluster)
  const { id = self, advertise = config.cluster?.address } = options
  const hasData = holdsData(config)
  const hadCluster = config.cluster !== undefined
  if (hadCluster && (hasData || (await isEnrolled(localDisk, config.data)))) {
    throw new AetherError(
      'settings-refused',
      `the node ${self} already belongs to a cluster: ${file.path} has a [cluster] section, and ${config.data} holds cluster data`,
      `To keep the existing cluster, start ${self} as usual. To create a new cluster, stop ${self} and move ${config.data} elsewhere.`,
    )
  }
  if (hasData && id !== self) {
    const message = `${config.data} holds the data of a standalone node named ${self}, and the node name cannot be changed`
    throw new AetherError('settings-refused', message, 'Omit --id.')
  }
  if (advertise === undefined) {
    const next = "Specify this machine's address: aether cluster init --advertise a.example.com"
    throw new AetherError('settings-refused', "the other nodes need this node's address", next)
  }
  const address = parseAdvertised(advertise, config)
  const listen = await chooseListenAddress(address, config)
  const listener = await listenForProbes(listen, '').catch((cause) => {
    throw clusterPortError(listen, cause)
  })
  listener.close()
  if ((await resolveHost(address.host)).length === 0) {
    options.warn(
      `the name ${address.host} does not resolve on this machine; ` +
        'the other nodes must be able to resolve it',
    )
  }
  const written = await file.write({
    cluster,
    id,
    address,
    listen,
    zone: options.zone,
    enrollment: { kind: 'found' },
    hosts: isHostName(address.host) ? [address.host] : [],
    keys: { secret: newKey(), encryptionKey: newKey() },
  })
  return { ...written, cluster, id, address: formatAddress(address), hasData, hadCluster }
}

/** Reports whether a node has run with the data directory. An enrollment alone does not count. */
export function holdsData({ data }: Config): boolean {
  return ['engine', 'consensus/identity'].some((part) => existsSync(join(data, part)))
}

/**
 * Reports whether `host` is a DNS name, which clients can use only if it is in the `hosts` setting.
 */
export function isHostName(host: string): boolean {
  return isIP(host) === 0 && !isLoopback(host)
}

function newKey(): string {
  return randomBytes(SECRET_BYTES_MIN).toString('hex')
}
