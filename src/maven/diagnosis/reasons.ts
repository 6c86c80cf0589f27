/**
 * Builds the reasons that `aether why` and the console show for a request, decisive reason first.
 * Each sentence states what the log or the server proves. Advice that needs more names its condition.
 */
import { abbreviateList } from '../../api-types/advisories-text.ts'
import type { Reason } from '../../api-types/diagnosis.ts'
import {
  DELETIONS_SHOWN_MAX,
  deletionReason,
  describeAnswer,
  showUtc,
} from '../../api-types/diagnosis-text.ts'
import type { ArtifactSource } from '../../api-types/repositories.ts'
import { rangeOf } from '../dependencies/index.ts'
import { formatGa } from '../model/coordinates.ts'
import { isSnapshot } from '../model/version.ts'
import { absenceReasons, skipReasons, unseenReason } from './absence.ts'
import type { Facts } from './facts.ts'
import { fileReasons } from './missing-file.ts'

/** Maximum versions named in a sentence. */
const VERSIONS_SHOWN_MAX = 5

/** The meanings of a deploy's statuses, since sbt does not print the server's reason. */
const DEPLOY_STATUSES: Readonly<Record<number, string>> = {
  400: 'A repository answers so if it does not take this kind of version, or the file is invalid.',
  405: 'The repository is a group, a proxy or read-only.',
}

export function reasonsFor(facts: Facts): readonly Reason[] {
  const { request } = facts
  if (request.isDeploy) return [deployReason(facts)]
  const reasons = request.version === undefined ? rangeReasons(facts) : versionReasons(facts)
  const answer = describeAnswer(request)
  if (answer !== undefined) return withAnswer(facts, answer, reasons)
  // An outage never causes a 404, but a build may not show the status of a version list.
  const mayBeOutage = request.status === undefined || request.version === undefined
  return [...reasons, ...(mayBeOutage ? outageReasons(facts.source) : [])]
}

/** Explains a status other than 404. Gradle prints only the title of the server's answer. */
function withAnswer({ request, source }: Facts, answer: string, reasons: readonly Reason[]) {
  const { status = 0, quote = '' } = request
  const outages = source.found && status === 403 ? [] : outageReasons(source, quote)
  const refused: Reason = { kind: 'refused', text: answer }
  if (status !== 403) {
    const [outage, ...others] = status >= 500 ? outages : []
    return outage ? [{ ...outage, text: `${answer} ${outage.text}` }, ...others] : [refused]
  }
  const kind = reasons[0]?.kind
  if (kind === 'blocked' || kind === 'refused') return reasons
  if (quote.startsWith('Not available here')) {
    const isDecisive = kind === 'elsewhere' || kind === 'deleted'
    const skipped = reasons.filter((it) => it.kind === 'skipped')
    return isDecisive ? [...reasons, refused] : [refused, ...outages, ...skipped]
  }
  if (quote.includes('too new')) {
    const text = `${answer} The proxy has a minimum age for versions. Use an older one, or wait.`
    return [{ ...refused, text }]
  }
  if (quote === 'Forbidden') {
    const text = `${answer} Aether always adds a reason, so a proxy or gateway has answered, or has removed it.`
    return [{ kind: 'hidden', text } as const]
  }
  if (quote !== '') return [refused, ...outages]
  const text = `${answer} It is not blocked. Request the URL to see the server's reason. If that works, the build's token may not read it.`
  return [{ kind: 'hidden', text } as const, ...outages]
}

/** Lists the upstreams' errors that `quote` does not already contain. */
function outageReasons({ errors = [] }: ArtifactSource, quote = ''): readonly Reason[] {
  return errors
    .filter(({ repository }) => !quote.includes(`'${repository}' cannot`))
    .map(({ repository, timeMs, reason }) => {
      const text = `The upstream of ${repository} failed on ${showUtc(timeMs)}: ${reason}`
      return { kind: 'failed', repository, text }
    })
}

function deployReason({ request, source, deployed = [] }: Facts): Reason {
  const { status = 0, quote, path, version = '' } = request
  if (status === 403 && source.blocked) {
    return { kind: 'blocked', text: `${describeBlock(source.blocked)}.` }
  }
  const isConflict = status === 409 && !isSnapshot(version) && !quote?.startsWith('Checksum')
  const existing = deployed.find((it) => !it.upstream && (path === undefined || it.path === path))
  if (isConflict && existing) {
    const { publisher = 'Someone', name, repository, timeMs } = existing
    const text = `${publisher} already deployed ${name} to ${repository} on ${showUtc(timeMs)}. To publish different content, deploy it under a new version.`
    return { kind: 'found', text }
  }
  const answer = describeAnswer(request) ?? 'The server did not find the URL.'
  if (quote !== undefined) return { kind: 'refused', text: answer }
  const text = `${answer} ${DEPLOY_STATUSES[status] ?? ''}`.trim()
  return { kind: status === 403 ? 'hidden' : 'refused', text }
}

