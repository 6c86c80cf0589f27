/** Settings that apply to the whole cluster, and must therefore be the same on all nodes. */
import { hex, utf8 } from '../../base/bytes.ts'
import { sha256 } from '../../base/hash.ts'
import { parseBytes } from '../../base/quantity.ts'
import { compareText, snakeCase, splitList } from '../../base/text.ts'
import type { SettingDigest } from '../../cluster/wire/index.ts'
import { isSameName } from '../../slice/index.ts'
import type { Config } from './config.ts'
import { acmeDirectoryOf } from './router-setting.ts'

export type SettingValues = Readonly<Record<string, unknown>>

/**
 * Functions that extract the normalized part of each setting that must match across nodes. The
 * repository parses its own settings, so they are read from the raw values.
 */
const SHARED: Readonly<Record<string, (config: Config, raw: unknown) => unknown>> = {
  private_groups: (_, raw) => splitList(`${raw ?? ''}`).sort(),
  offline: (_, raw) => `${raw}`.toLowerCase() === 'true',
  upload_bytes_max: (_, raw) => raw && parseBytes(`${raw}`),
  repositories: (_, raw) => raw,
  anonymous_read: ({ anonymousRead }) => anonymousRead,
  realm: ({ realm }) => realm,
  public_url: ({ publicUrl }) => publicUrl,
  auto_https: ({ autoHttps }) => autoHttps,
  acme_directory: (_, raw) => raw,
  acme_email: (_, raw) => raw,
  acme_eab_key_id: (_, raw) => raw,
  acme_eab_key_file: (_, raw) => raw !== undefined,
  path_prefix: ({ pathPrefix }) => pathPrefix,
  trusted_proxies: ({ trustedProxies }) => trustedProxies.toSorted(),
  sign_in: (_, raw) => raw,
  storage: ({ storage }) => storage && [storage.s3, storage.moveBack],
  mirror: (_, raw) => raw,
}

/** Keys in shared settings whose value is a file path, which may differ between nodes. */
const FILE_KEYS = [
  'password_file',
  'certificate_authority',
  'client_secret_file',
  'bind_password_file',
  'signing_key',
  'acme_eab_key_file',
]

/**
 * Digest length: long enough to distinguish values, and short enough to send in every heartbeat.
 */
const DIGEST_BYTES = 4

export function isShared(name: string): boolean {
  return Object.keys(SHARED).some((shared) => isSameName(shared, name))
}

/** Returns the shared settings that are set on this node. */
export function sharedSettingsOf(config: Config): SettingValues {
  const entries = Object.keys(SHARED).map((name) => [name, rawValue(config, name)] as const)
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined))
}

/**
 * Returns a digest of each shared setting. The computation must not change, because nodes of
 * different versions compare their digests.
 */
export function settingDigestsOf(config: Config): SettingDigest[] {
  return Object.entries(SHARED).map(([name, extract]) => {
    const value = extract(config, rawValue(config, name)) ?? {}
    const digest = sha256(utf8(JSON.stringify(canonical(value))))
    return { name, digest: hex(digest.subarray(0, DIGEST_BYTES)) }
  })
}

/** Lists the files that the settings refer to, each with its key, such as `mirror.signing_key`. */
export function filesNamedIn(settings: SettingValues): { key: string; path: string }[] {
  return Object.entries(settings).flatMap(([key, value]) => {
    if (typeof value === 'string' && isFileKey(key)) return { key, path: value }
    const inner = isTable(value) ? filesNamedIn(value) : []
    return inner.map((file) => ({ key: `${key}.${file.key}`, path: file.path }))
  })
}

export function isTable(value: unknown): value is SettingValues {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

function rawValue(config: Config, name: string): unknown {
  // The repository's authority may be named in `[routing]`, which is not shared.
  if (name === 'acme_directory' && config.autoHttps) return acmeDirectoryOf(config)
  return Object.values(config.given.pick([name]))[0]
}

function isFileKey(key: string): boolean {
  return FILE_KEYS.some((name) => isSameName(name, key))
}

/** Normalizes a value for hashing: sorts the keys, and omits file paths. */
function canonical(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(canonical)
  if (!isTable(value)) return `${value}`
  return Object.entries(value)
    .map(([key, inner]) => [snakeCase(key), isFileKey(key) ? '' : canonical(inner)] as const)
    .sort(([a], [b]) => compareText(a, b))
}
