/** Writes the settings, keys and enrollment with which a node becomes part of a cluster. */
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
import { formatToml, TomlFile } from '../../base/toml.ts'
import { type Enrollment, enroll } from '../../cluster/membership/enrollment.disk.ts'
import { type Address, formatAddress } from '../../cluster/wire/index.ts'
import { isSameName } from '../../slice/index.ts'
import { localDisk } from '../../storage/disk.ts'
import { isLoopback } from '../access/guard.ts'
import { type Config, readConfig } from '../config/config.ts'
import { asOwner, makeOwnedDirectory, type Owner, ownerOf } from '../config/file-owner.ts'
import { isTable, type SettingValues } from '../config/shared-settings.ts'
import { type LocalNode, settingsPathOf } from '../config/systemd-unit.ts'
import type { Keys } from './messages.ts'

/** A node's place in its cluster. */
export type Place = {
  readonly cluster: string
  readonly id: string
  readonly address: Address
  readonly listen: Address
  readonly enrollment: Enrollment
  /** The names under which clients reach the node, unless its settings have some. */
  readonly hosts: readonly string[]
  /** Copied from a member, unless the node's settings have them. */
  readonly settings?: SettingValues
  readonly keys: Keys
}

export type WrittenSettings = {
  readonly config: string
  readonly data: string
  readonly keyFiles: readonly string[]
  /** Whether the systemd unit runs this node. */
  readonly isUnit: boolean
  /** Whether the node listened on loopback alone, and now takes requests from other machines. */
  readonly isOpened: boolean
}

type KeyFile = (name: string, key: string | undefined) => string | undefined

