import { err } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { Platform } from '../../platform/platform.driver.ts'
import type { Bundled } from '../../platform/services/catalog.driver.ts'
import type { ServiceConnections } from '../../slice/context/server/connections.http.ts'
import { type AdminCall, createPrincipal } from '../../slice/index.ts'
import type { AdminService } from '../api/admin/admin-routes.ts'
import { describedMethods } from '../api/admin/described-methods.ts'
import { outdatedService } from './bundled.ts'

export type ServiceAdminOptions = {
  readonly platform: Platform
  readonly connections: Pick<ServiceConnections, 'callAdmin'>
  readonly bundled: readonly Bundled[]
}

/** The admin methods of services that run in separate processes. */
export class ServiceAdmin {
  readonly #options: ServiceAdminOptions
  /** Cached methods by service, with the digest of the jar that they came from. */
  readonly #cache = new Map<string, AdminService & { readonly digest: string | undefined }>()

  constructor(options: ServiceAdminOptions) {
    this.#options = options
  }

  /**
   * Lists the services. Bundled services with admin methods are included even if they are not
   * installed, so that their routes can explain how to install them.
   */
  services(): readonly AdminService[] {
    const { platform, bundled } = this.#options
    const installed = [...platform.state.records.services].flatMap(([name, { record }]) =>
      record.isInside ? [] : name,
    )
    const available = bundled.flatMap(({ name, descriptor }) =>
      descriptor?.admin.length ? name : [],
    )
    return [...new Set([...available, ...installed])].map((name) => this.#describeService(name))
  }

  #describeService(name: string): AdminService {
    const { platform, bundled } = this.#options
    const version = platform.services.versionHere(name)
    const digest = version?.jar.digest
    const cached = this.#cache.get(name)
    if (cached !== undefined && cached.digest === digest) return cached
    const descriptor =
      version?.descriptor ?? bundled.find((service) => service.name === name)?.descriptor
    const methods = describedMethods(descriptor?.admin ?? [], (method, input, call) =>
      this.#call(name, method, input, call),
    )
    const outdated = outdatedService(bundled, { name, running: version?.version, isInside: false })
    const service = { name, methods, panels: descriptor?.panels, outdated, digest }
    this.#cache.set(name, service)
    return service
  }

  async #call(service: string, method: string, input: unknown, call: AdminCall) {
    const { platform, connections } = this.#options
    if (!platform.isKnown) return err({ kind: 'unavailable', detail: 'this node is starting' })
    if (!platform.services.isRequired(service)) {
      return err({
        kind: 'not-found',
        detail: `${service} is not running because no blueprint lists the service under "requires"`,
        next: `Run aether infra install ${shellWord(service)}, and apply a blueprint with requires = ["${service}"].`,
      })
    }
    return connections.callAdmin(service, method, input, call)
  }
}

/**
 * Returns the context for an admin call that the platform makes itself. Such calls are not audited.
 */
export function platformCall(): AdminCall {
  return {
    principal: createPrincipal({
      name: 'aether',
      isAnonymous: false,
      permissions: [{ action: 'administer' }],
    }),
    signal: AbortSignal.timeout(PLATFORM_CALL_TIMEOUT_MS),
    progress: () => {},
    audit: async () => {},
  }
}

/**
 * Timeout for the platform's own calls. If the deletion of a blueprint's data takes longer, the
 * platform calls the method again, and the deletion resumes where it stopped.
 */
const PLATFORM_CALL_TIMEOUT_MS = 10 * 60_000
