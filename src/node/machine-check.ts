/** The parts of `aether start --check` that compare the settings with this machine's state. */
import { once } from 'node:events'
import { mkdtemp } from 'node:fs/promises'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { AetherError, type FaultCode, isDamage } from '../base/fault.ts'
import { errorMessage } from '../base/text.ts'
import { type CheckedControl, checkControlState } from '../cluster/data-check.driver.ts'
import { isRunning, readNode } from '../platform/agent/shutdown.process.ts'
import { HTTP_PORT, httpsAddressOf } from './config/automatic-https.ts'
import type { Config } from './config/config.ts'
import { containsData } from './config/data-directory.ts'

/** Faults that neither a concurrent write nor a full temporary directory can cause. */
const MISMATCHES: readonly FaultCode[] = [
  'settings-refused',
  'data-directory-foreign',
  'data-format-newer',
  'membership-lost',
]

/** A running node rarely compacts its log during one copy, let alone during several in a row. */
const COPY_ATTEMPTS = 3

/** Rejects if the settings cannot open the data. Returns a warning if that remains unknown. */
export async function checkData(
  config: Config,
  temporary: string,
): Promise<{ readonly control?: CheckedControl | undefined; readonly warnings: string[] }> {
  const { data, cluster: peering, encryptionKeys } = config
  for (let attempt = 1; ; attempt++) {
    try {
      const scratch = await mkdtemp(join(temporary, 'control-'))
      const control = await checkControlState({ data, scratch, peering, encryptionKeys })
      return { control, warnings: [] }
    } catch (cause) {
      if (cause instanceof AetherError && MISMATCHES.includes(cause.code)) throw cause
      if (attempt < COPY_ATTEMPTS) continue
      if (isDamage(cause)) throw cause
      return {
        warnings: [`the settings could not be compared with the data: ${errorMessage(cause)}`],
      }
    }
  }
}

/**
 * Rejects if the node could not listen on its HTTP address. Without data, the settings may be meant
 * for another machine, so it returns a warning instead.
 */
export async function checkAddress({ data, host, port }: Config): Promise<string[]> {
  const cause = await tryListening(data, host, port)
  if (cause === undefined) return []
  if (isFatal(cause, data)) throw cause
  return [`this command cannot listen on the node's address: ${errorMessage(cause)}`]
}

/** Does the same as `checkAddress` for the listener of `auto_https`. */
export async function checkHttpsAddress(config: Config): Promise<string[]> {
  const address = httpsAddressOf(config)
  const cause = address && (await tryListening(config.data, address.host, address.port))
  if (cause === undefined) return []
  const error = (await import('./https-listener.ts')).listenError(cause)
  if (isFatal(cause, config.data)) throw error
  return [`${error.message}. ${error.next}`]
}

async function tryListening(data: string, host: string | undefined, port: number) {
  const freePort = (await mayHoldPort(data, port)) ? 0 : port
  const server = createServer((socket) => socket.destroy())
  try {
    await once(server.listen(freePort, host), 'listening')
    return undefined
  } catch (cause) {
    return cause as NodeJS.ErrnoException
  } finally {
    server.close()
  }
}

function isFatal({ code }: NodeJS.ErrnoException, data: string): boolean {
  // The service may have a capability for low ports that this command lacks.
  return code !== 'EACCES' && containsData(data)
}

/** Reports whether the node of `data` may be listening on `port`, even in another container. */
async function mayHoldPort(data: string, port: number): Promise<boolean> {
  const node = readNode(data)
  const url = URL.parse(node?.url ?? '')
  if (node === undefined || url === null) return false
  const defaultPort = url.protocol === 'https:' ? 443 : 80
  const ports = [Number(url.port || defaultPort), node.httpsPort, node.httpsPort && HTTP_PORT]
  return ports.includes(port) && (!node.isStopping || (await isRunning(node)))
}
