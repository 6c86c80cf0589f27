import { resolve } from 'node:path'
import * as z from 'zod'
import { parseBytes } from '../../base/quantity.ts'
import { ok, type Result } from '../../base/result.ts'
import { snakeCase, splitList } from '../../base/text.ts'
import { readPublicKey } from '../../bundle-format/index.ts'
import type { EncryptionKeys } from '../../cluster/control/keyring.driver.ts'
import { boolean, integer, quantity, readSettings, type SliceSettings } from '../../slice/index.ts'
import { SignInSection } from '../access/users/settings.ts'
import { AdminTokenFile } from './admin-token-file.ts'
import { AcmeDirectory, EMAIL, findHttpsFault } from './automatic-https.ts'
import { BackupSection } from './backup-section.ts'
import { type ClusterConfig, ClusterSection, readClusterConfig } from './cluster-section.ts'
import { DEFAULT_DATA } from './data-directory.ts'
import { withDefaultKey } from './default-key.ts'
import { readEncryptionKeys } from './encryption-keys.ts'
import { type ConfigRefusal, type Flags, GivenSettings, refuse, type Variables } from './given.ts'
import { findPackageDefaults, PACKAGE_LAYOUT, type PackageDefaults } from './package-defaults.ts'
import { PathPrefix } from './path-prefix.ts'
import { PublicUrl, publicHostOf } from './public-url.ts'
import { StorageSection } from './storage-section.ts'

/**
 * All settings of a node. They come from defaults, `aether.toml`, `AETHER_*` variables and flags,
 * in increasing order of precedence. Unknown keys are errors, so that a misspelled key is never
 * silently ignored.
 */
export type Config = Omit<z.output<typeof Settings>, 'cluster'> & {
  /** Cluster settings. Undefined for a single node. */
  readonly cluster: ClusterConfig | undefined
  /** Keys for encryption at rest. Undefined if no key is set. */
  readonly encryptionKeys: EncryptionKeys | undefined
  /** The Linux package's defaults, if they apply. The other fields include them. */
  readonly packageDefaults: PackageDefaults | undefined
  /** The raw settings, including slice settings, which `configureSlices` validates. */
  readonly given: GivenSettings
}

/**
 * A bare host name. Requests are matched by name, so a value with a scheme or port would never
 * match.
 */
const HostName = z
  .string()
  .regex(/^(?:[\w.-]+|\[[0-9a-f:.]+\])$/i, 'must be a host name without a scheme, port or path')

/** A list of strings. An environment variable gives it as a single string. */
const StringList = z.union([z.array(z.string()), z.string().transform(splitList)], {
  error: 'must be a list like ["a", "b"]',
})

const HostNames = StringList.pipe(z.array(HostName))

const Network = z.union([z.ipv4(), z.ipv6(), z.cidrv4(), z.cidrv6()], {
  error: 'must be an IP address, or a network like "10.0.0.0/8"',
})

