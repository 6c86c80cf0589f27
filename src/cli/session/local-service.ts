import { DEFAULT_SERVER } from '../../base/default-server.ts'
import { readServiceState } from '../../base/local-access.disk.ts'
import { shellWord } from '../../base/shell-word.ts'

/**
 * Returns advice if this machine has the package's service, but the default server is not its
 * address. Another program may be listening there.
 */
export function adviceOnLocalService(): string | undefined {
  const service = readServiceState()
  if (service === undefined) return undefined
  if (service.url === undefined) return "this machine's aether service is not running"
  const [actual, assumed] = [new URL(service.url), new URL(DEFAULT_SERVER)]
  if (actual.protocol === assumed.protocol && actual.port === assumed.port) return undefined
  return `this machine's aether service is not at ${DEFAULT_SERVER}. To use it, run: export AETHER_SERVER=${shellWord(service.url)}`
}