function versionReasons(facts: Facts): readonly Reason[] {
  const { source, files, request } = facts
  const { artifact, blocked, refused, found, stage } = source
  const causes: Reason[] = blocked ? [blockReason(blocked)] : []
  if (refused !== undefined) causes.push({ kind: 'refused', text: refused })
  if (found === undefined) {
    if (stage !== undefined) {
      const text = `It is in stage ${stage}, which is not published yet.`
      causes.push({ kind: 'elsewhere', text })
    }
    // A version that was deleted several times is restored from its latest deletion.
    causes.push(...facts.deletions.slice(0, 1).map(deletionReason))
    causes.push(...elsewhereReasons(facts, files))
    return causes.length > 0
      ? causes
      : absenceReasons(facts, `${artifact} is not in ${source.through}`)
  }
  if (causes.length === 0) causes.push(...fileReasons(facts))
  if (causes.length === 0 && request.status === 404) causes.push(unseenReason(artifact, request))
  const { repository, publisher, timeMs, url } = found
  const how = url === undefined ? `deployed by ${publisher}` : `fetched from ${url}`
  const text = `${artifact} comes from ${repository}: ${how} on ${showUtc(timeMs)}.`
  // For a failed build, the proxies are beside the point, unless a copy lacks a file.
  const isUpstreamOfInterest =
    request.status === undefined || (url && causes[0]?.kind === 'missing')
  return [...causes, { kind: 'found', text }, ...(isUpstreamOfInterest ? skipReasons(facts) : [])]
}

/** Explains why a build found no version in a range, or no version at all. */
function rangeReasons(facts: Facts): readonly Reason[] {
  const { source, deletions, files, versions, request } = facts
  const { range = '+' } = request
  const name = formatGa(request)
  const isInRange = (version = '') => rangeOf(range)?.(version) ?? false
  const matching = versions.filter(({ version }) => isInRange(version))
  const usable = matching.filter(({ blocked }) => !blocked)
  if (usable.length > 0) return [unseenReason(`${name} ${listVersions(usable)}`, request)]
  const blocked = source.blocked?.target === name ? source.blocked : matching[0]?.blocked
  const deleted = deletions.filter((it) => isInRange(it.name.split(':')[2]))
  const directories = files.filter(({ path }) => isInRange(/[^/]+(?=\/?$)/.exec(path)?.[0]))
  const causes = [
    ...(blocked ? [blockReason(blocked)] : elsewhereReasons(facts, directories)),
    ...deleted.slice(0, DELETIONS_SHOWN_MAX).map(deletionReason),
  ]
  const stock =
    versions.length === 0
      ? `no version of ${name}`
      : `${name} ${listVersions(versions)}, but no usable version in ${range}`
  const absence = `${source.through} has ${stock}`
  if (causes.length === 0) return absenceReasons(facts, absence)
  return [...causes, { kind: 'missing', text: `${absence}.` }]
}

function listVersions(versions: Facts['versions']): string {
  const names = versions.map(({ version }) => version)
  return abbreviateList(names, VERSIONS_SHOWN_MAX)
}

type Block = NonNullable<ArtifactSource['blocked']>

function blockReason(block: Block): Reason {
  return { kind: 'blocked', text: `Builds cannot download it: ${describeBlock(block)}.` }
}

function describeBlock({ target, reason }: Block): string {
  return `${target} is blocked (${reason})`
}

function elsewhereReasons({ source, inPublic }: Facts, files: Facts['files']): readonly Reason[] {
  const { through, asked, spared } = source
  const members = new Set([through, ...asked, ...spared.map(({ repository }) => repository)])
  const holders = new Set(files.flatMap(({ repositories }) => repositories))
  const others = [...holders].filter((name) => !members.has(name))
  if (others.length === 0) return []
  const advice = inPublic?.found ? ' Download from /repository/public, which serves it.' : ''
  const text = `It is in ${others.join(' and ')}, which builds do not reach through ${through}.${advice}`
  return [{ kind: 'elsewhere', text }]
}