/** The keys of `[cluster]` that `write` sets or removes. Others, such as `zone`, are kept. */
const PLACE_KEYS = [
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

/** The settings of a node that is to found or join a cluster. What its operator wrote is kept. */
export class SettingsFile {
  readonly path: string
  /** With the flags and variables. */
  readonly config: Config
  readonly #node: LocalNode
  readonly #before: Buffer | undefined
  readonly #file: Pick<TomlFile, 'table' | 'textWithout'>
  readonly #owner: Owner | undefined

  /** Checks all that `write` needs. Throws an AetherError or the system's error. */
  constructor(node: LocalNode) {
    this.#node = node
    this.path = settingsPathOf(node)
    this.#before = existsSync(this.path) ? readFileSync(this.path) : undefined
    this.config = this.read()
    const file = this.#before && TomlFile.read(this.#before)
    this.#file = file?.ok ? file.value : { table: {}, textWithout: () => '' }
    this.#owner = node.unitUser ?? ownerOf(this.config.data, dirname(this.path))
    this.#check()
  }

  /** Whether the settings have this key or section, in the file or elsewhere. */
  has(name: string): boolean {
    return Object.keys(this.config.given.pick([name])).length > 0
  }

  /** Whether a join replaces the encryption key: that of an earlier membership, or of the package. */
  get hasReplaceableKey(): boolean {
    const isGenerated = this.config.cluster !== undefined || this.#node.unitUser !== undefined
    return isGenerated && 'encryption_key_file' in this.#file.table
  }

  /** Reads the settings as they are now. */
  read(): Config {
    const path = existsSync(this.path) ? this.path : devNull
    const config = readConfig({ ...this.#node.flags, config: path }, this.#node.env)
    if (!config.ok) throw new AetherError('settings-refused', config.error.detail, '')
    return config.value
  }

  /** Changes nothing unless the result is valid. Rejects as the constructor throws. */
  async write(place: Place): Promise<WrittenSettings> {
    const made: string[] = []
    const keyFiles: string[] = []
    const create = (path: string, content: string | Buffer) => {
      writeDurablySync(path, content, { mode: 0o600, owner: ifRoot(this.#owner) })
      made.push(path)
    }
    const keyFile: KeyFile = (name, key) => {
      if (key === undefined) return undefined
      const content = Buffer.from(`${key}\n`, 'latin1')
      const path = pathFor(join(dirname(this.path), name), content)
      if (!existsSync(path)) create(path, content)
      keyFiles.push(path)
      return path
    }
    const isOpened = !this.has('host') && !isLoopback(place.address.host)
    try {
      const text = this.#textFor(place, isOpened, keyFile)
      if (this.#before === undefined) create(this.path, text)
      else replaceContent(this.path, text)
      const { data } = this.read()
      // Last, since a waiting node starts as soon as it finds the enrollment.
      makeOwnedDirectory(data, this.#owner)
      await asOwner(ownerOf(data), () => enroll(localDisk, data, place.enrollment))
      const isUnit = this.#node.unitUser !== undefined
      return { config: this.path, data, keyFiles, isOpened, isUnit }
    } catch (cause) {
      for (const path of made) rmSync(path)
      if (this.#before !== undefined) replaceContent(this.path, this.#before)
      throw cause
    }
  }

  #check(): void {
    const { data } = this.config
    const variables = PLACE_KEYS.map((key) => `AETHER_CLUSTER_${key.toUpperCase()}`)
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
      const written = this.#file.table[name]
      if (value === undefined || written === undefined) continue
      if (value === (name === 'data' ? resolve(`${written}`) : written)) continue
      const message = `${this.path} has ${name} = ${JSON.stringify(written)}`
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

  get #flags(): SettingValues {
    const { data, port } = this.#node.flags
    return { data: data && this.config.data, port }
  }

  #textFor(place: Place, isOpened: boolean, keyFile: KeyFile): string {
    const { listen, hosts, keys, enrollment } = place
    const flags = Object.entries(this.#flags).filter(([name]) => !(name in this.#file.table))
    const copied = Object.entries(place.settings ?? {}).filter(([name]) => !this.has(name))
    const replacesKey = enrollment.kind === 'join' && this.hasReplaceableKey
    // In TOML a key after a section would belong to that section.
    const top = linesOf({
      ...Object.fromEntries(flags),
      host: isOpened ? listen.host : undefined,
      hosts: this.has('hosts') || hosts.length === 0 ? undefined : hosts,
      ...Object.fromEntries(copied.filter(([, value]) => !isTable(value))),
      ...((replacesKey || this.config.encryptionKeys === undefined) && {
        encryption_key_file: keyFile('encryption.key', keys.encryptionKey),
        previous_encryption_key_file: keyFile('previous.key', keys.previousEncryptionKey),
      }),
    })
    const replaced = ['cluster', ...(replacesKey ? ENCRYPTION_KEY_FILES : [])]
    // The cluster has its administrator, so the token that the package generated has no effect.
    if (replacesKey && this.config.cluster === undefined) replaced.push('admin_token_file')
    const own = this.#file.textWithout((key) => isAmong(replaced, key)).trim()
    const sections = formatToml({
      ...Object.fromEntries(copied.filter(([, value]) => isTable(value))),
      cluster: this.#sectionFor(place, keyFile),
    })
    return `${[top, own, sections].filter((part) => part !== '').join('\n\n')}\n`
  }

  #sectionFor({ cluster, id, address, listen, keys }: Place, keyFile: KeyFile): SettingValues {
    const [, before] =
      Object.entries(this.#file.table).find(([key]) => isSameName(key, 'cluster')) ?? []
    const kept = Object.entries(before ?? {}).filter(([key]) => !isAmong(PLACE_KEYS, key))
    const advertise = formatAddress(address)
    return {
      name: cluster,
      id,
      advertise,
      listen: formatAddress(listen) === advertise ? undefined : formatAddress(listen),
      secret_file: keyFile('cluster.secret', keys.secret),
      previous_secret_file: keyFile('previous.secret', keys.previousSecret),
      ...Object.fromEntries(kept),
    }
  }
}

function isAmong(names: readonly string[], key: string): boolean {
  return names.some((name) => isSameName(name, key))
}

/** Keeps the file's mode and owner, and a symbolic link to it. */
export function replaceContent(path: string, content: string | Buffer): void {
  const file = statSync(path)
  writeDurablySync(realpathSync(path), content, { mode: file.mode, owner: ifRoot(file) })
}

/** Only root may give a file away. */
function ifRoot(owner: Owner | undefined): Owner | undefined {
  return process.getuid?.() === 0 ? owner : undefined
}

/** Checks the nearest existing parent of a path that is missing. */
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

/** Texts, numbers and their lists are the same in JSON and in TOML. */
function linesOf(settings: SettingValues): string {
  return Object.entries(settings)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name} = ${JSON.stringify(value)}`)
    .join('\n')
}

/** `wanted`, or a name with a number if that has other content: no key is ever overwritten. */
function pathFor(wanted: string, content: Buffer): string {
  const { dir, name, ext } = parse(wanted)
  for (let number = 1; ; number++) {
    const path = number === 1 ? wanted : join(dir, `${name}-${number}${ext}`)
    if (!existsSync(path) || readFileSync(path).equals(content)) return path
  }
}
