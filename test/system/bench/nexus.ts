import { startNexus } from '../../support/fixture/nexus.ts'
import { cpuMsOf } from './process.ts'
import type { Contender } from './server.ts'

/**
 * A real Nexus with the repositories of a new node, and a proxy of `upstreamUrl` if there is one.
 * Anonymous clients may do everything, as on a node that serves only its own machine.
 */
export async function startNexusRepository(options: {
  readonly core?: number
  readonly upstreamUrl?: string
  readonly data?: string
}): Promise<Contender & { restart(): Promise<void>; replaceProxy(url: string): Promise<void> }> {
  const { core, upstreamUrl, data } = options
  const nexus = await startNexus({ isFullSpeed: true, core, data })
  await nexus.addHosted('releases')
  await nexus.addHosted('snapshots', { maven: { versionPolicy: 'SNAPSHOT' } })
  const members = ['releases', 'snapshots']
  if (upstreamUrl !== undefined) {
    await nexus.addProxy('central', upstreamUrl)
    members.push('central')
  }
  await nexus.addGroup('public', members)
  await nexus.setAnonymous(true)
  const users = await nexus.api('GET', '/v1/security/users?userId=anonymous')
  await nexus.api('PUT', '/v1/security/users/anonymous', { ...users[0], roles: ['nx-admin'] })
  let proxyCount = 0
  return {
    name: 'Nexus',
    origin: nexus.url,
    process: { cpuMs: () => cpuMsOf(nexus.pid), assertAlive: () => process.kill(nexus.pid, 0) },
    discard: async () => {},
    restart: () => nexus.restart(),
    /** Gives the group a new, empty proxy. Deleting the old one would keep Nexus busy. */
    async replaceProxy(url) {
      const name = `central-${++proxyCount}`
      await nexus.addProxy(name, url)
      await nexus.api('DELETE', '/v1/repositories/public')
      await nexus.addGroup('public', ['releases', 'snapshots', name])
    },
    stop: () => nexus.stop(),
  }
}
