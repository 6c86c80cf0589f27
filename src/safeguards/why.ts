/**
 * Builds the reasons that `aether why` and the console show for a version, decisive reason first.
 */
import type { BrowseEntry } from '../api-types/catalog.ts'
import type { Infer } from '../api-types/endpoint.ts'
import type { listTrash } from '../api-types/lifecycle.ts'
import type { ArtifactSource } from '../api-types/repositories.ts'
import { formatUtcMinute } from '../base/timestamp.ts'

export type Deletion = Infer<typeof listTrash.output>['items'][number]

export type WhyFacts = {
  readonly source: ArtifactSource
  /** Trash entries for the version. */
  readonly deletions: readonly Deletion[]
  /** Files in the version's directory, across all repositories that the caller may read. */
  readonly files: readonly Pick<BrowseEntry, 'repositories'>[]
}

export type Reason = { readonly text: string } & (
  | { readonly kind: 'blocked' | 'refused' | 'found' | 'missing' | 'elsewhere' }
  | { readonly kind: 'deleted'; readonly deletion: Deletion }
  | { readonly kind: 'failed'; readonly repository: string }
  | { readonly kind: 'skipped'; readonly remedy: string | undefined }
)

export function reasonsFor({ source, deletions, files }: WhyFacts): readonly Reason[] {
  const { blocked, refused, found, errors = [] } = source
  const reasons: Reason[] = []
  if (blocked !== undefined) {
    const text = `Builds cannot download it: ${blocked.target} is blocked (${blocked.reason}).`
    reasons.push({ kind: 'blocked', text })
  }
  if (refused !== undefined) reasons.push({ kind: 'refused', text: refused })
  if (found === undefined) {
    reasons.push(...deletions.map(deletionReason), ...elsewhereReasons(source, files))
  }
  const isDeletedOrElsewhere = reasons.some(
    ({ kind }) => kind === 'deleted' || kind === 'elsewhere',
  )
  const failures = errors.map(({ repository, timeMs, reason }): Reason => {
    const text = `${repository} failed on ${showUtc(timeMs)}: ${reason}`
    return { kind: 'failed', repository, text }
  })
  // Do not suggest an upstream for a version that is hosted here, is in another repository, or can
  // be restored.
  const isHosted = found !== undefined && found.url === undefined
  const needsUpstream = !isHosted && !isDeletedOrElsewhere
  return [...reasons, originReason(source), ...failures, ...skipReasons(source, needsUpstream)]
}

export function deletionReason(deletion: Deletion): Reason {
  const { name, cause, by, deletedMs } = deletion
  const who = cause === 'clean-up' ? 'A cleanup' : by
  return { kind: 'deleted', deletion, text: `${who} deleted ${name} on ${showUtc(deletedMs)}.` }
}

const OFFLINE_REMEDY = 'To list what builds could not download: aether mirror wanted'

export function skipReasons(
  { spared, blocked }: ArtifactSource,
  withRemedies: boolean,
): readonly Reason[] {
  const lastOffline = blocked ? undefined : spared.findLast(({ isOffline }) => isOffline)
  const advised = spared.map((it) => (it === lastOffline ? { ...it, remedy: OFFLINE_REMEDY } : it))
  return advised.map(({ repository, reason, remedy }) => ({
    kind: 'skipped',
    text: `${repository} is not queried, since ${reason}.`,
    remedy: withRemedies ? remedy : undefined,
  }))
}

/** Describes which upstreams builds will query, as part of a sentence. */
export function describeUpstreams({ asked }: ArtifactSource): string {
  if (asked.length === 0) return 'Aether will not search any upstream'
  return `builds will try to get it from ${asked.join(' or ')}`
}

function originReason(source: ArtifactSource): Reason {
  const { artifact, through, found } = source
  if (found === undefined) {
    const text = `${artifact} is not in ${through}; ${describeUpstreams(source)}.`
    return { kind: 'missing', text }
  }
  const { repository, publisher, timeMs, url } = found
  const how = url === undefined ? `deployed by ${publisher}` : `fetched from ${url}`
  const text = `${artifact} comes from ${repository}: ${how} on ${showUtc(timeMs)}.`
  return { kind: 'found', text }
}

function elsewhereReasons(source: ArtifactSource, files: WhyFacts['files']): readonly Reason[] {
  const { through, asked, spared } = source
  const members = new Set([through, ...asked, ...spared.map(({ repository }) => repository)])
  const holders = new Set(files.flatMap(({ repositories }) => repositories))
  const others = [...holders].filter((name) => !members.has(name))
  if (others.length === 0) return []
  const text = `It is in ${others.join(' and ')}, which builds do not reach through ${through}.`
  return [{ kind: 'elsewhere', text }]
}

/** Returns the path of the directory of `group:artifact:version`. */
export function versionDirectory(artifact: string): string {
  const [groupId = '', artifactId, version] = artifact.split(':')
  return `${groupId.replaceAll('.', '/')}/${artifactId}/${version}`
}

function showUtc(timeMs: number): string {
  return `${formatUtcMinute(timeMs)} UTC`
}