/** An authentication realm. It is sent as a quoted string, which Ivy does not unescape. */
const Realm = z
  .string()
  .regex(
    /^(?:(?!["$\\])[ -~]){1,200}$/,
    'must be up to 200 ASCII characters, without quotes, $ or backslashes',
  )

const PublicKey = z.string().transform((input, { issues }) => {
  const key = readPublicKey(input)
  if (key !== undefined) return key
  const message = 'must be a public key as printed by "aether mirror key <file>"'
  issues.push({ code: 'custom', message, input })
  return z.NEVER
})

export const Settings = z.strictObject({
  /**
   * The data directory. It is created if missing. Only one process at a time can use it. Under the
   * systemd unit, the default is `/var/lib/aether`, which stays in use while it holds data.
   */
  data: z
    .string()
    .min(1)
    .default(DEFAULT_DATA)
    .transform((path) => resolve(path)),
  /** The address to listen on. */
  host: z.string().min(1).default('127.0.0.1'),
  /** The HTTP port; 0 picks a free port and logs it. */
  port: z._default(integer(0, 65_535), 8080),
  /** DNS names under which clients reach the node. */
  hosts: HostNames.default([]),
  /**
   * The URL at which users reach the server, through a load balancer, a proxy or `auto_https`. It
   * is printed instead of the node's own. Its host name is treated as if it were listed in `hosts`.
   */
  publicUrl: PublicUrl.optional(),
  /**
   * Serves `public_url` and the names in `hosts` on a further listener, with certificates that the
   * node orders and renews. This accepts the authority's terms of service. It listens on all
   * addresses, unless `host` names one that is not loopback. Port 80 redirects to it, if free.
   */
  autoHttps: z._default(boolean(), false),
  /**
   * The directory URL of the ACME authority, for `auto_https` and for `acme` in `[routing]`. The
   * default is Let's Encrypt.
   */
  acmeDirectory: AcmeDirectory.optional(),
  /** The contact address of the account at the ACME authority. */
  acmeEmail: z
    .email({ pattern: EMAIL, error: 'must be an address like "ops@example.com"' })
    .optional(),
  /** The key id of an external account binding, which some ACME authorities require. */
  acmeEabKeyId: z.string().min(1).optional(),
  /** A file with the HMAC key of that binding, in base64url as the authority gives it. */
  acmeEabKeyFile: z.string().min(1).optional(),
  /**
   * Addresses and networks of the proxies whose `X-Forwarded-For` header identifies the client in
   * logs.
   */
  trustedProxies: StringList.pipe(z.array(Network)).default([]),
  /** The node's URL path prefix, if the reverse proxy does not strip it. */
  pathPrefix: PathPrefix,
  /**
   * With `false`, anyone who reaches a loopback node, even through a reverse proxy, may read, deploy
   * and delete without a token. It has no effect with `hosts`, `public_url` or a public router.
   */
  requireTokens: z._default(boolean(), true),
  /** Allows anonymous reads on a node that otherwise requires tokens. */
  anonymousRead: z._default(boolean(), false),
  /**
   * Lets `release` tokens release new code although this node cannot isolate applications. That
   * code can read the node's keys, so whoever has such a token can become an administrator.
   */
  trustReleaseTokens: z._default(boolean(), false),
  /**
   * The HTTP authentication realm. Ivy and sbt send credentials only if their realm matches. Nexus
   * uses `Sonatype Nexus Repository Manager`.
   */
  realm: Realm.default('aether'),
  /**
   * A file with the initial admin token, which is otherwise generated and saved. It applies only
   * while the cluster has no administrator. The Linux package's default is
   * `/etc/aether/admin.token`.
   */
  adminTokenFile: AdminTokenFile.optional(),
  /**
   * The keep-alive timeout for idle connections. Must exceed the load balancer's timeout (Google's
   * 600 s, Oracle's 300 s, most others 60 s), or some requests are sent on a connection that is
   * closing.
   */
  idleSeconds: z._default(integer(120, 86_400), 620),
  /**
   * How long a stopping node still serves, so that load balancers notice that it is not ready. The
   * default is 7, or 0 if the node is the only member, or listens on loopback without `hosts`.
   */
  stopDelaySeconds: z.optional(integer(0, 3_600)),
  /**
   * Writes one log line for each request. Successful health probes, metrics scrapes and instance
   * reports are logged at level `debug`. A terminal shows only failed requests, unless this is set.
   */
  requestLog: z._default(boolean(), true),
  /** `debug`, `info`, `warn` or `error`. */
  logLevel: z.enum(['debug', 'info', 'warn', 'error']).default('info'),
  /**
   * Memory for frequently read files and their records. The default is a sixteenth of the machine's
   * or container's memory, up to 1 GiB. The cache uses memory only as it fills.
   */
  cacheBytesMax: z.optional(quantity(parseBytes, 'must be a size such as "128MB"')),
  /**
   * A PEM file with the certificate chain. A renewed certificate is reloaded within ten seconds.
   */
  tlsCertificate: z.string().optional(),
  /** A PEM file with the certificate's key. */
  tlsKey: z.string().optional(),
  /**
   * A file with the key that encrypts secrets at rest: at least 32 characters, the same on all
   * nodes, and outside the data directory. The Linux package's default is
   * `/etc/aether/encryption.key`.
   */
  encryptionKeyFile: z.string().min(1).optional(),
  /** The encryption key itself instead of a file, intended for `AETHER_ENCRYPTION_KEY`. */
  encryptionKey: z.unknown().optional(),
  /**
   * The key file to use if no other key is set. A single node creates it if it is missing. Compose
   * names a file in its `backup-key` volume.
   */
  defaultEncryptionKeyFile: z.string().min(1).optional(),
  /** A file with the previous key, during key rotation. */
  previousEncryptionKeyFile: z.string().min(1).optional(),
  /** The previous key itself instead of a file, intended for `AETHER_PREVIOUS_ENCRYPTION_KEY`. */
  previousEncryptionKey: z.unknown().optional(),
  /** The keys that sign and verify bundles for air-gapped networks. */
  mirror: z
    .strictObject({
      /** A file with the key that signs exported bundle parts. */
      signingKey: z.string().optional(),
      /** Trusted public keys. An imported part must be signed by one of these keys. */
      trustedKeys: z.array(PublicKey).default([]),
    })
    .prefault({}),
  /** `[services.<name>]`: service settings, as defined by each service's descriptor. */
  services: z.record(z.string(), z.record(z.string(), z.unknown())).default({}),
  /** The identity provider for single sign-on. */
  signIn: SignInSection.optional(),
  /** Scheduled backups. */
  backup: BackupSection.optional(),
  /** An object store for the content of large files. */
  storage: StorageSection.optional(),
  /** This node's cluster settings. */
  cluster: ClusterSection.optional(),
})

/** The setting names as spelled in the settings file. */
export const SETTING_NAMES = Object.keys(Settings.shape).map(snakeCase)

/**
 * Reads the settings from all four sources. An error names the source, the key, the given value and
 * the expected value.
 */
export function readConfig(
  flags: Flags,
  env: Variables,
  layout = PACKAGE_LAYOUT,
): Result<Config, ConfigRefusal> {
  const sources = GivenSettings.read(flags, env)
  return sources.ok ? validateConfig(sources.value, env, layout) : sources
}

/** Adds the defaults to the given settings, validates them, and reads the files that they name. */
export function validateConfig(
  sources: GivenSettings,
  env: Variables,
  layout = PACKAGE_LAYOUT,
): Result<Config, ConfigRefusal> {
  const packageDefaults = findPackageDefaults(sources, env, layout)
  const { values = {}, missingFiles = {} } = packageDefaults ?? {}
  const given = withDefaultKey(sources.withDefaults(values, "the package's default"))
  const names = SETTING_NAMES.filter((name) => !(name in missingFiles))
  const read = readSettings(Settings, given.pick(names))
  if (read.issues !== undefined) {
    return refuse(...read.issues.map((issue) => given.explain(issue, 'aether', SETTING_NAMES)))
  }
  const { cluster: section, ...nodeSettings } = read.value
  const hosts = new Set(nodeSettings.hosts)
  const publicHost = publicHostOf(nodeSettings)
  if (publicHost !== undefined) hosts.add(publicHost)
  const settings = { ...nodeSettings, hosts: [...hosts], packageDefaults }
  const { tlsCertificate, tlsKey } = settings
  if ((tlsCertificate === undefined) !== (tlsKey === undefined)) {
    const presentSetting = tlsKey === undefined ? 'tls_certificate' : 'tls_key'
    return refuse(
      given.locate('tls_certificate and tls_key must be set together', [presentSetting]),
    )
  }
  const httpsFault = findHttpsFault(settings)
  if (httpsFault !== undefined) return refuse(given.locate(httpsFault.detail, [httpsFault.setting]))
  const keys = readEncryptionKeys(settings)
  if (!keys.ok) return refuse(given.locate(keys.error.detail, [keys.error.setting]))
  const encryptionKeys = keys.value
  if (section === undefined) return ok({ ...settings, given, encryptionKeys, cluster: undefined })
  const cluster = readClusterConfig(section, given.path)
  if (cluster.ok) return ok({ ...settings, given, encryptionKeys, cluster: cluster.value })
  const { setting = '', detail } = cluster.error
  return refuse(given.locate(detail, ['cluster', setting]))
}

/** A slice to configure. `settings` is undefined if it has none, or has failed to load. */
type Configurable = { readonly name: string; readonly settings: SliceSettings | undefined }

/**
 * Validates each slice's settings, and returns the results by slice name. Settings that belong to
 * no slice are rejected, unless some slices could not be loaded. `sections` names the service
 * sections, which are validated elsewhere.
 */
export async function configureSlices(
  given: GivenSettings,
  slices: readonly Configurable[],
  areAllLoaded = true,
  sections: readonly string[] = [],
): Promise<Result<ReadonlyMap<string, unknown>, ConfigRefusal>> {
  const names = [
    ...SETTING_NAMES,
    ...sections,
    ...slices.flatMap(({ settings }) => settings?.names ?? []),
  ]
  const refusals = areAllLoaded ? given.unknownKeyErrors(names) : []
  const configurations = new Map<string, unknown>()
  for (const { name, settings } of slices) {
    if (settings === undefined) continue
    const { vendor, validate } = settings.schema['~standard']
    const checked = await validate(given.pick(settings.names))
    if (checked.issues === undefined) configurations.set(name, checked.value)
    else refusals.push(...checked.issues.map((issue) => given.explain(issue, vendor, names)))
  }
  return refusals.length === 0 ? ok(configurations) : refuse(...refusals)
}
