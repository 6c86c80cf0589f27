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
import type { Outcome, Session } from '../../session/session.ts'

export type ExportFlags = {
  readonly for: string
  readonly output: string
  readonly again?: boolean
  readonly advisories: boolean
}

/**
 * `aether mirror export --for site-a -o /media/usb`: one part after the other, each noted as sent
 * once it is on the medium.
 */
export async function exportParts(flags: ExportFlags, session: Session): Outcome {
  const { server } = session
  const site = await knownSite(flags.for, session)
  if (!site.ok) return site
  if (flags.again) {
    const again = await callRepository(server, resetSite, { site: site.value })
    if (!again.ok) return again
  }
  const parts: Written[] = []
  const gone = new Set<string>()
  for (;;) {
    const written = await writeNext(flags, session)
    if (!written.ok) return err(withParts(written.error, parts))
    if (written.value === undefined) break
    parts.push(written.value)
    for (const name of written.value.gone) gone.add(name)
  }
  const files = parts.reduce((sum, part) => sum + part.files, 0)
  const data = {
    site: site.value,
    parts: parts.map(({ gone: _, ...part }) => part),
    gone: [...gone],
  }
  return ok({ data, text: reportOf(flags, parts, files, gone) })
}

/** `aether mirror list` */
export async function list(session: Session): Outcome {
  const known = await sitesOf(session)
  if (!known.ok) return known
  const sites = known.value
  if (sites.length === 0) {
    const text =
      'No builds have been recorded yet. To record one: aether mirror record <site> -- mvn verify'
    return ok({ data: { sites }, text })
  }
  const rows = sites.map(({ name, files, sent }) => [name, String(files), String(sent)])
  return ok({ data: { sites }, text: plainTable(['site', 'files', 'sent'], rows) })
}

type Written = {
  readonly path: string
  readonly files: number
  readonly withdrawn: number
  readonly advisories: number | undefined
  readonly sizeBytes: number
  readonly isSigned: boolean
  /** The public key; older servers do not name it. */
  readonly signer: string | undefined
  readonly gone: readonly string[]
}

/** What the server says of a part before its files. */
type Head = {
  readonly manifest: string
  readonly signature?: string
  readonly signer?: string
  readonly sbom: string
  readonly set: string
  readonly sizeBytes: number
  readonly gone: readonly string[]
}

/** Undefined when the site has everything. */
async function writeNext(
  { for: site, output: directory, advisories }: ExportFlags,
  session: Session,
): Promise<Result<Written | undefined, Failure>> {
  const { server } = session
  const opened = await server.open(repositoryUrl(server, nextPart, { site, advisories }))
  if (!opened.ok) return opened
  if (opened.value === undefined) return err(refused(`${server.url} has no site ${site}`))
  const frame = new Frame(opened.value.stream as AsyncIterable<Uint8Array>)
  let writer: PartWriter | undefined
  let path = directory
  try {
    const read = await frame.head()
    const head = read.ok ? (read.value as Head & { readonly isComplete?: true }) : undefined
    if (head?.isComplete) return ok(undefined)
    const manifest = head && parseManifest(utf8(head.manifest))
    if (head === undefined || !manifest?.ok) {
      return err(refused(`${server.url} did not return a bundle part`))
    }
    await mkdir(directory, { recursive: true })
    const ending = manifest.value.advisories ? '-advisories.zip' : '.zip'
    path = join(directory, `${site}-${stampOf(manifest.value.createdMs)}${ending}`)
    writer = await PartWriter.create(path)
    await fill(writer, head, manifest.value, frame, session)
    await writer.finish()
    const { files, withdrawn } = manifest.value
    const body = frameHead({ manifest: head.manifest })
    const noted = await callRepository(server, confirmPart, {}, body)
    if (!noted.ok) return noted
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
    return err(mediumFailure(path, cause))
  } finally {
    await frame.close()
  }
}

async function fill(
  writer: PartWriter,
  head: Head,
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
  // Last, so that a further signature can be added behind it.
  if (head.signature !== undefined) await writer.add(SIGNATURE, utf8(head.signature))
  progress.end()
}

export async function sitesOf({ server }: Session): Promise<Result<readonly Site[], Failure>> {
  const listed = await callRepository(server, listSites, {})
  return listed.ok ? ok(listed.value.sites) : listed
}

async function knownSite(name: string, session: Session): Promise<Result<string, Failure>> {
  const sites = await sitesOf(session)
  if (!sites.ok) return sites
  const names = sites.value.map((site) => site.name)
  if (names.includes(name)) return ok(name)
  const known = names.length === 0 ? '' : `; available sites: ${names.join(', ')}`
  const next = `To create the site, record a build: aether mirror record ${shellWord(name)} -- mvn verify`
  return err(refused(`there is no site ${name}${known}`, next))
}

function reportOf(
  { output, for: site }: ExportFlags,
  parts: readonly Written[],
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
    return `${path}  ${contents}, ${(sizeBytes / 1e6).toFixed(1)} MB${withdrawn}`
  })
  const signer = parts.at(-1)?.signer
  const trust =
    signer === undefined
      ? []
      : [
          `Before the first import, trust the signing key at the site: aether mirror trust ${shellWord(signer)}`,
        ]
  // The star is left to the shell.
  const quotedZips = `${shellWord(join(output, '.'))}/*.zip`
  const unsigned = [
    'The parts are not signed, since the server has no key yet. Sign them with your own key:',
    `  aether mirror key mirror.key && aether mirror approve ${quotedZips} --key mirror.key`,
  ]
  const missing = [...gone].map((name) => `  ${name}`)
  return [
    ...lines,
    `${showCount(files, 'file')} for ${site}. At the site, run: aether mirror import ${quotedZips}`,
    ...(parts.every(({ isSigned }) => isSigned) ? trust : unsigned),
    ...(missing.length === 0 ? [] : ['These files are missing or blocked:', ...missing]),
  ].join('\n')
}

function withParts(failure: Failure, parts: readonly Written[]): Failure {
  if (parts.length === 0) return failure
  const written = parts.map(({ path }) => `  ${path} is complete.`)
  const next = failure.next ?? 'Run the command again to export the remaining files.'
  return { ...failure, lines: [...written, ...(failure.lines ?? [])], next }
}

/** Media are often full, and often formatted with FAT32. */
function mediumFailure(path: string, cause: unknown): Failure {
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

/** `20240102-030405.678`, UTC. */
function stampOf(timeMs: number): string {
  return new Date(timeMs).toISOString().replace(/[-:Z]/g, '').replace('T', '-')
}
