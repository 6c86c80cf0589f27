import type { HttpsReport } from '../../platform/index.ts'
import type { SettingValues } from '../../slice/service/index.ts'
import type { Issued } from '../acme/route-certificates.ts'
import { expiryIn } from '../acme/survey.ts'
import type { Certificates } from '../http/certificates.ts'

/** Combines the two sources of the router's certificates: this node's files, and the orders. */
export class CertificateSources {
  /** The authority's directory URL, if ACME is on for routes. */
  acmeDirectory: string | undefined
  configuredPort: number | undefined
  files: Certificates | undefined
  issued: () => Issued | undefined = () => undefined
  repository: () => HttpsReport['repository'] = () => undefined
  #cached: { readonly inputs: readonly unknown[]; readonly settings: SettingValues } | undefined

  get report(): HttpsReport {
    const { acmeDirectory } = this
    return { acmeDirectory, files: this.#fileExpiries(), repository: this.repository() }
  }

  get challenges(): Issued['challenges'] | undefined {
    return this.issued()?.challenges
  }

  securedHosts(): (host: string) => boolean {
    const files = this.#fileExpiries()
    const issued = this.#issuedWithoutFile().filter(({ untilMs }) => untilMs > Date.now())
    const issuedHosts = new Set(issued.flatMap(({ names }) => names))
    return (host) => issuedHosts.has(host) || hasCurrentFile(files, host)
  }

  /**
   * Adds the issued certificates to the router's settings. The result keeps its identity until
   * something changes, so that the feed need not compare it.
   */
  addTo(settings: SettingValues): SettingValues {
    const added = this.#issuedWithoutFile()
    if (added.length === 0) return settings
    const inputs = [added.length, ...added, ...Object.values(settings)]
    const cached = this.#cached
    if (cached && inputs.every((input, at) => input === cached.inputs[at])) return cached.settings
    const certificates = [...(this.files?.current ?? []), ...added]
    this.#cached = { inputs, settings: { ...settings, certificates } }
    return this.#cached.settings
  }

  #issuedWithoutFile(): ReturnType<Issued['certificates']> {
    if (this.acmeDirectory === undefined) return []
    const files = this.#fileExpiries()
    const issued = this.issued()?.certificates() ?? []
    return issued.filter(({ names }) => !names.some((it) => hasCurrentFile(files, it)))
  }

  #fileExpiries(): HttpsReport['files'] {
    // The certificate that expires last wins, as in the router.
    const certificates = this.files?.current.toSorted((a, b) => a.untilMs - b.untilMs) ?? []
    const expiries = certificates.flatMap(({ names, untilMs }) => names.map((it) => [it, untilMs]))
    return Object.fromEntries(expiries)
  }
}

function hasCurrentFile(files: HttpsReport['files'], host: string): boolean {
  return (expiryIn(files, host) ?? 0) > Date.now()
}
