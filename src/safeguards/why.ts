/**
 * Builds the reasons that `aether why` and the console show for a version, decisive reason first.
 */

import { abbreviateList } from '../api-types/advisories-text.ts'
import type { ArtifactDetails, BrowseEntry } from '../api-types/catalog.ts'
import type { Infer } from '../api-types/endpoint.ts'
import type { listTrash } from '../api-types/lifecycle.ts'
import type { ArtifactSource } from '../api-types/repositories.ts'
import { nearest } from '../base/nearest.ts'
import { formatUtcMinute } from '../base/timestamp.ts'
import { rangeOf } from '../maven/dependencies/index.ts'
import { formatGa, readLayout } from '../maven/model/index.ts'
import { describeAnswer, retryAdvice } from './build-log/advice.ts'
import type { FailedRequest } from './failed-request.ts'

export type Deletion = Infer<typeof listTrash.output>['items'][number]

export type WhyFacts = {
  readonly source: ArtifactSource
  /** Trash entries for the version, or else for the artifact, newest first. */
  readonly deletions: readonly Deletion[]
  /** Entries of `directoryOf`, across all repositories that the caller may read. */
  readonly files: readonly Pick<BrowseEntry, 'repositories' | 'path'>[]
  /** The artifact's stored versions, highest first. Needed only for a request without a version. */
  readonly versions: ArtifactDetails['versions']
  /** Entries of the groupId's directory. Needed only if `files` is empty. */
  readonly neighbours: readonly Pick<BrowseEntry, 'name'>[]
  readonly request: FailedRequest
}

export type Reason = { readonly text: string } & (
  | { readonly kind: 'blocked' | 'refused' | 'found' | 'missing' | 'elsewhere' | 'hidden' }
  | { readonly kind: 'deleted'; readonly deletion: Deletion }
  | { readonly kind: 'failed'; readonly repository: string }
  | { readonly kind: 'skipped'; readonly remedy: string | undefined }
)

/** The most entries that `browse` returns at once. A SNAPSHOT has files for each of its builds. */
export const FILES_MAX = 1_000

/** Number of an artifact's highest versions that are examined: the API's maximum. */
export const VERSIONS_MAX = 10_000

/** Number of the latest trash entries that are examined. */
export const DELETIONS_MAX = 100

/** Maximum deletions shown for a range. The latest are the likely cause. */
export const DELETIONS_SHOWN_MAX = 3

/** Maximum versions named in a sentence. */
const VERSIONS_SHOWN_MAX = 5

/**
 * Returns `group:artifact:version` for the method `explain`. That requires a version, but the
 * choice of upstreams does not depend on it.
 */
export function explainedName(request: FailedRequest): string {
  return `${formatGa(request)}:${request.version ?? '0'}`
}

const FORBIDDEN_ADVICE =
  "Request the URL to see the server's reason. If that works, the build's token may not read it."

/** Explains a request. Call `explainFromLog` first, since it needs no facts. */
export function reasonsFor(facts: WhyFacts): readonly Reason[] {
  const { request } = facts
  const reasons = request.version === undefined ? rangeReasons(facts) : versionReasons(facts)
  const answer = describeAnswer(request)
  const isExplained =
    request.status === 403 && ['blocked', 'refused'].includes(reasons[0]?.kind ?? '')
  if (answer === undefined || isExplained) return reasons
  const isUnexplained = request.status === 403 && request.quote === undefined
  const first: Reason = isUnexplained
    ? { kind: 'hidden', text: `${answer} It is not blocked. ${FORBIDDEN_ADVICE}` }
    : { kind: 'refused', text: answer }
  return [first, ...reasons]
}

