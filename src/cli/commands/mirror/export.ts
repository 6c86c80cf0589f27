import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import {
  confirmPart,
  listSites,
  nextPart,
  resetSite,
  type Site,
} from '../../../api-types/mirror.ts'
import { utf8 } from '../../../base/bytes.ts'
import { showBytes } from '../../../base/quantity.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount } from '../../../base/text.ts'
import {
  ADVISORIES,
  Frame,
  frameHead,
  MANIFEST,
  type Manifest,
  NOTICE,
  nameOf,
  parseManifest,
  SBOM,
  SET,
  SIGNATURE,
} from '../../../bundle-format/index.ts'
import { callRepository, repositoryUrl } from '../../../client/api.ts'
import { type Failure, fileFailure, refused } from '../../../client/failure.ts'
import { PartWriter } from '../../../mirror/part-writer.ts'
import { Progress } from '../../output/progress.ts'
import { plainTable } from '../../output/table.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { type AddedSources, addSources } from './sources.ts'

export type ExportFlags = {
  readonly for: string
  readonly output: string
  readonly again?: boolean
  readonly advisories: boolean
  readonly sources?: boolean
}

/**
 * Implements `aether mirror export`. Writes one bundle part at a time, and marks each part as sent
 * once it is on the drive.
 */
export async function exportParts(flags: ExportFlags, session: Session): CommandOutcome {
  const { server } = session
  const site = await checkSiteExists(flags.for, session)
  if (!site.ok) return site
  const sources = await addSources(site.value, flags.sources, session)
  if (!sources.ok) return sources
  if (flags.again) {
    const reset = await callRepository(server, resetSite, { site: site.value })
    if (!reset.ok) return reset
  }
  const parts: WrittenPart[] = []
  const gone = new Set<string>()
  for (;;) {
    const written = await writeNextPart(flags, session)
    if (!written.ok) return err(withCompletedParts(written.error, parts))
    if (written.value === undefined) break
    parts.push(written.value)
    for (const name of written.value.gone) gone.add(name)
  }
  const files = parts.reduce((sum, part) => sum + part.files, 0)
  const data = {
    site: site.value,
    parts: parts.map(({ gone: _, ...part }) => part),
    gone: [...gone],
    sources: sources.value,
  }
  const report = formatReport(flags, parts, files, gone)
  const text = sources.value ? `${describeSources(sources.value)}\n${report}` : report
  return ok({ data, text, exitCode: flags.sources && sources.value?.isIncomplete ? 1 : 0 })
}

function describeSources({ added, unavailable }: AddedSources): string {
  const others = ` None could be fetched for ${showCount(unavailable, 'library', 'libraries')}.`
  return `Added ${showCount(added, 'sources jar')}.${unavailable === 0 ? '' : others}`
}

/** Implements `aether mirror list`. */
export async function list(session: Session): CommandOutcome {
  const listed = await fetchSites(session)
  if (!listed.ok) return listed
  const sites = listed.value
  if (sites.length === 0) {
    const text =
      'No builds have been recorded yet. To record one: aether mirror record <site> -- mvn verify'
    return ok({ data: { sites }, text })
  }
  const rows = sites.map(({ name, files, sent }) => [name, String(files), String(sent)])
  return ok({ data: { sites }, text: plainTable(['site', 'files', 'sent'], rows) })
}

type WrittenPart = {
  readonly path: string
  readonly files: number
  readonly withdrawn: number
  readonly advisories: number | undefined
  readonly sizeBytes: number
  readonly isSigned: boolean
  /** The signer's public key. */
  readonly signer: string | undefined
  /** Recorded files that could not be exported, because they are missing or blocked. */
  readonly gone: readonly string[]
}

/** The header that the server sends before a part's files. */
type PartHeader = {
  readonly manifest: string
  readonly signature?: string
  readonly signer?: string
  readonly sbom: string
  readonly set: string
  readonly sizeBytes: number
  readonly gone: readonly string[]
}

/** Downloads and writes the next part. Returns undefined if nothing is left to export. */
async function writeNextPart(
  { for: site, output: directory, advisories }: ExportFlags,
  session: Session,
): Promise<Result<WrittenPart | undefined, Failure>> {
  const { server } = session
  const opened = await server.open(repositoryUrl(server, nextPart, { site, advisories }))
  if (!opened.ok) return opened
  if (opened.value === undefined) return err(refused(`${server.url} has no site ${site}`))
  const frame = new Frame(opened.value.stream as AsyncIterable<Uint8Array>)
  let writer: PartWriter | undefined
  let path = directory
  try {
    const read = await frame.head()
    const notAPart = refused(`${server.url} did not return a bundle part`)
    if (!read.ok || !read.value) return err(notAPart)
    const head = read.value as PartHeader & { readonly isComplete?: true }
    if (head.isComplete) return ok(undefined)
    const manifest = parseManifest(utf8(head.manifest))
    if (!manifest.ok) return err(notAPart)
    await mkdir(directory, { recursive: true })
    const suffix = manifest.value.advisories ? '-advisories.zip' : '.zip'
    path = join(directory, `${site}-${formatTimestamp(manifest.value.createdMs)}${suffix}`)
    writer = await PartWriter.create(path)
    await writeEntries(writer, head, manifest.value, frame, session)
    await writer.finish()
    const { files, withdrawn } = manifest.value
    const body = frameHead({ manifest: head.manifest })
    const confirmed = await callRepository(server, confirmPart, {}, body)
    if (!confirmed.ok) return confirmed
    const { sizeBytes, gone, signature, signer } = head
    const counts = { files: files.length, withdrawn: withdrawn.length, sizeBytes }
    const { records } = manifest.value.advisories ?? {}
    return ok({
      path,
      ...counts,
      advisories: records,
      isSigned: signature !== undefined,
      signer,
      gone,
    })
  } catch (cause) {
    await writer?.discard()
    return err(driveFailure(path, cause))
  } finally {
    await frame.close()
  }
}

