import type { Config } from '../config/config.ts'
import { bundledServices } from './bundled.ts'
import { NodeServices } from './node-services.ts'

/**
 * Returns the ports at which other nodes would reach the services in `directory`, each with its
 * service name. Rejects like `NodeServices.open`.
 */
export async function findPeerPorts(
  config: Config,
  directory: string,
): Promise<ReadonlyMap<number, string>> {
  const bundled = await bundledServices(directory)
  const services = await NodeServices.open({ config, isLocal: false, bundled, report: () => {} })
  services.useHttp({ port: config.port, tls: undefined })
  const ports = bundled.flatMap(({ name, descriptor }) => {
    const servicePorts = descriptor && services.portsOf(name, descriptor)
    return servicePorts?.ok
      ? Object.values(servicePorts.value).map((port) => [port, name] as const)
      : []
  })
  await services.close()
  // With port 0, the service ports are unknown: they depend on the port that the OS picks at
  // startup.
  return new Map(config.port === 0 ? [] : ports)
}
