import { access, constants } from 'node:fs/promises'
import { sep } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { AetherError } from '../../base/fault.ts'
import { errorMessage } from '../../base/text.ts'
import type { Report } from '../../cluster/index.ts'
import {
  type FoundCertificate,
  listPemFiles,
  type PemFile,
  readCertificates,
  statPemFile,
} from './certificate-files.ts'

/**
 * Poll interval. Changed files are loaded only after they are identical in two consecutive polls,
 * because a certificate and its key are replaced one at a time.
 */
const POLL_INTERVAL_MS = 5_000

/**
 * The certificates of the node's HTTP server or of a service, reloaded when their files change. If
 * a changed file is unusable, the previous certificate stays in use.
 */
export class Certificates {
  readonly #source: Source
  readonly #report: Report
  readonly #timer: NodeJS.Timeout | undefined
  /** Version of the files in use. Undefined if they must be read again. */
  #version: string | undefined
  /** Version of the files at the last poll. */
  #polledVersion: string | undefined
  #current: readonly FoundCertificate[]
  #faults: ReadonlyMap<string, string> = new Map()
  #onRenewed = () => {}

  /**
   * Loads certificates from files and directories. Rejects with `tls-refused` if any path has no
   * usable certificate.
   */
  static async open(paths: readonly string[], report: Report, pollMs = POLL_INTERVAL_MS) {
    const source = { paths, list: listPemFiles, settingOf: certificatesSetting }
    return Certificates.#open(source, report, pollMs)
  }

  /**
   * Loads certificates like `open`, but only warns about a path that is missing or empty, since an
   * ACME client needs the running router to get its first certificate.
   */
  static openOrAwait(paths: readonly string[], report: Report, pollMs = POLL_INTERVAL_MS) {
    const found = new Set<string>()
    const list = async (path: string) => {
      try {
        const files = await listPemFiles(path)
        found.add(path)
        return files
      } catch (cause) {
        // A path that disappears is an error, so that its certificates stay in use.
        if (isMissing(cause) && !found.has(path)) return []
        throw cause
      }
    }
    const source = { paths, list, settingOf: certificatesSetting, mayBeEmpty: true }
    return Certificates.#open(source, report, pollMs)
  }

  /** Loads the certificate of `tls_certificate` and `tls_key`. Rejects like `open`. */
  static openPair(certificate: string, key: string, report: Report, pollMs = POLL_INTERVAL_MS) {
    const source = {
      paths: [...new Set([certificate, key])],
      list: async (path: string) => [await statPemFile(path)],
      settingOf: () => `tls_certificate ${certificate} and tls_key ${key}`,
    }
    return Certificates.#open(source, report, pollMs)
  }

