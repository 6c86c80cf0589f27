/** Writes the settings, keys and enrollment that make a node part of a cluster. */
import {
  accessSync,
  constants,
  existsSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
} from 'node:fs'
import { devNull } from 'node:os'
import { dirname, join, parse, resolve, sep } from 'node:path'
import { writeDurablySync } from '../../base/durable-file.disk.ts'
import { AetherError } from '../../base/fault.ts'
import { isLoopback } from '../../base/loopback.ts'
import { formatToml, TomlFile } from '../../base/toml.ts'
import { type Enrollment, enroll } from '../../cluster/membership/enrollment.disk.ts'
import { type Address, formatAddress } from '../../cluster/wire/index.ts'
import { isSameName } from '../../slice/index.ts'
import { localDisk } from '../../storage/disk.ts'
import { type Config, validateConfig } from '../config/config.ts'
import { asOwner, findNonRootOwner, makeOwnedDirectory, type Owner } from '../config/file-owner.ts'
import { GivenSettings } from '../config/given.ts'
import { generateSecret, setPackageDefaults } from '../config/package-defaults.ts'
import { isTable, type SettingValues } from '../config/shared-settings.ts'
import { type LocalNode, settingsPathOf } from '../config/systemd-unit.ts'
import type { Keys } from './messages.ts'

/** A node's identity, addresses and keys in its cluster. */
export type ClusterMembership = {
  readonly cluster: string
  readonly id: string
  readonly address: Address
  readonly listen: Address
  /** Replaces the zone in the file, if given. */
  readonly zone?: string | undefined
  readonly enrollment: Enrollment
  /** Host names at which clients reach the node. Ignored if `hosts` is already set. */
  readonly hosts: readonly string[]
  /** Settings copied from a member. Existing settings take precedence. */
  readonly settings?: SettingValues
  readonly keys: Keys
}

export type WrittenSettings = {
  readonly config: string
  readonly data: string
  readonly keyFiles: readonly string[]
  /** Whether the systemd unit runs this node. */
  readonly isUnit: boolean
  /**
   * Whether the node listened only on loopback before, and will accept requests from other
   * machines.
   */
  readonly isOpened: boolean
}

type WriteKeyFile = (name: string, key: string | undefined) => string | undefined

/** Keys of `[cluster]` that `write` sets or removes. Other keys, such as `zone`, are kept. */
const MANAGED_KEYS = [
  'name',
  'id',
  'advertise',
  'listen',
  'secret_file',
  'previous_secret_file',
  'join',
  'auto_join',
  'peers',
]

const ENCRYPTION_KEY_FILES = ['encryption_key_file', 'previous_encryption_key_file']

/**
 * The settings file of a node that is founding or joining a cluster. The operator's content is
 * preserved.
 */
export class SettingsFile {
  readonly path: string
  /** The effective settings before `write`, including flags and environment variables. */
  readonly config: Config
  readonly #node: LocalNode
  readonly #originalContent: Buffer | undefined
  readonly #file: Pick<TomlFile, 'table' | 'textWithout'>
  readonly #owner: Owner | undefined

  /** Checks all preconditions of `write`. Throws an AetherError or a system error. */
  constructor(node: LocalNode) {
    this.#node = node
    this.path = settingsPathOf(node)
    this.#originalContent = existsSync(this.path) ? readFileSync(this.path) : undefined
    this.config = this.read()
    const file = this.#originalContent && TomlFile.read(this.#originalContent)
    this.#file = file?.ok ? file.value : { table: {}, textWithout: () => '' }
    this.#owner = node.unitUser ?? findNonRootOwner(this.config.data, dirname(this.path))
    this.#checkPreconditions()
  }

  /** Reports whether the file, a variable or a flag set the key or section before `write`. */
  has(name: string): boolean {
    return Object.keys(this.config.given.pick([name])).length > 0
  }

