/**
 * Builds the reasons that `aether why` and the console show for a version, decisive reason first.
 */

import type { BrowseEntry } from '../api-types/catalog.ts'
import type { Infer } from '../api-types/endpoint.ts'
import type { listTrash } from '../api-types/lifecycle.ts'
import type { ArtifactSource } from '../api-types/repositories.ts'
import { formatUtcMinute } from '../base/timestamp.ts'
import { readLayout } from '../maven/model/index.ts'
import type { FailedRequest } from './failed-request.ts'

export type Deletion = Infer<typeof listTrash.output>['items'][number]

export type WhyFacts = {
  readonly source: ArtifactSource
  /** Trash entries for the version. */
  readonly deletions: readonly Deletion[]
  /** Files in the version's directory, across all repositories that the caller may read. */
  readonly files: readonly Pick<BrowseEntry, 'repositories' | 'path'>[]
  readonly request?: Pick<FailedRequest, 'path' | 'status'> | undefined
}

export type Reason = { readonly text: string } & (
  | { readonly kind: 'blocked' | 'refused' | 'found' | 'missing' | 'elsewhere' | 'hidden' }
  | { readonly kind: 'deleted'; readonly deletion: Deletion }
  | { readonly kind: 'failed'; readonly repository: string }
  | { readonly kind: 'skipped'; readonly remedy: string | undefined }
)

/** The most entries that `browse` returns at once. A SNAPSHOT has files for each of its builds. */
export const FILES_MAX = 1_000

export const NO_VALID_TOKEN = 'The build sent no token, or a token that is not valid.'

export const TOKEN_ADVICE =
  "In Maven's settings, the id of the server must be the id of the repository or mirror. Maven 3.10 also needs the same host and port in the POM as in the settings. sbt reads the token from its credentials file, whose realm and host must match."

/** Explains sbt's log for a wrong token, which has neither a status nor an artifact. */
export function explainLoginLoop(log: string): string | undefined {
  if (!/Server redirected too many +times/.test(log)) return undefined
  return "The build's token is probably not valid: Java reports a repeated 401 as too many redirects. Check the password in sbt's credentials file."
}

export function reasonsFor(facts: WhyFacts): readonly Reason[] {
  const { source, deletions, files } = facts
  const { blocked, refused, found, errors = [] } = source
  const reasons: Reason[] = []
  if (facts.request?.status === 401) {
    reasons.push({ kind: 'hidden', text: `${NO_VALID_TOKEN} ${TOKEN_ADVICE}` })
  }
  if (blocked !== undefined) {
    const text = `Builds cannot download it: ${blocked.target} is blocked (${blocked.reason}).`
    reasons.push({ kind: 'blocked', text })
  }
  if (refused !== undefined) reasons.push({ kind: 'refused', text: refused })
  if (found === undefined) {
    reasons.push(...deletions.map(deletionReason), ...elsewhereReasons(source, files))
  } else if (reasons.length === 0) reasons.push(...fileReasons(facts))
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
    text: `${repository} is not queried: ${reason}.`,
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

/** Explains why a build got no file from a version that exists. */
function fileReasons({ source, files, request = {} }: WhyFacts): readonly Reason[] {
  const { artifact, found } = source
  const wanted = fileKindOf(request.path ?? '')
  const stored = new Set(files.flatMap(({ path }) => fileKindOf(path) ?? []))
  const isComplete = files.length > 0 && files.length < FILES_MAX
  if (wanted !== undefined && isComplete && !stored.has(wanted)) {
    const lack = found?.url === undefined ? 'has no' : 'has no cached'
    const text = `${artifact} ${lack} file of type ${wanted}. It has: ${[...stored].join(', ')}.`
    return [{ kind: 'missing', text }]
  }
  if (request.status === 403) {
    const text = `${artifact} is there and not blocked, but the build got 403. Check its token.`
    return [{ kind: 'hidden', text }]
  }
  if (request.status !== 404) return []
  const text = `${artifact} is there now, but the build did not find it. Either the build's token may not read it, or the build ran or cached its result before it was there (run Maven with -U).`
  return [{ kind: 'hidden', text }]
}

/** Returns a file's extension and classifier, which all builds of a SNAPSHOT share. */
function fileKindOf(path: string): string | undefined {
  const layout = readLayout(path)
  if (layout.kind !== 'artifact') return undefined
  const { extension, classifier } = layout.coordinates
  return classifier ? `${extension} with classifier ${classifier}` : extension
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
