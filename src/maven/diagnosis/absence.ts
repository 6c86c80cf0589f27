/** Explains a "not found" that no block, deletion or other repository accounts for. */
import type { DiagnosedRequest, Reason } from '../../api-types/diagnosis.ts'
import { retryAdvice } from '../../api-types/diagnosis-text.ts'
import { shellWord } from '../../base/shell-word.ts'
import { isSnapshot } from '../model/version.ts'
import type { Facts } from './facts.ts'
import { describeSimilar, isPluginMarker } from './similar-names.ts'

const OFFLINE_REMEDY = 'To list what builds could not download: aether mirror wanted'

/** Explains why a build did not find what is there. */
export function unseenReason(what: string, request: DiagnosedRequest): Reason {
  if (request.status !== 404) return { kind: 'found', text: `The server has ${what}.` }
  const bypass = describeBypass(request)
  if (bypass) return { kind: 'refused', text: `The server has ${what}, but ${bypass}` }
  const text = `The server has ${what}, but the build did not get it. ${describeDenial(request)} ${retryAdvice(request.tool)}`
  return { kind: 'hidden', text }
}

function describeDenial(request: DiagnosedRequest): string {
  if (isPluginMarker(request)) {
    return "Gradle prints no status for a plugin: check that the repository in pluginManagement has credentials, and that the build's token is valid and may read it."
  }
  const fault = request.host ? 'may not read it' : 'is not valid or may not read it'
  return `Unless it arrived after the build ran, the build's token ${fault}.`
}

/** Says why the build's request did not reach a repository of this server, if the log shows that. */
function describeBypass(request: DiagnosedRequest): string | undefined {
  const { status, tool, host, repository, version, isCached } = request
  if (status !== 404) return undefined
  if (host !== undefined && repository === undefined) {
    return `the build asked ${host}, at a URL that is not a repository of this server. Builds download from /repository/public: copy the build settings from the console.`
  }
  if (request.isOtherHost) {
    return `the build asked ${host}, which is not this server's address. Unless that forwards here, copy the build settings from the console.`
  }
  if (isCached) {
    return `${tool ?? 'the build'} did not ask, because it remembers an earlier failure. ${retryAdvice(tool)}`
  }
  // Maven and sbt name no URL for a range.
  if (repository !== undefined || (version === undefined && tool !== 'Gradle')) return undefined
  if (tool === 'Maven' && isSnapshot(version ?? '')) {
    return 'Maven asked no repository for it: none of its repositories has SNAPSHOTs enabled, and a mirror does not enable them.'
  }
  const where = isPluginMarker(request) ? ' in pluginManagement' : ''
  return `the log shows no request to this server. Check that the build has it as a repository${where}, and that no filter excludes this artifact or kind of version.`
}

/** Explains a version that the repository lacks. `absence` says so, as the start of a sentence. */
export function absenceReasons(facts: Facts, absence: string): readonly Reason[] {
  const { request, source, lacking, empty = [] } = facts
  const bypass = describeBypass(request)
  const isUnasked = request.status === 404 && !bypass && source.asked[0] && lacking?.length === 0
  const sentences = [
    `${absence}; ${describeUpstreams(facts)}.`,
    // If an upstream may have it, the build's missing request is decisive.
    bypass && source.asked[0] && `But ${bypass}`,
    isUnasked &&
      "This node has no record of that for this build. Try the download: if it works, the build's token is missing, is not valid or may not read it.",
    source.hasHiddenMembers &&
      `You may read only a part of ${source.through}. If it is in the rest, ask an administrator for a grant.`,
    describeOtherRoute(facts) ?? describeSimilar(facts) ?? describeRest(facts),
    describeRole(facts),
  ]
  const unused = empty.filter((name) => lacking?.includes(name))
  return [
    { kind: isUnasked ? 'hidden' : 'missing', text: sentences.filter(Boolean).join(' ') },
    ...(bypass && !source.asked[0] ? [{ kind: 'missing', text: `Also, ${bypass}` } as const] : []),
    ...unused.map((repository): Reason => {
      const text = `${repository} has no file from its upstream at all. If it should, check its URL and login.`
      return { kind: 'failed', repository, text }
    }),
    ...skipReasons(facts),
  ]
}

