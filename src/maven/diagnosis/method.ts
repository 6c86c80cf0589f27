/** The admin method that explains a failed request to the console. */
import { type DiagnosedRequest, diagnoseRequest } from '../../api-types/diagnosis.ts'
import { describeAnswer } from '../../api-types/diagnosis-text.ts'
import { type ArtifactSource, explainArtifact } from '../../api-types/repositories.ts'
import { assert } from '../../base/assert.ts'
import { ok } from '../../base/result.ts'
import { type AdminMethod, type AdminRefusal, defineAdminMethod } from '../../slice/index.ts'
import { artifactPath } from '../model/coordinates.ts'
import { parseLayout } from '../model/layout.ts'
import type { UpstreamCopies } from '../proxy/upstream-copies.ts'
import type { Repositories } from '../repositories/repository.ts'
import { collectFacts, explainInputOf, type LookUp } from './facts.ts'
import { reasonsFor } from './reasons.ts'
import { nearbyOf } from './similar-names.ts'

type Parts = {
  readonly repositories: Repositories
  readonly proxies: { readonly copies: UpstreamCopies }
}

/** The errors of a lookup that only mean that there is nothing for the caller to see. */
const NOTHING_FOUND = new Set<unknown>(['not-found', 'forbidden', 'invalid'])

/**
 * Returns `methods` and `diagnose`, which gets its facts from them, so that it reveals nothing else.
 * It may call only those that need the same right.
 */
export function withDiagnosis(parts: () => Parts, methods: readonly AdminMethod[]): AdminMethod[] {
  const byName = new Map<string, AdminMethod>()
  const methodOf = (name: string) => {
    if (byName.size === 0) for (const each of methods) byName.set(each.describe().name, each)
    const method = byName.get(name)
    assert(method !== undefined, `there is no admin method ${name}`)
    return method
  }
  const diagnose = defineAdminMethod(diagnoseRequest, async (request, call) => {
    const explained = await methodOf(explainArtifact.name).invoke(explainInputOf(request), call)
    if (!explained.ok) return withoutSource(request, explained.error) ?? explained
    const source = explained.value as ArtifactSource
    let outage: { readonly ok: false; readonly error: AdminRefusal } | undefined
    const lookUp: LookUp = async (spec, input) => {
      assert(spec.right === diagnoseRequest.right, `${spec.name} needs another right`)
      const result = await methodOf(spec.name).invoke(input, call)
      if (!result.ok && !NOTHING_FOUND.has(result.error.kind)) outage = result
      return result.ok ? (result.value as never) : undefined
    }
    const collected = await collectFacts(request, source, lookUp)
    if (outage !== undefined) return outage
    // To others, the upstreams' answers would tell a hidden artifact from an unknown one.
    const { groupId, artifactId } = request
    const mayKnow = call.principal.may('read', { groupId, artifactId })
    const facts = {
      ...collected,
      lacking: mayKnow ? findLacking(parts(), request, source) : undefined,
    }
    const reachesUpstream = source.asked.length > 0
    return ok({ reasons: reasonsFor(facts), reachesUpstream, nearby: nearbyOf(facts) })
  })
  return [...methods, diagnose]
}

/** Explains a request to an unknown repository, or a deploy to one that the caller may not read. */
function withoutSource(request: DiagnosedRequest, { kind, detail }: AdminRefusal) {
  const answer = request.isDeploy && kind === 'forbidden' ? describeAnswer(request) : undefined
  const text = kind === 'not-found' ? detail : answer
  if (text === undefined) return undefined
  return ok({ reasons: [{ kind: 'refused', text } as const], reachesUpstream: false, nearby: [] })
}

/** Returns the queried proxies whose last answer to this node for the version's POM was 404. */
function findLacking(
  { repositories, proxies }: Parts,
  { groupId, artifactId, version }: DiagnosedRequest,
  { asked }: ArtifactSource,
): readonly string[] | undefined {
  if (version === undefined) return undefined
  const pom = parseLayout(artifactPath({ groupId, artifactId, version, extension: 'pom' }))
  if (pom.kind !== 'artifact') return undefined
  return repositories
    .proxies()
    .filter((it) => asked.includes(it.name) && proxies.copies.lastResponse(it, pom) === 'missing')
    .map(({ name }) => name)
}