async function writeEntries(
  writer: PartWriter,
  head: PartHeader,
  { files, advisories }: Manifest,
  frame: Frame,
  session: Session,
): Promise<void> {
  await writer.add(MANIFEST, utf8(head.manifest))
  await writer.add(SBOM, utf8(head.sbom))
  await writer.add(SET, utf8(head.set))
  if (advisories !== undefined) {
    const { notice, sizeBytes } = advisories
    await writer.add(NOTICE, utf8(notice))
    const sha256 = await writer.addFrom(ADVISORIES, sizeBytes, frame.file(sizeBytes))
    if (sha256 !== advisories.sha256) throw new Error(`${ADVISORIES} was damaged in transit`)
  }
  const progress = new Progress(session, 'part', head.sizeBytes)
  let doneBytes = 0
  for (const file of files) {
    const name = nameOf(file)
    const sha256 = await writer.addFrom(name, file.sizeBytes, frame.file(file.sizeBytes))
    if (sha256 !== file.sha256) throw new Error(`${name} was damaged in transit`)
    doneBytes += file.sizeBytes
    progress.show(doneBytes)
  }
  if (head.signature !== undefined) await writer.add(SIGNATURE, utf8(head.signature))
  progress.end()
}

export async function fetchSites({ server }: Session): Promise<Result<readonly Site[], Failure>> {
  const listed = await callRepository(server, listSites, {})
  return listed.ok ? ok(listed.value.sites) : listed
}

async function checkSiteExists(name: string, session: Session): Promise<Result<string, Failure>> {
  const sites = await fetchSites(session)
  if (!sites.ok) return sites
  const names = sites.value.map((site) => site.name)
  if (names.includes(name)) return ok(name)
  const availableSites = names.length === 0 ? '' : `; available sites: ${names.join(', ')}`
  const next = `To create the site, record a build: aether mirror record ${shellWord(name)} -- mvn verify`
  return err(refused(`there is no site ${name}${availableSites}`, next))
}

function formatReport(
  { output, for: site }: ExportFlags,
  parts: readonly WrittenPart[],
  files: number,
  gone: ReadonlySet<string>,
): string {
  if (parts.length === 0) {
    return `Everything recorded for ${site} has already been exported. To export it again: aether mirror export --for ${shellWord(site)} --again -o ${shellWord(output)}`
  }
  const lines = parts.map(({ path, sizeBytes, ...part }) => {
    const withdrawn = part.withdrawn === 0 ? '' : `, ${part.withdrawn} withdrawn`
    const contents = part.advisories
      ? showCount(part.advisories, 'advisory', 'advisories')
      : showCount(part.files, 'file')
    return `${path}  ${contents}, ${showBytes(sizeBytes)}${withdrawn}`
  })
  const signer = parts.at(-1)?.signer
  const trustAdvice =
    signer === undefined
      ? []
      : [
          `Before the first import, trust the signing key at the site: aether mirror trust ${shellWord(signer)}`,
        ]
  // The `*` stays unquoted, so that the shell expands it.
  const quotedZips = `${shellWord(join(output, '.'))}/*.zip`
  const signingAdvice = [
    'The parts are not signed, since the server has no key yet. Sign them with your own key:',
    `  aether mirror key mirror.key && aether mirror approve ${quotedZips} --key mirror.key`,
  ]
  const missing = [...gone].map((name) => `  ${name}`)
  return [
    ...lines,
    `${showCount(files, 'file')} for ${site}. At the site, run: aether mirror import ${quotedZips}`,
    ...(parts.every(({ isSigned }) => isSigned) ? trustAdvice : signingAdvice),
    ...(missing.length === 0 ? [] : ['These files are missing or blocked:', ...missing]),
  ].join('\n')
}

function withCompletedParts(failure: Failure, parts: readonly WrittenPart[]): Failure {
  if (parts.length === 0) return failure
  const written = parts.map(({ path }) => `  ${path} is complete.`)
  const next = failure.next ?? 'Run the command again to export the remaining files.'
  return { ...failure, lines: [...written, ...(failure.lines ?? [])], next }
}

/** Converts a write error. Explains the usual errors of removable drives: no space, and FAT32. */
function driveFailure(path: string, cause: unknown): Failure {
  const code = cause instanceof Error && 'code' in cause ? cause.code : undefined
  if (code === 'ENOSPC') {
    return refused(
      `${path}: the drive is full`,
      'Run the command again with another drive to export the remaining files.',
    )
  }
  if (code === 'EFBIG') {
    return refused(
      `${path}: the drive does not support files of 4 GiB or more (it may use FAT32)`,
      'Format it with exFAT, or write to another drive.',
    )
  }
  return fileFailure(path, cause)
}

/** Formats a time in UTC for a file name, such as `20240102-030405.678`. */
function formatTimestamp(timeMs: number): string {
  return new Date(timeMs).toISOString().replace(/[-:Z]/g, '').replace('T', '-')
}
