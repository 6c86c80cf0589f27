import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { createSecureContext } from 'node:tls'
import { err, ok, type Result } from '../../base/result.ts'
import { errorMessage } from '../../base/text.ts'
import type { NodeCertificates } from '../../cluster/keys/index.ts'
import { type TransportTls, WRONG_KEY_USAGE } from '../../cluster/wire/index.ts'
import { hasExpired } from '../../cluster/wire/socket.tcp.ts'

/**
 * Paths from the three TLS settings of `[cluster]`, and the directory that they are relative to.
 */
export type CertificateFiles = Readonly<Record<keyof TransportTls | 'directory', string>>

/** An error in the `[cluster]` section. `setting` is the key to which the error points, if any. */
export type ClusterSettingError = { readonly setting?: string; readonly detail: string }

/** The last valid certificate, key and certificate authority read from the files in `[cluster]`. */
export class ClusterCertificates implements NodeCertificates {
  readonly #files: CertificateFiles
  #current: TransportTls

  static read(files: CertificateFiles): Result<ClusterCertificates, ClusterSettingError> {
    const parts = readTlsFiles(files)
    return parts.ok ? ok(new ClusterCertificates(files, parts.value)) : parts
  }

  private constructor(files: CertificateFiles, current: TransportTls) {
    this.#files = files
    this.#current = current
  }

  get certificate(): Uint8Array {
    return this.#current.certificate
  }

  get key(): Uint8Array {
    return this.#current.key
  }

  get authority(): Uint8Array {
    return this.#current.authority
  }

  reload(): Result<'renewed' | 'unchanged', { readonly reason: string }> {
    const parts = readTlsFiles(this.#files)
    if (!parts.ok) return err({ reason: parts.error.detail })
    const isSame = PARTS.every((part) => Buffer.compare(parts.value[part], this[part]) === 0)
    if (isSame) return ok('unchanged')
    const reason = renewalProblem(parts.value, this.#current)
    if (reason !== undefined) return err({ reason })
    this.#current = parts.value
    return ok('renewed')
  }
}

const PARTS = ['certificate', 'key', 'authority'] as const

function readTlsFiles(files: CertificateFiles): Result<TransportTls, ClusterSettingError> {
  const parts = { certificate: EMPTY, key: EMPTY, authority: EMPTY }
  for (const part of PARTS) {
    try {
      parts[part] = readFileSync(resolve(files.directory, files[part]))
    } catch (cause) {
      const setting = `tls_${part}`
      return err({ setting, detail: `cluster.${setting}: ${errorMessage(cause)}` })
    }
  }
  if (allowsServerAndClientAuth(parts.certificate)) return ok(parts)
  const detail = `the certificate ${files.certificate} of cluster.tls_certificate ${WRONG_KEY_USAGE}`
  return err({ detail })
}

const EMPTY: Uint8Array = new Uint8Array(0)

/**
 * Returns why the new files are unusable, if they are. During a renewal the files are replaced one
 * at a time, so they may be mismatched or partly written.
 */
function renewalProblem(next: TransportTls, current: TransportTls): string | undefined {
  try {
    createSecureContext({ cert: Buffer.from(next.certificate), key: Buffer.from(next.key) })
    // TLS accepts an authority file without any certificate, and then trusts no peer. Parse it to
    // detect that.
    void new X509Certificate(next.authority)
    const nowMs = Date.now()
    const isNewlyExpired =
      hasExpired(next.certificate, nowMs) && !hasExpired(current.certificate, nowMs)
    return isNewlyExpired ? 'the new certificate has expired' : undefined
  } catch (cause) {
    return errorMessage(cause)
  }
}

/**
 * Reports whether the certificate allows both server and client authentication. TLS checks the
 * extended key usage if present, and `anyExtendedKeyUsage` is not enough. A file without a
 * certificate passes here and is rejected later.
 */
function allowsServerAndClientAuth(pem: Uint8Array): boolean {
  try {
    const { keyUsage } = new X509Certificate(pem)
    return keyUsage === undefined || [SERVER_AUTH, CLIENT_AUTH].every((id) => keyUsage.includes(id))
  } catch {
    return true
  }
}

/** Extended key usage OIDs from RFC 5280 §4.2.1.12. */
const SERVER_AUTH = '1.3.6.1.5.5.7.3.1'
const CLIENT_AUTH = '1.3.6.1.5.5.7.3.2'