function versionReasons(facts: WhyFacts): readonly Reason[] {
  const { source, files, request } = facts
  const { blocked, refused, found, stage, errors = [] } = source
  const reasons: Reason[] = blocked ? [blockReason(blocked)] : []
  if (refused !== undefined) reasons.push({ kind: 'refused', text: refused })
  // A version that was deleted several times is restored from its latest deletion.
  const deletions = facts.deletions.slice(0, 1).map(deletionReason)
  if (stage !== undefined) {
    reasons.push({
      kind: 'elsewhere',
      text: `It is in stage ${stage}, which is not published yet.`,
    })
  }
  if (found === undefined) reasons.push(...deletions, ...elsewhereReasons(source, files))
  else if (reasons.length === 0) reasons.push(...fileReasons(facts))
  const isDeletedOrElsewhere = reasons.some(
    ({ kind }) => kind === 'deleted' || kind === 'elsewhere',
  )
  // An outage never causes a 404, or a 403 for a version that is stored.
  const mayBeOutage = request.status !== 404 && !(found && request.status === 403)
  const failures = (mayBeOutage ? errors : []).map(({ repository, timeMs, reason }): Reason => {
    const text = `${repository} failed on ${showUtc(timeMs)}: ${reason}`
    return { kind: 'failed', repository, text }
  })
  // Do not suggest an upstream for a version that is hosted here, is in another repository, or can
  // be restored.
  const isHosted = found !== undefined && found.url === undefined
  const needsUpstream = !isHosted && !isDeletedOrElsewhere && !guessOwnMistake(facts)
  const guess = reasons.length === 0 && failures.length === 0 ? guessWhyMissing(facts) : ''
  return [
    ...reasons,
    originReason(source, guess),
    ...failures,
    ...skipReasons(source, needsUpstream),
  ]
}

/** Explains why a build found no version in a range, or no version at all. */
function rangeReasons(facts: WhyFacts): readonly Reason[] {
  const { source, deletions, files, versions, request } = facts
  const { range = '+' } = request
  const name = formatGa(request)
  const isInRange = (version = '') => rangeOf(range)?.(version) ?? false
  const matching = versions.filter(({ version }) => isInRange(version))
  const usable = matching.filter(({ blocked }) => !blocked)
  if (usable.length > 0) {
    // Maven and sbt name no URL for a range.
    const asked = request.host ? request : { ...request, repository: source.through }
    return [unseenReason(`${name} ${listVersions(usable)}`, asked)]
  }
  const blocked = source.blocked?.target === name ? source.blocked : matching[0]?.blocked
  const deleted = deletions.filter((it) => isInRange(it.name.split(':')[2]))
  const directories = files.filter(({ path }) => isInRange(/[^/]+(?=\/?$)/.exec(path)?.[0]))
  const causes = [
    ...(blocked ? [blockReason(blocked)] : []),
    ...deleted.slice(0, DELETIONS_SHOWN_MAX).map(deletionReason),
    ...elsewhereReasons(source, directories),
  ]
  const stock =
    versions.length === 0
      ? `no version of ${name}`
      : `${name} ${listVersions(versions)}, but no usable version in ${range}`
  const guess = causes.length + versions.length === 0 ? guessWhyMissing(facts) : ''
  const text = `${source.through} has ${stock}; ${describeUpstreams(source)}.${guess}`
  return [
    ...causes,
    { kind: 'missing', text },
    ...skipReasons(source, causes.length === 0 && !guessOwnMistake(facts)),
  ]
}

function listVersions(versions: WhyFacts['versions']): string {
  const names = versions.map(({ version }) => version)
  return abbreviateList(names, VERSIONS_SHOWN_MAX)
}

function blockReason({ target, reason }: NonNullable<ArtifactSource['blocked']>): Reason {
  return { kind: 'blocked', text: `Builds cannot download it: ${target} is blocked (${reason}).` }
}

/** Explains why a build did not find what is there. */
function unseenReason(what: string, { status, fault, repository, tool }: FailedRequest): Reason {
  if (status !== 404) return { kind: 'found', text: `The server has ${what}.` }
  if (repository === undefined) {
    const text = `The server has ${what}, but the log shows no request to it. Check the build's repositories and mirrors, and that they allow this kind of version.`
    return { kind: 'refused', text }
  }
  const cause =
    fault === 'cached'
      ? `${tool} did not ask, because it remembers an earlier failure.`
      : "the build did not find it. Either the build's token is not valid or may not read it, or the build ran or cached its result before it was there."
  return { kind: 'hidden', text: `The server has ${what}, but ${cause} ${retryAdvice(tool)}` }
}

export function deletionReason(deletion: Deletion): Reason {
  const { name, cause, by, deletedMs } = deletion
  const who = cause === 'clean-up' ? 'A cleanup' : by
  return { kind: 'deleted', deletion, text: `${who} deleted ${name} on ${showUtc(deletedMs)}.` }
}

const OFFLINE_REMEDY = 'To list what builds could not download: aether mirror wanted'

