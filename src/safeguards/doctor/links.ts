import type { ClusterStatus } from '../../api-types/cluster.ts'
import { describeFailingLink } from '../../api-types/cluster-strength.ts'
import type { Link } from '../../api-types/links.ts'
import { shellWord } from '../../base/shell-word.ts'

/** What is wrong with some links, and what mends it. */
export type LinkFault = { readonly summary: string; readonly next: string }

/** The links that fail or are not encrypted, or that there is none such. */
export function describeLinks({ links = [] }: ClusterStatus): string[] {
  if (links.length === 0) return []
  const faults = [
    ...failingLinks(links).map(({ summary }) => `FAILING, ${summary}`),
    ...clearLinks(links).map(({ summary, next }) => `${summary}; ${next}`),
  ]
  if (faults.length > 0) return faults.map((fault) => `links: ${fault}`)
  const unchecked = links.filter(({ state }) => state === 'unchecked').length
  const rest = unchecked === 0 ? '' : `, ${unchecked} not checked`
  return [`links: ${links.length - unchecked} up${rest}, all encrypted`]
}

export function failingLinks(links: readonly Link[]): LinkFault[] {
  return links
    .filter(({ state }) => state === 'failing')
    .map((link) => {
      const { from, address, failure, effect } = link
      const summary = `${describeFailingLink(link)} (${failure})`
      return {
        summary: effect === undefined ? summary : `${summary}: ${effect}`,
        next: `check that the host of ${from} can connect to ${address}, and that large packets get through (MTU)`,
      }
    })
}

/** One for each service, and one for the nodes. */
export function clearLinks(links: readonly Link[]): LinkFault[] {
  const clear = links.filter(({ isEncrypted }) => !isEncrypted)
  return [...Map.groupBy(clear, ({ service }) => service)].map(([service, own]) => {
    const pairs = new Set(own.map(({ from, to }) => [from, to].sort().join(' and ')))
    return {
      summary: `${service ?? 'node traffic'} UNENCRYPTED between ${[...pairs].join(', ')}`,
      next:
        service === undefined
          ? 'install this version on all nodes, then: aether cluster rolling-restart'
          : `once all nodes run this version: aether infra upgrade ${shellWord(service)}`,
    }
  })
}
