/** Suggests `exclusive` for a failing upstream that makes a group fail other libraries. */
import { exclusiveCommand } from '../../api-types/exclusive-text.ts'
import type { Repository, UpstreamSummary } from '../../api-types/repositories.ts'
import { isNamedCentral } from '../repositories/public-proxies.ts'

export function isInTrouble({ state }: UpstreamSummary): boolean {
  return state !== 'ok' && state !== 'offline'
}

export function withExclusiveAdvice(
  upstream: UpstreamSummary,
  repositories: readonly Repository[],
): UpstreamSummary {
  const { name, advice } = upstream
  const proxy = repositories.find((each) => each.name === name)
  if (proxy === undefined || !isInTrouble(upstream) || isNamedCentral(name)) return upstream
  // An empty `exclusive` marks a mirror, and `allow` already keeps other requests away.
  const isLimited = proxy.exclusive !== undefined || (proxy.allow?.length ?? 0) > 0
  const isMember = repositories.some(({ members }) => members?.includes(name))
  // With `exclusive`, a proxy of SNAPSHOTs would hide the releases of its groupIds.
  if (isLimited || !isMember || proxy.versions === 'snapshot') return upstream
  const command = exclusiveCommand(name, proxy.proposedExclusive ?? [])
  const hint = `If this upstream has only its own groupIds, list them, so that its outage or expired password fails no other library: ${command}`
  return { ...upstream, advice: advice === undefined ? hint : `${advice}. ${hint}` }
}