  static async #open(source: Source, report: Report, pollMs: number): Promise<Certificates> {
    const files: PemFile[] = []
    for (const path of source.paths) files.push(...(await listFilesOrThrow(source, path)))
    const { certificates, faults, needsRetry } = await readCertificates(files)
    for (const configuredPath of source.paths) {
      const isUnderPath = (path: string) =>
        path === configuredPath || path.startsWith(configuredPath + sep)
      const isUsed = certificates.some(({ path, keyPath }) => [path, keyPath].some(isUnderPath))
      if (isUsed) continue
      if (source.mayBeEmpty && ![...faults.keys()].some(isUnderPath)) {
        report('warn', AWAITED, { path: configuredPath })
        continue
      }
      const [reason = NO_PAIR] = faults.values()
      throw tlsError(source.settingOf(configuredPath), reason, PEM_NEEDED)
    }
    const version = needsRetry ? undefined : versionOf(files)
    const opened = new Certificates(source, report, pollMs, version, certificates)
    opened.#warnOnce(faults)
    return opened
  }

  private constructor(
    source: Source,
    report: Report,
    pollMs: number,
    version: string | undefined,
    current: readonly FoundCertificate[],
  ) {
    this.#source = source
    this.#report = report
    this.#version = version
    this.#polledVersion = version
    this.#current = current
    if (source.paths.length === 0) return
    this.#timer = setInterval(() => void this.#poll(), pollMs).unref()
  }

  /** Calls `listener` after each reload. */
  onRenewed(listener: () => void): void {
    this.#onRenewed = listener
  }

  get current(): readonly FoundCertificate[] {
    return this.#current
  }

  close(): void {
    clearInterval(this.#timer)
  }

  async #poll(): Promise<void> {
    try {
      const files = (await Promise.all(this.#source.paths.map(this.#source.list))).flat()
      const version = versionOf(files)
      const isStable = version === this.#polledVersion
      this.#polledVersion = version
      if (version === this.#version) this.#warnOnce(this.#faults)
      else if (isStable) await this.#renew(files, version)
    } catch (cause) {
      this.#warnOnce(new Map([[this.#source.paths.join(), errorMessage(cause)]]))
    }
  }

  /** Loads the changed files. A certificate stays in use if its replacement is unusable. */
  async #renew(files: readonly PemFile[], version: string): Promise<void> {
    const found = await readCertificates(files)
    const faults = new Map(found.faults)
    const usable = new Map(found.certificates.map((each) => [each.path, each]))
    for (const old of this.#current) {
      const next = usable.get(old.path)
      if (next === undefined) {
        usable.set(old.path, old)
        const isFilePresent = files.some(({ path }) => path === old.path)
        if (isFilePresent && !faults.has(old.path)) faults.set(old.path, NO_PAIR)
      } else if (hasExpired(next) && !hasExpired(old)) {
        usable.set(old.path, old)
        faults.set(old.path, EXPIRED)
      }
    }
    const before = this.#current
    this.#current = files.flatMap(({ path }) => usable.get(path) ?? [])
    this.#version = found.needsRetry ? undefined : version
    this.#warnOnce(faults)
    if (isDeepStrictEqual(before, this.#current)) return
    this.#onRenewed()
    this.#report('info', 'changed certificates were reloaded', {
      names: [...new Set(this.#current.flatMap(({ names }) => names))],
    })
  }

  /** Logs each error and each expired certificate, unless it was already logged. */
  #warnOnce(found: ReadonlyMap<string, string>): void {
    const expired = this.#current.filter(hasExpired).map(({ path }) => [path, EXPIRED] as const)
    const faults = new Map([...found, ...expired])
    for (const [file, reason] of faults) {
      if (this.#faults.get(file) !== reason) this.#report('warn', UNUSABLE, { file, reason })
    }
    this.#faults = faults
  }
}

/** Opens the certificate of the node's own port, if it has one. */
export async function openNodeCertificates(
  { tlsCertificate, tlsKey }: { tlsCertificate?: string | undefined; tlsKey?: string | undefined },
  report: Report,
): Promise<Certificates | undefined> {
  if (tlsCertificate === undefined || tlsKey === undefined) return undefined
  return Certificates.openPair(tlsCertificate, tlsKey, report)
}

type Source = {
  readonly paths: readonly string[]
  readonly list: (path: string) => Promise<readonly PemFile[]>
  /** Returns the setting that a path came from, for error messages. */
  readonly settingOf: (path: string) => string
  readonly mayBeEmpty?: boolean
}

function certificatesSetting(path: string): string {
  return `certificates ${path}`
}

function isMissing(cause: unknown): boolean {
  return (cause as NodeJS.ErrnoException).code === 'ENOENT'
}

async function listFilesOrThrow(source: Source, path: string): Promise<readonly PemFile[]> {
  try {
    await access(path, constants.R_OK)
    return await source.list(path)
  } catch (cause) {
    if (source.mayBeEmpty && isMissing(cause)) return []
    const { code, message } = cause as NodeJS.ErrnoException
    const next = code === 'EACCES' ? PERMISSIONS_NEEDED : PEM_NEEDED
    throw tlsError(source.settingOf(path), message, next)
  }
}

function tlsError(setting: string, reason: string, next: string): AetherError {
  return new AetherError('tls-refused', `${setting} cannot be used: ${reason}`, next)
}

function versionOf(files: readonly PemFile[]): string {
  return files.map(({ path, version }) => `${path} ${version}`).join('\n')
}

function hasExpired({ untilMs }: FoundCertificate): boolean {
  return untilMs < Date.now()
}

const NO_PAIR = 'no certificate with a matching key was found'
const AWAITED = 'there is no certificate at this path yet; it is loaded when it appears'
const EXPIRED = 'it has expired'
const UNUSABLE = 'a certificate is unusable; the previous certificate, if any, remains in use'
const PEM_NEEDED =
  'Specify PEM files with a certificate and its key. ' +
  'If the setting accepts directories, you can also specify a directory such as /etc/letsencrypt/live.'
const PERMISSIONS_NEEDED =
  "Let the node's user read the files, or copy them to a location that it can read."
