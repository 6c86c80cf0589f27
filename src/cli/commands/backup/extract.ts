/** `aether backup extract` copies artifacts from a backup into a folder, for `aether import`. */
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readdir, utimes } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import type { BackupDirectory, Damage } from '../../../backup/directory.driver.ts'
import { type Backup, type ListedBlob, listBlobs } from '../../../backup/index.ts'
import { BackupSelection } from '../../../backup/selection.driver.ts'
import { writeDurably } from '../../../base/durable-file.disk.ts'
import { showBytes } from '../../../base/quantity.ts'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount } from '../../../base/text.ts'
import { formatUtcSecond } from '../../../base/timestamp.ts'
import { badUsage, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import {
  type BackupFile,
  filesAmong,
  isEntryOf,
  parseLayout,
  parseSelector,
} from '../../../maven/index.ts'
import { warn } from '../../output/warn.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import {
  archiveAdvice,
  chooseBackups,
  damageLines,
  runBackupCommand,
  truncateLines,
} from './run.ts'

export type ExtractFlags = { readonly to: string; readonly backup?: string }

/** Extracts from the newest backup that has the target. Fails if anything of it may be missing. */
export async function extract(
  location: string,
  target: string,
  flags: ExtractFlags,
  session: Session,
): CommandOutcome {
  const selector = parseSelector(target)
  if (!selector.ok) return err(badUsage(selector.error.detail))
  const folder = resolve(session.environment.cwd, flags.to)
  return runBackupCommand(location, session, async (directory) => {
    if (existsSync(folder) && (await readdir(folder)).length > 0) {
      return err(refused(`${folder} is not empty`, 'Name a new or empty folder with --to.'))
    }
    const records = new BackupSelection(directory, (entry) =>
      isEntryOf(selector.value, session.repository, entry),
    )
    for (const id of (await chooseBackups(directory, flags.backup)).toReversed()) {
      const backup = await directory.readBackup(id)
      if (!backup.ok) {
        records.damage.set(backup.error.file, backup.error)
        continue
      }
      const extraction = new Extraction(directory, folder)
      await extraction.run(backup.value, records)
      if (extraction.files.length + extraction.lost.length === 0) continue
      return report(extraction, backup.value, [...records.damage.values()], flags.to, session)
    }
    const damage = [...records.damage.values()]
    const subject = flags.backup ? `the backup ${flags.backup}` : `the backups in ${directory.path}`
    const failure = refused(
      `${plain(target)} was not found in ${damage.length > 0 ? 'the readable parts of ' : ''}${subject}`,
      archiveAdvice(damage) ?? 'Check the spelling. The trash within a backup is not searched.',
    )
    return err({ ...failure, lines: damageLines(damage) })
  })
}

/** Writes one backup's files to `<folder>/<repository>/<path>`, each verified and with its date. */
class Extraction {
  readonly files: BackupFile[] = []
  readonly lost: BackupFile[] = []
  readonly damage: Damage[] = []
  readonly #directory: BackupDirectory
  readonly #folder: string

  constructor(directory: BackupDirectory, folder: string) {
    this.#directory = directory
    this.#folder = folder
  }

  async run({ sections }: Backup, records: BackupSelection): Promise<void> {
    const large: BackupFile[] = []
    await records.read(sections.records, async (entries) => {
      for (const file of filesAmong(entries)) {
        if (file.body === undefined) large.push(file)
        else await this.#write({ ...file, body: undefined }, [file.body])
      }
    })
    if (large.length === 0) return
    const pending = Map.groupBy(large, ({ sha256 }): string => sha256)
    const blobs = new BackupSelection(this.#directory, (entry) => pending.has(entry.partitionKey))
    await blobs.read(sections.blobs, async (entries) => {
      for (const blob of listBlobs(entries) ?? []) {
        for (const file of pending.get(blob.digest) ?? []) await this.#write(file, this.#read(blob))
        pending.delete(blob.digest)
      }
    })
    for (const files of pending.values()) this.lost.push(...files)
    if (pending.size > 0) this.damage.push(...blobs.damage.values())
  }

  async *#read({ chunks }: ListedBlob): AsyncGenerator<Uint8Array> {
    for (const { digest } of chunks) {
      const bytes = await this.#directory.readObject(digest)
      if (!bytes.ok) return void this.damage.push(bytes.error)
      yield bytes.value
    }
  }

  async #write(file: BackupFile, chunks: AsyncIterable<Uint8Array> | readonly Uint8Array[]) {
    const path = join(this.#folder, file.repository, file.path)
    const mismatch = new Error('the content does not match its checksum')
    async function* verified() {
      const hash = createHash('sha256')
      for await (const chunk of chunks) {
        hash.update(chunk)
        yield chunk
      }
      if (hash.digest('hex') !== file.sha256) throw mismatch
    }
    await mkdir(dirname(path), { recursive: true })
    try {
      await writeDurably(path, verified())
      await utimes(path, new Date(), new Date(file.timeMs))
      this.files.push(file)
    } catch (error) {
      if (error !== mismatch) throw error
      this.lost.push(file)
    }
  }
}

function report(
  { files, lost, damage: ofBlobs }: Extraction,
  backup: Backup,
  ofRecords: readonly Damage[],
  folder: string,
  session: Session,
) {
  const damage = [...ofBlobs, ...ofRecords]
  const nameOf = ({ repository, path }: BackupFile) => `${repository}/${path}`
  const bytes = files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
  const data = { backup: backup.id, bytes, files: files.map(nameOf).sort(), lost: lost.map(nameOf) }
  const summary = `Extracted ${showCount(files.length, 'file')} (${showBytes(bytes)}) from the backup ${backup.id} of ${formatUtcSecond(backup.createdMs)} UTC.`
  if (lost.length + damage.length > 0) {
    const next =
      archiveAdvice(damage) ?? 'Try an older backup with --backup <id>, and a new folder.'
    const failure = refused('the backup is damaged, so files may be missing', next)
    const unreadable = truncateLines(data.lost.map((name) => `  ${plain(name)} is unreadable`))
    return err({ ...failure, data, lines: [summary, ...unreadable, ...damageLines(damage)] })
  }
  if (backup.unreadableRecords.length > 0) {
    warn(
      session,
      'this backup lacks files that were damaged on the server: see aether backup verify',
    )
  }
  const commands = [...Map.groupBy(files, ({ repository }) => repository)].map(([name, own]) => {
    // An import skips what was imported before and then deleted, as after a migration. Only a raw
    // file can really be overwritten, so that is left to the user.
    const hasRawFiles = own.some(({ path }) => parseLayout(path).kind === 'other')
    const quotedFlags =
      (own[0]?.isCached ? ' --as-cached' : '') + (hasRawFiles ? '' : ' --overwrite')
    return `  aether import ${shellWord(join(folder, name))} --repository ${shellWord(name)}${quotedFlags}`
  })
  const listed = truncateLines(data.files.map((name) => `  ${plain(name)}`))
  return ok({ data, text: [summary, ...listed, 'To put them back:', ...commands].join('\n') })
}
