import {
  ALLOW_WITHOUT_EXCLUSIVE,
  proposeExclusive,
  WITHOUT_EXCLUSIVE,
} from '../../api-types/exclusive-text.ts'
import type { UpstreamSummary } from '../../api-types/repositories.ts'
import { hasCredentials } from '../../api-types/repository-settings.ts'
import { shownState } from '../../api-types/upstream-state.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { Facts } from './facts.ts'
import { type Finding, good, silentNodeFindings, warning, withResponse } from './finding.ts'

export function checkUpstreams(facts: Facts): Finding[] {
  return [...checkHealth(facts), ...checkExclusive(facts)]
}

function checkExclusive({ repositories }: Facts): Finding[] {
  const all = repositories.ok ? repositories.value.repositories : []
  return all.flatMap((repository) => {
    const { name, proposedExclusive: groupIds } = repository
    if (groupIds === undefined) return []
    const problem = hasCredentials(repository) ? WITHOUT_EXCLUSIVE : ALLOW_WITHOUT_EXCLUSIVE
    return warning(`${name}: ${problem}`, proposeExclusive(name, groupIds))
  })
}

/**
 * Checks upstream health from the outcome of recent build requests, without sending any requests.
 */
function checkHealth({ upstreams }: Facts): Finding[] {
  return withResponse(upstreams, ({ remotes, silent }) => {
    if (remotes.length === 0) return []
    const findings = [...remotes.flatMap(upstreamWarnings), ...silentNodeFindings(silent)]
    const working = remotes.filter((remote) => shownState(remote) === 'ok').map(({ name }) => name)
    if (working.length === 0) return findings
    return [good(`${working.join(', ')}: responded to the latest request`), ...findings]
  })
}

function upstreamWarnings(upstream: UpstreamSummary): Finding[] {
  const { name, url, errors, advice = 'aether repo status' } = upstream
  const state = shownState(upstream)
  switch (state) {
    case 'ok':
    case 'offline':
    case 'not asked':
      return []
    case 'nothing found': {
      const next = `if that URL is wrong: aether repo set ${shellWord(name)} --url <address>`
      return [warning(`${name}: ${url} returned "not found" for every request`, next)]
    }
    default:
      return [warning(`${name}: ${errors[0]?.reason ?? state}`, advice)]
  }
}