/** Describes what the upstreams have answered or will be asked, as part of a sentence. */
function describeUpstreams({ source: { asked }, lacking = [] }: Facts): string {
  if (asked.length === 0) return 'no upstream is queried for it'
  if (lacking.length === 0) return `builds will try to get it from ${asked.join(' or ')}`
  return `the upstream of ${lacking.join(' and of ')} answered "not found"`
}

/** Names a repository or proxy that the build does not get the artifact from, but plainly might. */
function describeOtherRoute({ source, inPublic, dependent }: Facts): string | undefined {
  const others = inPublic?.asked.filter((name) => !source.asked.includes(name)) ?? []
  if (others.length > 0) {
    return `The build asks ${source.through}, not /repository/public, which would query ${others.join(' and ')}.`
  }
  const supplier = source.spared.find((it) => it.repository === dependent?.found?.repository)
  return (
    supplier &&
    `${supplier.repository} supplied ${dependent?.artifact}, but is not queried for this: ${supplier.reason}.`
  )
}

/** Says why the build needs the artifact, where that decides what to do. */
function describeRole({ request, versions }: Facts): string | undefined {
  const { neededBy, isParent, isSibling } = request
  if (isParent) {
    return "It is the project's parent, and Maven did not find it at the relativePath either. Correct the parent's coordinates or relativePath, or deploy it."
  }
  if (neededBy) return `The POM of ${neededBy} needs it.`
  if (isSibling) {
    return "It has the project's groupId and version. If it is a module of this build, add -am, or install it first."
  }
  if (!isPluginMarker(request) || versions.length > 0) return undefined
  return "This is the plugin's marker. Check the plugin's id, that its marker was published, and for a public plugin that there is a proxy of the Gradle Plugin Portal."
}

/** Says what remains possible when the upstreams lack the artifact. */
function describeRest({ source, lacking }: Facts): string | undefined {
  if (!lacking?.[0] || source.hasHiddenMembers) return undefined
  const skipped = source.spared.map(({ repository }) => repository).join(' or ')
  const where = skipped
    ? `one that is not queried for it, such as ${skipped}`
    : 'one without a proxy here'
  return `Either its coordinates are wrong, or it is only on another server: ${where}.`
}

/** Lists the proxies that are not queried. Claims come first, since they concern this very name. */
export function skipReasons(facts: Facts): readonly Reason[] {
  const { spared, blocked, found } = facts.source
  const lastOffline = blocked ? undefined : spared.findLast(({ isOffline }) => isOffline)
  const isHosted = found !== undefined && found.url === undefined
  const sorted = spared.toSorted((a, b) => Number(!a.remedy) - Number(!b.remedy))
  const adviseOn = (remedy: string | undefined, isFirst: boolean) => {
    if (facts.request.status === undefined) return remedy
    return remedy && isFirst ? adviseOnClaim(facts) : undefined
  }
  return sorted.map((it, index) => {
    const remedy = it === lastOffline ? OFFLINE_REMEDY : adviseOn(it.remedy, index === 0)
    const text = `${it.repository} is not queried: ${it.reason}.`
    return { kind: 'skipped', text, remedy: isHosted ? undefined : remedy }
  })
}

/** Offers no `claim share`: a log does not show whose a name is, and one's own must stay claimed. */
function adviseOnClaim(facts: Facts): string | undefined {
  const { request, source } = facts
  const hasOtherCause = describeSimilar(facts) ?? describeRole(facts) ?? source.asked[0]
  if (hasOtherCause || request.status !== 404 || request.version === undefined) return undefined
  return `If it is yours, deploy it. Otherwise, an administrator sees the options with: aether why ${shellWord(source.artifact)}`
}
