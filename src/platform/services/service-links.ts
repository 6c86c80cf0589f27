/**
 * Tracks the links between a service's processes: which may be unencrypted, and which are failing.
 */
import type { Link } from '../../api-types/links.ts'
import type { NodeId } from '../../base/ids.ts'
import type { MemberStatus } from '../../cluster/membership/index.ts'
import type { ServiceDescriptor } from '../../slice/service/index.ts'
import type { ServiceRecord } from '../state/records.ts'
import type { NodeReport } from '../state/report.ts'
import { descriptorOf } from './descriptors.ts'
import { processesOf } from './outages.ts'
import { versionsOn } from './service-change.ts'

/** The cluster state that `ServiceLinks` reads. */
export type LinkFacts = {
  readonly record: (service: string) => ServiceRecord | undefined
  readonly members: () => readonly Pick<MemberStatus, 'id' | 'state' | 'isConnected'>[]
  readonly reports: () => readonly NodeReport[]
  readonly hasCertificates: () => boolean
}

export class ServiceLinks {
  readonly #facts: LinkFacts
  /** The last result of `olderNodes`, by service. */
  readonly #lastOlderNodes = new Map<string, readonly NodeId[]>()

  constructor(facts: LinkFacts) {
    this.#facts = facts
  }

  /**
   * Returns the nodes that may run a version without link keys. The service's record lists such a
   * version before it starts. A replaced version still counts until it has finished its requests.
   */
  olderNodes(service: string): readonly NodeId[] {
    const { members, reports } = this.#facts
    const previous = this.#lastOlderNodes.get(service) ?? []
    const older = members().flatMap(({ id, state }) => {
      const isOlder = this.#descriptorsOn(id, service).some((it) => !it.links)
      const isStillStopping =
        previous.includes(id) && state !== 'down' && processesOf(service, id, reports()).length > 1
      return isOlder || isStillStopping ? id : []
    })
    this.#lastOlderNodes.set(service, older)
    return older
  }

  /**
   * Lists the links between running processes. A missing process is reported as an outage instead.
   */
  list(service: string): readonly Link[] {
    const { members, reports } = this.#facts
    const older = this.olderNodes(service)
    const endpoints = members().flatMap(({ id, state, isConnected }) => {
      const { services, router } = reports().find(({ node }) => node === id)?.host ?? {}
      const descriptors = this.#descriptorsOn(id, service)
      const status = services?.[service]
      // A router's address comes from its node's report, since it need not report a status.
      const isRouter = descriptors.some(({ subscribe }) => subscribe.includes('routes'))
      const address = isRouter ? router?.replace('http://', '') : status?.address
      const isRunning = processesOf(service, id, reports()).some((it) => it.state === 'healthy')
      if (address === undefined || !isRunning || state === 'down') return []
      const isOlder = older.includes(id)
      const canEncrypt = !isOlder || this.#usesCertificates(descriptors)
      // Ignore the report of an unreachable node, since it may be stale.
      const reported = isOlder || !isConnected ? [] : (status?.links ?? [])
      return { id, address, canEncrypt, reported, effect: descriptors.at(-1)?.links?.effect }
    })
    return endpoints.flatMap((from) =>
      endpoints.flatMap(({ id: to, address, canEncrypt }): Link[] => {
        if (to === from.id) return []
        const isEncrypted = from.canEncrypt && canEncrypt
        const link = { service, from: from.id, to, address, isEncrypted }
        const report = from.reported.find(({ node }) => node === to)
        if (report === undefined) return [{ ...link, state: 'unchecked' }]
        if (report.failure === undefined) return [{ ...link, state: 'up' }]
        const { failure, through } = report
        const consequence = through === undefined ? { effect: from.effect } : { through }
        return [{ ...link, state: 'failing', failure, ...consequence }]
      }),
    )
  }

  #descriptorsOn(node: NodeId, service: string): readonly ServiceDescriptor[] {
    const record = this.#facts.record(service)
    return record ? versionsOn(node, record).map((version) => descriptorOf(version)) : []
  }

  #usesCertificates(descriptors: readonly ServiceDescriptor[]): boolean {
    const subscribesToTls = descriptors.every(({ subscribe }) => subscribe.includes('tls'))
    return subscribesToTls && this.#facts.hasCertificates()
  }
}
