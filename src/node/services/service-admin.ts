import { err } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import { callReleasedAdmin } from '../../compat/long-polls.http.ts'
import type { PlatformCalls } from '../../platform/calls/calls.driver.ts'
import type { Platform } from '../../platform/platform.driver.ts'
import type { Bundled } from '../../platform/services/catalog.driver.ts'
import type { ServiceConnections } from '../../slice/context/server/connections.http.ts'
import { type AdminCall, createPrincipal } from '../../slice/index.ts'
import type { AdminService } from '../api/admin/admin-routes.ts'
import { describedMethods } from '../api/admin/described-methods.ts'
import { outdatedService } from './bundled.ts'

export type ServiceAdminOptions = {
  readonly platform: Platform
  readonly calls: PlatformCalls
  readonly connections: Pick<ServiceConnections, 'callAdmin'>
  readonly bundled: readonly Bundled[]
}

/** The admin methods of the services that run in processes of their own. */
export class ServiceAdmin {
  readonly #options: ServiceAdminOptions
  /** Keyed by service, with the jar that they are from. */
  readonly #known = new Map<string, AdminService & { readonly digest: string | undefined }>()

  constructor(options: ServiceAdminOptions) {
    this.#options = options
  }

  /** Bundled services are listed before they run, so that their routes can say how to get them. */
  services(): readonly AdminService[] {
    const { platform, bundled } = this.#options
    const installed = [...platform.state.records.services].flatMap(([name, { record }]) =>
      record.isInside ? [] : name,
    )
    const available = bundled.flatMap(({ name, descriptor }) =>
      descriptor?.admin.length ? name : [],
    )
    return [...new Set([...available, ...installed])].map((name) => this.#serviceOf(name))
  }

  #serviceOf(name: string): AdminService {
    const { platform, bundled } = this.#options
    const version = platform.services.versionHere(name)
    const digest = version?.jar.digest
    const known = this.#known.get(name)
    if (known !== undefined && known.digest === digest) return known
    const descriptor = version?.descriptor ?? bundled.find((it) => it.name === name)?.descriptor
    const methods = describedMethods(descriptor?.admin ?? [], (method, input, call) =>
      this.#call(name, method, input, call),
    )
    const outdated = outdatedService(bundled, { name, running: version?.version, isInside: false })
    const service = { name, methods, panels: descriptor?.panels, outdated, digest }
    this.#known.set(name, service)
    return service
  }

  async #call(service: string, method: string, input: unknown, call: AdminCall) {
    const { platform, calls, connections } = this.#options
    if (!platform.isKnown) return err({ kind: 'unavailable', detail: 'this node is starting' })
    if (!platform.services.isRequired(service)) {
      return err({
        kind: 'not-found',
        detail: `${service} is not running because no blueprint lists the service under "requires"`,
        next: `Run aether infra install ${shellWord(service)}, and apply a blueprint with requires = ["${service}"].`,
      })
    }
    if (platform.services.versionHere(service)?.descriptor !== undefined) {
      return connections.callAdmin(service, method, input, call)
    }
    const ask = (name: string, body: string) => calls.ask(call.principal, name, body, ANSWER_MS)
    return callReleasedAdmin(platform, ask, { service, method, input })
  }
}

/** A call that the platform makes itself, which is not audited. */
export function platformCall(): AdminCall {
  return {
    principal: createPrincipal({
      name: 'aether',
      isAnonymous: false,
      permissions: [{ action: 'administer' }],
    }),
    signal: AbortSignal.timeout(PLATFORM_CALL_MS),
    progress: () => {},
    audit: async () => {},
  }
}

/** A method that hangs is called again. One that deletes much goes on where it was. */
const PLATFORM_CALL_MS = 10 * 60_000

const ANSWER_MS = 10_000
