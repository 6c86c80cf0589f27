import type { HttpsReport } from '../../platform/index.ts'
import type { SettingValues } from '../../slice/service/index.ts'
import type { Issued } from '../acme/route-certificates.ts'
import { expiryIn } from '../acme/survey.ts'
import type { Certificates } from '../http/certificates.ts'

/** Combines the two sources of the router's certificates: this node's files, and the orders. */
export class CertificateSources {
  /** The authority's directory URL, if ACME is on. */
  acmeDirectory: string | undefined
  files: Certificates | undefined
  issued: () => Issued | undefined = () => undefined
  #cached: { readonly inputs: readonly unknown[]; readonly settings: SettingValues } | undefined

  get report(): HttpsReport {
    // The certificate that expires last wins, as in the router.
    const certificates = this.files?.current.toSorted((a, b) => a.untilMs - b.untilMs) ?? []
    const expiries = certificates.flatMap(({ names, untilMs }) => names.map((it) => [it, untilMs]))
    return { acmeDirectory: this.acmeDirectory, files: Object.fromEntries(expiries) }
  }

  get challenges(): Issued['challenges'] | undefined {
    return this.issued()?.challenges
  }

  /**
   * Adds the issued certificates to the router's settings, except for hosts that have a file. The
   * result keeps its identity until something changes, so that the feed need not compare it.
   */
  addTo(settings: SettingValues): SettingValues {
    const issued = this.issued()?.certificates
    if (issued === undefined) return settings
    const inputs = [issued, ...Object.values(settings)]
    const cached = this.#cached
    if (cached && inputs.every((input, at) => input === cached.inputs[at])) return cached.settings
    const { files } = this.report
    const added = issued.filter(({ names }) => names.every((it) => !expiryIn(files, it)))
    const certificates = [...(this.files?.current ?? []), ...added]
    this.#cached = { inputs, settings: { ...settings, certificates } }
    return this.#cached.settings
  }
}