  /**
   * Reports whether joining may replace the encryption key, because an earlier membership or the
   * Linux package generated it.
   */
  get hasReplaceableKey(): boolean {
    const isGenerated = this.config.cluster !== undefined || this.#node.unitUser !== undefined
    const settings = { ...this.config.packageDefaults?.values, ...this.#file.table }
    return isGenerated && 'encryption_key_file' in settings
  }

  /** Reads the current settings. */
  read(): Config {
    const path = existsSync(this.path) ? this.path : devNull
    const { flags, env } = this.#node
    const given = GivenSettings.read({ ...flags, config: path }, env)
    const config = given.ok ? validateConfig(withoutIncompleteSection(given.value), env) : given
    if (!config.ok) throw new AetherError('settings-refused', config.error.detail, '')
    return config.value
  }

  /**
   * Writes the settings, keys and enrollment, and rolls back on failure. Rejects with an
   * AetherError or a system error.
   */
  async write(membership: ClusterMembership): Promise<WrittenSettings> {
    const createdPaths: string[] = []
    const keyFiles: string[] = []
    const create = (path: string, content: string | Buffer) => {
      writeDurablySync(path, content, { mode: 0o600, owner: ifRoot(this.#owner) })
      createdPaths.push(path)
    }
    const writeKeyFile: WriteKeyFile = (name, key) => {
      if (key === undefined) return undefined
      const content = Buffer.from(`${key}\n`, 'latin1')
      const path = chooseKeyFilePath(join(dirname(this.path), name), content)
      if (!existsSync(path)) create(path, content)
      keyFiles.push(path)
      return path
    }
    const isOpened = this.#opensToNetwork(membership)
    const isFounder = membership.enrollment.kind === 'found'
    try {
      if (isFounder) keyFiles.push(...this.#createPackageFiles(create))
      const text = this.#render(membership, writeKeyFile)
      if (this.#originalContent === undefined) create(this.path, text)
      else replaceContent(this.path, text)
      const { data } = this.read()
      if (!isFounder) setPackageDefaults(data, false)
      // Enroll last, because a waiting node starts as soon as it finds the enrollment.
      makeOwnedDirectory(data, this.#owner)
      await asOwner(findNonRootOwner(data), () => enroll(localDisk, data, membership.enrollment))
      const isUnit = this.#node.unitUser !== undefined
      return { config: this.path, data, keyFiles, isOpened, isUnit }
    } catch (cause) {
      for (const path of createdPaths) rmSync(path)
      if (this.#originalContent !== undefined) replaceContent(this.path, this.#originalContent)
      throw cause
    }
  }

  /**
   * Creates the files that the package's node would create at its first start. Returns the path of
   * its encryption key, if it has one.
   */
  #createPackageFiles(create: (path: string, content: string) => void): string[] {
    const { packageDefaults, encryptionKeyFile } = this.config
    if (packageDefaults === undefined) return []
    const { missingFiles } = packageDefaults
    for (const [name, path] of Object.entries(missingFiles))
      create(path, `${generateSecret(name)}\n`)
    const keyFile = encryptionKeyFile ?? missingFiles['encryption_key_file']
    return keyFile === undefined ? [] : [keyFile]
  }

  /** Reports whether `host` must be set, because no other machine could reach the node otherwise. */
  #opensToNetwork({ address, settings }: ClusterMembership): boolean {
    const autoHttps = this.has('auto_https') ? this.config.autoHttps : settings?.['auto_https']
    return !this.has('host') && !isLoopback(address.host) && `${autoHttps}`.toLowerCase() !== 'true'
  }

  #checkPreconditions(): void {
    const { data } = this.config
    const variables = MANAGED_KEYS.map((key) => `AETHER_CLUSTER_${key.toUpperCase()}`)
    const variable = variables.find((name) => this.#node.env[name])
    if (variable !== undefined) {
      const message = `${variable} would override the settings that this command writes`
      throw new AetherError(
        'settings-refused',
        message,
        "Unset that variable, both in this shell and in the node's environment.",
      )
    }
    for (const [name, value] of Object.entries(this.#flags)) {
      const fileValue = this.#file.table[name]
      if (value === undefined || fileValue === undefined) continue
      const normalized = name === 'data' ? resolve(`${fileValue}`) : fileValue
      if (value === normalized) continue
      const message = `${this.path} has ${name} = ${JSON.stringify(fileValue)}`
      throw new AetherError(
        'settings-refused',
        message,
        `Change ${name} in that file, or omit --${name}.`,
      )
    }
    if (this.path.startsWith(data + sep)) {
      throw new AetherError(
        'settings-refused',
        `${this.path} is inside the data directory. The cluster keys are written next to this file, ` +
          'so they would be in every copy of the data directory',
        'Use --config to specify a configuration file outside the data directory.',
      )
    }
    accessSync(dirname(this.path), constants.F_OK)
    for (const path of [dirname(this.path), this.path, data]) checkWritable(path)
  }

  /** The values of `--data`, as an absolute path, and `--port`. An unset flag is undefined. */
  get #flags(): SettingValues {
    const { data, port } = this.#node.flags
    return { data: data && this.config.data, port }
  }

  /** Returns the new file content, and writes the key files that it refers to. */
  #render(membership: ClusterMembership, writeKeyFile: WriteKeyFile): string {
    const { listen, hosts, keys, enrollment } = membership
    const flags = Object.entries(this.#flags).filter(([name]) => !(name in this.#file.table))
    const copied = Object.entries(membership.settings ?? {}).filter(([name]) => !this.has(name))
    const replacesKey = enrollment.kind === 'join' && this.hasReplaceableKey
    const writesKey =
      replacesKey || !(this.has('encryption_key_file') || this.has('encryption_key'))
    const replaced = ['cluster', ...(replacesKey ? ENCRYPTION_KEY_FILES : [])]
    // The cluster already has an administrator, so the token that the package generated is unused.
    if (replacesKey && this.config.cluster === undefined) replaced.push('admin_token_file')
    // A member with an empty data directory gets no defaults, so they become explicit.
    const defaults = enrollment.kind === 'found' ? this.config.packageDefaults?.values : undefined
    // Top-level keys go first: in TOML, a key after a section header belongs to that section.
    const topLevel = formatLines({
      ...Object.fromEntries(flags),
      ...defaults,
      host: this.#opensToNetwork(membership) ? listen.host : undefined,
      hosts: this.has('hosts') || hosts.length === 0 ? undefined : hosts,
      ...Object.fromEntries(copied.filter(([, value]) => !isTable(value))),
      ...(writesKey && {
        encryption_key_file: writeKeyFile('encryption.key', keys.encryptionKey),
        previous_encryption_key_file: writeKeyFile('previous.key', keys.previousEncryptionKey),
      }),
    })
    const preserved = this.#file.textWithout((key) => isAmong(replaced, key)).trim()
    const sections = formatToml({
      ...Object.fromEntries(copied.filter(([, value]) => isTable(value))),
      cluster: this.#clusterSection(membership, writeKeyFile),
    })
    const parts = [topLevel, preserved, sections].filter((part) => part !== '')
    return `${parts.join('\n\n')}\n`
  }

  #clusterSection(
    { cluster, id, address, listen, zone, keys }: ClusterMembership,
    writeKeyFile: WriteKeyFile,
  ): SettingValues {
    const [, oldSection] =
      Object.entries(this.#file.table).find(([key]) => isSameName(key, 'cluster')) ?? []
    const kept = Object.entries(oldSection ?? {}).filter(([key]) => !isAmong(MANAGED_KEYS, key))
    const advertise = formatAddress(address)
    return {
      name: cluster,
      id,
      advertise,
      listen: formatAddress(listen) === advertise ? undefined : formatAddress(listen),
      secret_file: writeKeyFile('cluster.secret', keys.secret),
      previous_secret_file: writeKeyFile('previous.secret', keys.previousSecret),
      ...Object.fromEntries(kept),
      ...(zone !== undefined && { zone }),
    }
  }
}

/**
 * Drops a `[cluster]` section that has only keys such as `zone`. It is validated once `write` has
 * completed it.
 */
function withoutIncompleteSection(given: GivenSettings): GivenSettings {
  const [section] = Object.values(given.pick(['cluster']))
  const isIncomplete =
    isTable(section) && !Object.keys(section).some((key) => isAmong(MANAGED_KEYS, key))
  return isIncomplete ? given.without('cluster') : given
}

function isAmong(names: readonly string[], key: string): boolean {
  return names.some((name) => isSameName(name, key))
}

/** Replaces a file's content, preserving its mode, its owner and any symbolic link to it. */
export function replaceContent(path: string, content: string | Buffer): void {
  const file = statSync(path)
  writeDurablySync(realpathSync(path), content, { mode: file.mode, owner: ifRoot(file) })
}

/** Returns `owner` if this process is root, since only root can change a file's owner. */
function ifRoot(owner: Owner | undefined): Owner | undefined {
  return process.getuid?.() === 0 ? owner : undefined
}

/** Throws if `path` is not writable. For a missing path, checks the nearest existing parent. */
function checkWritable(path: string): void {
  let existing = path
  while (!existsSync(existing)) existing = dirname(existing)
  try {
    accessSync(existing, constants.W_OK)
  } catch (cause) {
    const next = "Run the command with sudo. The new files will still be owned by the node's user."
    throw new AetherError('disk-failed', `this user cannot write to ${existing}`, next, cause)
  }
}

/**
 * Formats settings as TOML lines. Strings, numbers and their arrays have the same syntax as in
 * JSON.
 */
function formatLines(settings: SettingValues): string {
  return Object.entries(settings)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name} = ${JSON.stringify(value)}`)
    .join('\n')
}

/**
 * Returns `preferred`, or a numbered variant if that file has other content. Keys are never
 * overwritten.
 */
function chooseKeyFilePath(preferred: string, content: Buffer): string {
  const { dir, name, ext } = parse(preferred)
  for (let number = 1; ; number++) {
    const path = number === 1 ? preferred : join(dir, `${name}-${number}${ext}`)
    if (!existsSync(path) || readFileSync(path).equals(content)) return path
  }
}
