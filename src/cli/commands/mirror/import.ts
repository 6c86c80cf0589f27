import {
  examinePart,
  importPart as importMethod,
  listMissing,
  type PartPreview,
} from '../../../api-types/mirror.ts'
import { addRepository, changeRepository } from '../../../api-types/repositories.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount, showNumber } from '../../../base/text.ts'
import { ADVISORIES, frameHead, inBlocks, nameOf, SET } from '../../../bundle-format/index.ts'
import { callRepository, repositoryUrl } from '../../../client/api.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { fetchPublicUrl } from '../../../client/public-url.ts'
import { type Part, withPart } from '../../../mirror/part.ts'
import { Progress } from '../../output/progress.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

type ImportedPart = {
  readonly path: string
  readonly site: string
  readonly files: number
  /** Number of files that were new to the server. */
  readonly taken: number
  readonly refused: PartPreview['refused']
  readonly withdrawn: readonly string[]
  /** Files on the server that the part withdrew, and that were moved to the trash. */
  readonly removed: readonly string[]
  /** Warnings about data that a new repository inherits from a removed one with the same name. */
  readonly warnings: readonly string[]
  /** Proxy repositories of the part's files that still query their upstreams. */
  readonly online: readonly string[]
  /** Whether builds may have cached a 404 for one of the new files. */
  readonly needsUpdate: boolean
  /** Import state of the part's advisories, if it has any. `lacking` means that they were new. */
  readonly advisories: PartPreview['advisories']
}

const ADVISORY_OUTCOMES = {
  lacking: 'advisories imported and activated. To see the findings: aether advisories list',
  present: 'advisories already active',
  outdated: 'advisories skipped: this server has newer data',
}

const UPDATE_ADVICE =
  'Builds may have cached a 404 for some of these files. Run Maven once with -U, or Gradle with --refresh-dependencies.'

type Flags = { readonly allowUntrusted?: boolean }

/**
 * Implements `aether mirror import`. Uploads only the files that the server is missing, so an
 * interrupted import resumes where it stopped.
 */
export async function importParts(
  paths: readonly string[],
  flags: Flags,
  session: Session,
): CommandOutcome {
  const parts: ImportedPart[] = []
  const failures: Failure[] = []
  for (const path of paths) {
    const imported = await withPart(path, (part) => importPart(part, flags, session))
    if (imported.ok) parts.push(imported.value)
    else failures.push(imported.error)
    // Continue only if this part was rejected. Any other error would also fail the remaining parts.
    if (!imported.ok && imported.error.kind !== 'refused') break
  }
  const rejectedFiles = parts.flatMap((part) => part.refused)
  const lines = parts.map(({ path, files, taken, advisories }) => {
    const outcome = advisories
      ? ADVISORY_OUTCOMES[advisories]
      : `${showCount(files, 'file')}, ${showNumber(taken)} of them new`
    return `${path}  ${outcome}`
  })
  lines.unshift(...removalLines(parts.flatMap((part) => part.removed)))
  lines.push(...parts.flatMap((part) => part.warnings).map((warning) => plain(warning)))
  if (parts.some((part) => part.needsUpdate)) lines.push(UPDATE_ADVICE)
  const withdrawn = parts.flatMap((part) => part.withdrawn)
  const missingNotice = await describeMissingFiles(session)
  const rejectionLines = rejectedFiles.map((file) => `  ${plain(file.name)}: ${plain(file.why)}`)
  const [firstFailure, ...otherFailures] = failures
  if (firstFailure !== undefined) {
    const otherMessages = otherFailures.map(({ message }) => message)
    return err({ ...firstFailure, lines: [...otherMessages, ...rejectionLines, ...lines] })
  }
  if (rejectedFiles.length > 0) {
    const message = `${showCount(rejectedFiles.length, 'file was', 'files were')} rejected; all others were imported`
    return err({ ...refused(message), lines: [...rejectionLines, ...lines] })
  }
  if (withdrawn.length > 0) {
    lines.push(
      `${showCount(withdrawn.length, 'file was', 'files were')} skipped as withdrawn ` +
        '(deleted or blocked) on the exporting server.',
    )
  }
  if (missingNotice !== undefined) lines.push(missingNotice)
  for (const name of new Set(parts.flatMap((part) => part.online))) {
    const remedy = `aether repo set ${shellWord(name)} --offline`
    lines.push(
      `${name} still queries its upstream. If this server cannot reach the upstream, set the proxy offline: ${remedy}`,
    )
  }
  lines.push(`Builds resolve through ${await fetchPublicUrl(session.server)}/repository/public`)
  return ok({ data: { parts }, text: lines.join('\n') })
}

function removalLines(names: readonly string[]): readonly string[] {
  if (names.length === 0) return []
  return [
    `Moved to the trash (withdrawn on the exporting server): ${showCount(names.length, 'file')}`,
    ...names.map((name) => `  ${plain(name)}`),
    'To restore a version that builds still need: aether trash restore <group:artifact:version>',
  ]
}

/** Implements `aether mirror missing`. */
export async function missing(session: Session): CommandOutcome {
  const listed = await callRepository(session.server, listMissing, {})
  if (!listed.ok) return listed
  const lines = listed.value.sites.flatMap(({ site, files, missing }) => [
    `${site}: ${missing.length} of ${files} files are missing`,
    ...missing.map((file) => `  ${plain(nameOf(file))}`),
  ])
  const text = lines.length === 0 ? 'No bundle parts have been imported yet.' : lines.join('\n')
  const hint = 'For what builds lack beyond these bundles: aether mirror wanted'
  return ok({ data: listed.value, text: `${text}\n${hint}` })
}

