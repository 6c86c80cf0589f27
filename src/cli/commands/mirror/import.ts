import {
  type Examined,
  examinePart,
  importPart as importMethod,
  listMissing,
} from '../../../api-types/mirror.ts'
import { addRepository, changeRepository } from '../../../api-types/repositories.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount } from '../../../base/text.ts'
import { ADVISORIES, frameHead, inBlocks, nameOf, SET } from '../../../bundle-format/index.ts'
import { callRepository, repositoryUrl } from '../../../client/api.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { publicUrlOf } from '../../../client/public-url.ts'
import { type Part, withPart } from '../../../mirror/part.ts'
import { Progress } from '../../output/progress.ts'
import type { Outcome, Session } from '../../session/session.ts'

type Imported = {
  readonly path: string
  readonly site: string
  readonly files: number
  /** How many of them were not here before. */
  readonly taken: number
  readonly refused: Examined['refused']
  readonly withdrawn: readonly string[]
  /** Files that were here, and that the part has moved to the trash. */
  readonly removed: readonly string[]
  /** What the repositories that were added for it inherit from earlier ones of their names. */
  readonly warnings: readonly string[]
  /** `proxy` repositories of its files that still ask their upstreams. */
  readonly online: readonly string[]
  /** Of a part with advisories: whether the server had them before. */
  readonly advisories: Examined['advisories']
}

const OF_ADVISORIES = {
  lacking: 'advisories imported and activated. To see the findings: aether advisories list',
  present: 'advisories already active',
  outdated: 'advisories skipped: this server has newer data',
}

type Flags = { readonly allowUntrusted?: boolean }

/**
 * `aether mirror import /media/usb/*.zip`: sends only what the server lacks, so an interrupted one
 * goes on.
 */
export async function importParts(
  paths: readonly string[],
  flags: Flags,
  session: Session,
): Outcome {
  const parts: Imported[] = []
  const failures: Failure[] = []
  for (const path of paths) {
    const imported = await withPart(path, (part) => importPart(part, flags, session))
    if (imported.ok) parts.push(imported.value)
    else failures.push(imported.error)
    // The other parts would fail for the same reason.
    if (!imported.ok && imported.error.kind !== 'refused') break
  }
  const refusedFiles = parts.flatMap((part) => part.refused)
  const lines = parts.map(({ path, files, taken, advisories }) => {
    const outcome = advisories
      ? OF_ADVISORIES[advisories]
      : `${showCount(files, 'file')}, ${taken} of them new`
    return `${path}  ${outcome}`
  })
  lines.unshift(...removalLines(parts.flatMap((part) => part.removed)))
  lines.push(...parts.flatMap((part) => part.warnings).map((warning) => plain(warning)))
  const withdrawn = parts.flatMap((part) => part.withdrawn)
  const lacking = await stillMissing(session)
  const [first] = failures
  if (first !== undefined || refusedFiles.length > 0) {
    const more = failures.slice(1).map(({ message }) => message)
    const why = refusedFiles.map((file) => `  ${plain(file.name)}: ${plain(file.why)}`)
    const message =
      first?.message ??
      `${showCount(refusedFiles.length, 'file was', 'files were')} rejected; all others were imported`
    return err({ ...(first ?? refused(message)), lines: [...more, ...why, ...lines] })
  }
  if (withdrawn.length > 0)
    lines.push(
      `${showCount(withdrawn.length, 'file was', 'files were')} skipped as withdrawn ` +
        '(deleted or blocked) on the exporting server.',
    )
  if (lacking !== undefined) lines.push(lacking)
  for (const name of new Set(parts.flatMap((part) => part.online))) {
    const remedy = `aether repo set ${shellWord(name)} --offline`
    lines.push(
      `${name} still queries its upstream. If this server cannot reach the upstream, set the proxy offline: ${remedy}`,
    )
  }
  lines.push(`Builds resolve through ${await publicUrlOf(session.server)}/repository/public`)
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

/** `aether mirror missing` */
export async function missing(session: Session): Outcome {
  const read = await callRepository(session.server, listMissing, {})
  if (!read.ok) return read
  const lines = read.value.sites.flatMap(({ site, files, missing }) => [
    `${site}: ${missing.length} of ${files} files are missing`,
    ...missing.map((file) => `  ${plain(nameOf(file))}`),
  ])
  const text = lines.length === 0 ? 'No bundle parts have been imported yet.' : lines.join('\n')
  return ok({ data: read.value, text })
}

async function importPart(
  part: Part,
  flags: Flags,
  session: Session,
): Promise<Result<Imported, Failure>> {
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
  const sent = await send(part, { ...head, ...wanted }, session)
  if (!sent.ok) return sent
  const after = await examine()
  if (!after.ok) return after
  if (after.value.lacking.length > 0) {
    const names = after.value.lacking.flatMap((at) => manifest.files[at] ?? []).map(nameOf)
    const why = `${showCount(names.length, 'file is', 'files are')} damaged, starting with ${names[0]}`
    return err(refused(`${path}: ${why}`, 'Copy the part again, and repeat the command.'))
  }
  const { withdrawn, refused: refusedFiles } = after.value
  const counts = { files: manifest.files.length, taken: lacking.length }
  return ok({
    path,
    site: manifest.site,
    ...counts,
    withdrawn,
    removed: removes,
    warnings: prepared.value,
    refused: refusedFiles,
    online,
    advisories,
  })
}

/** Adds the repositories that the files of a part belong to, and resolves with their warnings. */
async function prepareRepositories(
  { repositories, hosted = [], forSnapshots = [] }: Examined,
  { server }: Session,
): Promise<Result<readonly string[], Failure>> {
  const warnings: string[] = []
  const additions = [
    // Who may deploy to it outside is not known here.
    ...hosted.map((name) => ({ name, type: 'hosted', adminOnly: true })),
    ...repositories.map(({ name, url }) => ({ name, url, offline: true })),
  ]
  for (const settings of additions) {
    const added = await callRepository(server, addRepository, settings)
    if (!added.ok) return added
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

type Sending = {
  readonly files: readonly number[]
  readonly hasSet: boolean
  readonly hasAdvisories: boolean
}

/** Sends the list of the set and the advisories if they are wanted, and these files. */
async function send(part: Part, head: Sending, session: Session): Promise<Result<void, Failure>> {
  const { zip, manifest, path } = part
  const files = head.files.flatMap((at) => manifest.files[at] ?? [])
  const { set, advisories } = manifest
  const entries = [
    ...(head.hasSet ? [{ name: SET, sizeBytes: set.sizeBytes }] : []),
    ...(head.hasAdvisories && advisories ? [{ name: ADVISORIES, ...advisories }] : []),
    ...files.map((file) => ({ name: nameOf(file), sizeBytes: file.sizeBytes })),
  ]
  const line = frameHead(head)
  const sizeBytes = entries.reduce((sum, entry) => sum + entry.sizeBytes, line.length)
  async function* pieces(): AsyncGenerator<Uint8Array, undefined> {
    yield line
    for (const { name } of entries) yield* zip.bytesOf(name)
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

/** What of the whole set has not arrived; undefined when nothing is missing. */
async function stillMissing({ server }: Session): Promise<string | undefined> {
  const read = await callRepository(server, listMissing, {})
  const count = read.ok ? read.value.sites.reduce((sum, { missing }) => sum + missing.length, 0) : 0
  if (count === 0) return undefined
  return `${showCount(count, 'file is', 'files are')} still missing because some bundle parts have not been imported yet: aether mirror missing`
}
