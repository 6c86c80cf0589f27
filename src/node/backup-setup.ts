/**
 * Implements `aether backup setup`: prepares the destination and the key on the node's machine, and
 * writes the `[backup]` section.
 */
import { spawnSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { type BackupDirectory, FOLDERS } from '../backup/directory.driver.ts'
import { isInside } from '../backup/files.disk.ts'
import { addMark, backupFailure, removeMark } from '../backup/index.ts'
import { BackupKey } from '../backup/key.disk.ts'
import { openBackups } from '../backup/open.driver.ts'
import { PARTIAL } from '../backup/storage.disk.ts'
import { writeDurablySync } from '../base/durable-file.disk.ts'
import { AetherError } from '../base/fault.ts'
import { shellWord } from '../base/shell-word.ts'
import { formatToml, TomlFile, withoutExcerpt } from '../base/toml.ts'
import { isSameName } from '../slice/index.ts'
import { isS3Url } from '../storage/s3-client/index.ts'
import { type BackupSchedule, readBackupSection } from './config/backup-section.ts'
import { containsData } from './config/data-directory.ts'
import {
  asOwner,
  describeCurrentUser,
  findNonRootOwner,
  makeOwnedDirectory,
  type Owner,
} from './config/file-owner.ts'
import { type LocalNode, resolveDataDirectory, settingsPathOf } from './config/systemd-unit.ts'
import { enterUnit } from './config/unit-user.ts'
import { isAccessDenied, writeProblem } from './file-access.ts'
import { replaceContent } from './joining/settings-file.ts'

export type BackupTarget = {
  /** A path, or `s3://bucket/prefix`. */
  readonly destination: string
  /**
   * Key file path. Defaults to the configured key file, or to a new key beside the settings file.
   */
  readonly keyFile: string | undefined
  /** Whether the destination has backups, and the caller has their key. */
  readonly hasKey: boolean
}

export type BackupSetup = {
  /** Path of the settings file. */
  readonly config: string
  readonly schedule: BackupSchedule
  readonly key: { readonly id: string; readonly isNew: boolean }
  readonly hadBackups: boolean
  /** Whether the settings already named this destination and key. */
  readonly wasConfigured: boolean
  readonly isOnDataDisk: boolean
}

/**
 * Writes `[backup]` after checking that the node's user can write to the destination and read the
 * key. Under the systemd unit, this process switches to that user. Rejects with an AetherError or a
 * system error.
 */
export async function setUpBackups(
  target: BackupTarget,
  localNode: LocalNode,
): Promise<BackupSetup> {
  const { destination } = target
  const directory = isS3Url(destination) ? destination : resolve(localNode.cwd, destination)
  const chown = target.hasKey ? chownBackups : chownIfEmpty
  const node = enterUnit(localNode, { prepare: (user) => chown(directory, user) })
  const config = settingsPathOf(node)
  const data = resolveDataDirectory(node)
  requireNode(node, config, data)
  const configured = existsSync(config) ? readSchedule(config, node.cwd) : undefined
  const namedKey = target.keyFile && resolve(localNode.cwd, target.keyFile)
  const keyFile = namedKey || configured?.keyFile || join(dirname(config), 'backup.key')
  await requireSeparate(directory, keyFile, data)

  // Root may also set up a node that another user starts manually, without systemd.
  const owner = node.unitUser ?? findNonRootOwner(data, dirname(config))
  if (owner !== undefined) chown(directory, owner)
  const { key, hadBackups } = await asOwner(owner, async () => {
    using backups = await openBackups(directory, node.cwd)
    await requireWritable(backups)
    const key = await readOrCreateKey(backups, keyFile)
    const hadBackups = (await backups.ids()).length > 0
    await removeMark(backups.storage, '.substitute')
    if (!hadBackups) await addMark(backups.storage, '.accepted')
    return { key, hadBackups }
  })
  // A container's settings are read-only, but already have the section after a restore.
  const isConfigured = configured?.directory === directory && configured.keyFile === keyFile
  if (!isConfigured) writeSection(config, { directory, key_file: keyFile }, owner)
  const schedule = readSchedule(config, node.cwd)
  if (schedule === undefined) throw new Error(`${config} has no [backup] after it was written`)
  const isOnDataDisk =
    !isS3Url(directory) && existsSync(data) && statSync(directory).dev === statSync(data).dev
  return { config, schedule, key, hadBackups, wasConfigured: isConfigured, isOnDataDisk }
}

/** Transfers a new or empty directory to the node's user. A non-empty directory keeps its owner. */
function chownIfEmpty(directory: string, owner: Owner): void {
  if (isS3Url(directory) || process.getuid?.() !== 0) return
  try {
    const names = existsSync(directory) ? readdirSync(directory) : []
    if (names.every((name) => name === 'lost+found')) makeOwnedDirectory(directory, owner)
  } catch {
    // A network share may deny root but allow the node's user. The later write test checks that.
  }
}

/**
 * Transfers existing backups to the node's user, whose uid may differ from that on the lost
 * machine. Other files keep their owner. The later write test reports a failure.
 */
function chownBackups(directory: string, { uid, gid }: Owner): void {
  if (process.getuid?.() !== 0) return
  const owner = `${uid}:${gid}`
  // Unlike a walk by paths, `chown` cannot be redirected by a symlink that appears meanwhile.
  spawnSync('chown', ['-RPh', owner, ...FOLDERS], { cwd: directory, stdio: 'ignore' })
  spawnSync('chown', [owner, '.'], { cwd: directory, stdio: 'ignore' })
}

/**
 * Throws unless the command identifies a node. A settings file created elsewhere would never be
 * read.
 */
function requireNode({ flags, env, cwd, unitUser }: LocalNode, config: string, data: string): void {
  const isNodeSpecified = flags.config || env['AETHER_CONFIG'] || unitUser !== undefined
  if (isNodeSpecified || existsSync(config) || containsData(data)) return
  throw new AetherError(
    'settings-refused',
    `${cwd} contains neither the settings nor the data of a node`,
    "Run this on the server: with sudo for the systemd service, and otherwise in the node's working directory. Or specify the node's settings file with --config <file>.",
  )
}

function readSchedule(config: string, cwd: string): BackupSchedule | undefined {
  const read = readBackupSection(config, cwd)
  if (read.ok) return read.value
  throw new AetherError('settings-refused', read.error.detail, '')
}

/** Parses the settings file. Returns undefined if it does not exist. */
function readSettingsFile(config: string): TomlFile | undefined {
  if (!existsSync(config)) return undefined
  const parsed = TomlFile.read(readFileSync(config))
  if (parsed.ok) return parsed.value
  throw new AetherError('settings-refused', withoutExcerpt(parsed.error), '')
}

/** Throws if the backups are in the data directory, or the key is in either directory. */
async function requireSeparate(directory: string, keyFile: string, data: string): Promise<void> {
  const isOnDisk = !isS3Url(directory)
  if (isOnDisk && (await isInside(join(directory, PARTIAL), data))) {
    throw backupFailure(
      `${directory} is inside the data directory, and would be lost with it`,
      'Specify a directory on another disk, or s3://bucket/prefix.',
    )
  }
  for (const other of isOnDisk ? [directory, data] : [data]) {
    if (!(await isInside(keyFile, other))) continue
    throw backupFailure(
      `the key file ${keyFile} must not be inside ${other}`,
      'Specify another directory, or another key file with --key <file>.',
    )
  }
}

async function requireWritable(backups: BackupDirectory): Promise<void> {
  const probe = `${PARTIAL}/${randomUUID()}`
  try {
    await backups.prepare()
    await backups.storage.touch(probe, 'aether backup setup', { mustExist: false })
    await backups.storage.remove(probe)
  } catch (cause) {
    if (!isAccessDenied(cause)) throw cause
    const problem = [backups.path, join(backups.path, PARTIAL)].map(writeProblem).find(Boolean)
    const owner = `${process.geteuid?.()}:${process.getegid?.()}`
    throw backupFailure(
      problem ?? `${describeCurrentUser()} cannot write to ${backups.path}`,
      `The settings were not changed. If the directory holds only this server's backups, run as root: chown -R ${shellWord(owner)} ${shellWord(backups.path)}`,
    )
  }
}

/** Reads or creates the key. All backups in a directory must use the same key. */
async function readOrCreateKey(
  backups: BackupDirectory,
  keyFile: string,
): Promise<BackupSetup['key']> {
  const existingKey = await BackupKey.read(keyFile)
  const keyIds = await backups.keyIds()
  if (keyIds.length > 0 && !keyIds.some((id) => id === existingKey?.id)) {
    const keyState = existingKey === undefined ? 'does not exist' : `has the key ${existingKey.id}`
    throw backupFailure(
      `the backups in ${backups.path} require the key ${keyIds[0]}, but ${keyFile} ${keyState}`,
      'Specify the matching key file with --key <file>, or use a new directory.',
    )
  }
  const { id } = existingKey ?? (await createKey(keyFile))
  return { id, isNew: existingKey === undefined }
}

async function createKey(keyFile: string): Promise<BackupKey> {
  try {
    return await BackupKey.create(keyFile)
  } catch (cause) {
    if (!isAccessDenied(cause)) throw cause
    throw backupFailure(
      `${describeCurrentUser()} cannot create the key file ${keyFile}`,
      'Specify another file with --key <file>. With Docker Compose, uncomment [backup] in deploy/settings/aether.toml instead.',
    )
  }
}

/** Sets `paths` in `[backup]`, preserving the section's other keys and the rest of the file. */
function writeSection(
  config: string,
  paths: Readonly<Record<string, string>>,
  owner: Owner | undefined,
): void {
  const file = readSettingsFile(config)
  const isBackup = (key: string) => isSameName(key, 'backup')
  const sections = Object.entries(file?.table ?? {})
  const [, oldSection] = sections.find(([key]) => isBackup(key)) ?? []
  const isReplaced = (key: string) => Object.keys(paths).some((name) => isSameName(key, name))
  const kept = Object.entries(oldSection ?? {}).filter(([key]) => !isReplaced(key))
  const section = formatToml({ backup: { ...paths, ...Object.fromEntries(kept) } })
  const otherText = file?.textWithout(isBackup).trim() ?? ''
  const text = `${otherText}\n\n${section}\n`.trimStart()
  try {
    const isRoot = process.getuid?.() === 0
    if (file !== undefined) replaceContent(config, text)
    else writeDurablySync(config, text, { mode: 0o600, owner: isRoot ? owner : undefined })
  } catch (cause) {
    if (!isAccessDenied(cause)) throw cause
    const next = `The destination and the key are ready. Add this to the file yourself:\n${section}`
    throw backupFailure(`${describeCurrentUser()} cannot write to ${config}`, next)
  }
}