async function importPart(
  part: Part,
  flags: Flags,
  session: Session,
): Promise<Result<ImportedPart, Failure>> {
  const { server } = session
  const { path, manifest, texts } = part
  const head = { ...texts, allowUntrusted: flags.allowUntrusted === true }
  const examine = () => callRepository(server, examinePart, {}, frameHead(head))
  const before = await examine()
  if (!before.ok) return err({ ...before.error, message: `${path}: ${before.error.message}` })
  const { lacking, wantsSet, advisories, online = [], removes = [] } = before.value
  const prepared = await prepareRepositories(before.value, session)
  if (!prepared.ok) return prepared
  const wanted = { files: lacking, hasSet: wantsSet, hasAdvisories: advisories === 'lacking' }
  const sent = await uploadPart(part, { ...head, ...wanted }, session)
  if (!sent.ok) return sent
  const after = await examine()
  if (!after.ok) return after
  if (after.value.lacking.length > 0) {
    const names = after.value.lacking.flatMap((index) => manifest.files[index] ?? []).map(nameOf)
    const why = `${showCount(names.length, 'file is', 'files are')} damaged, starting with ${names[0]}`
    return err(refused(`${path}: ${why}`, 'Copy the part again, and repeat the command.'))
  }
  const { withdrawn, refused: rejectedFiles } = after.value
  const counts = { files: manifest.files.length, taken: lacking.length }
  return ok({
    path,
    site: manifest.site,
    ...counts,
    withdrawn,
    removed: removes,
    warnings: prepared.value,
    refused: rejectedFiles,
    online,
    needsUpdate: before.value.needsUpdate === true,
    advisories,
  })
}

/**
 * Adds the repositories that a part's files belong to, and enables snapshots in the release-only
 * proxies that will receive some. Returns the server's warnings.
 */
async function prepareRepositories(
  { repositories, hosted = [], forSnapshots = [] }: PartPreview,
  { server }: Session,
): Promise<Result<readonly string[], Failure>> {
  const warnings: string[] = []
  const additions = [
    // The exporting server's deploy permissions are unknown here, so allow only administrators.
    ...hosted.map((name) => ({ name, type: 'hosted', adminOnly: true })),
    ...repositories.map(({ name, url }) => ({ name, url, offline: true })),
  ]
  for (const settings of additions) {
    const added = await callRepository(server, addRepository, settings)
    if (!added.ok) {
      if (added.error.statusCode !== 409) return added
      const quotedFlags =
        'url' in settings
          ? `--url ${shellWord(settings.url)} --offline`
          : '--type hosted --admin-only'
      const next = `Remove what is left, or accept it, and repeat the import. To accept it: aether repo add ${shellWord(settings.name)} ${quotedFlags} --inherit`
      return err({ ...added.error, next })
    }
    warnings.push(...(added.value.warnings ?? []))
  }
  for (const name of forSnapshots) {
    const changed = await callRepository(server, changeRepository, {
      name,
      settings: { versions: 'any' },
    })
    if (!changed.ok) return changed
  }
  return ok(warnings)
}

type UploadHeader = {
  /** Indexes into the manifest's file list. */
  readonly files: readonly number[]
  readonly hasSet: boolean
  readonly hasAdvisories: boolean
}

/** Uploads the entries that `head` selects: the site's file list, the advisories and the files. */
async function uploadPart(
  part: Part,
  head: UploadHeader,
  session: Session,
): Promise<Result<void, Failure>> {
  const { zip, manifest, path } = part
  const files = head.files.flatMap((index) => manifest.files[index] ?? [])
  const { set, advisories } = manifest
  const entries = [
    ...(head.hasSet ? [{ name: SET, sizeBytes: set.sizeBytes }] : []),
    ...(head.hasAdvisories && advisories ? [{ name: ADVISORIES, ...advisories }] : []),
    ...files.map((file) => ({ name: nameOf(file), sizeBytes: file.sizeBytes })),
  ]
  const headerLine = frameHead(head)
  const sizeBytes = entries.reduce((sum, entry) => sum + entry.sizeBytes, headerLine.length)
  async function* pieces(): AsyncGenerator<Uint8Array, undefined> {
    yield headerLine
    for (const { name } of entries) yield* zip.streamEntry(name)
  }
  const progress = new Progress(session, path, sizeBytes)
  const uploaded = await session.server.upload(repositoryUrl(session.server, importMethod), {
    file: path,
    sizeBytes,
    open: () => inBlocks(pieces(), BLOCK_BYTES),
    onProgress: (doneBytes) => progress.show(doneBytes),
  })
  progress.end()
  return uploaded
}

const BLOCK_BYTES = 256 * 1_024

/**
 * Returns a notice about the files whose parts have not been imported yet. Returns undefined if
 * there are no such files, or if they cannot be listed.
 */
async function describeMissingFiles({ server }: Session): Promise<string | undefined> {
  const listed = await callRepository(server, listMissing, {})
  if (!listed.ok) return undefined
  const count = listed.value.sites.reduce((sum, { missing }) => sum + missing.length, 0)
  if (count === 0) return undefined
  return `${showCount(count, 'file is', 'files are')} still missing because some bundle parts have not been imported yet: aether mirror missing`
}