function skipReasons(
  { spared, blocked }: ArtifactSource,
  withRemedies: boolean,
): readonly Reason[] {
  const lastOffline = blocked ? undefined : spared.findLast(({ isOffline }) => isOffline)
  const advised = spared.map((it) => ({
    ...it,
    remedy:
      it === lastOffline ? OFFLINE_REMEDY : it.remedy && `If it is yours, deploy it. ${it.remedy}`,
  }))
  return advised.map(({ repository, reason, remedy }) => ({
    kind: 'skipped',
    text: `${repository} is not queried: ${reason}.`,
    remedy: withRemedies ? remedy : undefined,
  }))
}

/** Describes which upstreams builds will query, as part of a sentence. */
function describeUpstreams({ asked }: ArtifactSource): string {
  if (asked.length === 0) return 'Aether will not search any upstream'
  return `builds will try to get it from ${asked.join(' or ')}`
}

/** Returns sentences with likely reasons for a missing version, or else an empty string. */
function guessWhyMissing(facts: WhyFacts): string {
  const { source, request } = facts
  const mayBeOnSkipped = request.status === 404 && source.asked[0] && source.spared[0]
  const guesses = [
    guessOwnMistake(facts) ??
      (mayBeOnSkipped && 'It may be only on an upstream that is not queried.'),
    source.hasHiddenMembers &&
      `You may read only a part of ${source.through}. If it is in the rest, ask an administrator for a grant.`,
  ]
  return guesses.map((guess) => (guess ? ` ${guess}` : '')).join('')
}

/** Guesses a mistake in the build. Remedies that open a name to upstreams would then do harm. */
function guessOwnMistake({ request, neighbours }: WhyFacts): string | undefined {
  const { artifactId, isSibling } = request
  if (isSibling) return 'It is probably a module of the same build: add -am, or install it first.'
  if (artifactId.endsWith('.gradle.plugin')) {
    return "This is the plugin's marker. Check the id and version, and that the marker was published."
  }
  const names = neighbours.map(({ name }) => name)
  const similar = names.includes(artifactId) ? undefined : nearest(artifactId, names)
  return similar && `Check the name: did you mean ${similar}?`
}

function originReason(source: ArtifactSource, guess: string): Reason {
  const { artifact, through, found } = source
  if (found === undefined) {
    const text = `${artifact} is not in ${through}; ${describeUpstreams(source)}.${guess}`
    return { kind: 'missing', text }
  }
  const { repository, publisher, timeMs, url } = found
  const how = url === undefined ? `deployed by ${publisher}` : `fetched from ${url}`
  const text = `${artifact} comes from ${repository}: ${how} on ${showUtc(timeMs)}.`
  return { kind: 'found', text }
}

/** Explains why a build got no file from a version that exists. */
function fileReasons({ source, files, deletions, request }: WhyFacts): readonly Reason[] {
  const { artifact, found } = source
  const wanted = fileKindOf(request.path ?? '')
  const stored = new Set(files.flatMap(({ path }) => fileKindOf(path) ?? []))
  const isComplete = files.length > 0 && files.length < FILES_MAX
  if (wanted !== undefined && isComplete && !stored.has(wanted)) {
    const lack = found?.url === undefined ? 'has no' : 'has no cached'
    const isPomOnly = wanted === 'jar' && stored.size === 1 && stored.has('pom')
    const typeAdvice = isPomOnly
      ? ' Its deploy did not finish, or it is a parent or BOM and needs the type pom.'
      : ''
    const need = wanted === 'pom' ? ' Gradle and sbt need a POM.' : typeAdvice
    const text = `${artifact} ${lack} file of type ${wanted}. It has: ${[...stored].join(', ')}.${need}`
    const deleted = deletions.filter(({ name }) => fileKindOf(name) === wanted).slice(0, 1)
    return [...deleted.map(deletionReason), { kind: 'missing', text }]
  }
  return request.status === 404 ? [unseenReason(artifact, request)] : []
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

export function groupDirectoryOf({ groupId }: FailedRequest): string {
  return groupId.replaceAll('.', '/')
}

/** Returns the path of the requested version's directory, or else of the artifact's. */
export function directoryOf({ groupId, artifactId, version }: FailedRequest): string {
  return [...groupId.split('.'), artifactId, version].filter(Boolean).join('/')
}

function showUtc(timeMs: number): string {
  return `${formatUtcMinute(timeMs)} UTC`
}
