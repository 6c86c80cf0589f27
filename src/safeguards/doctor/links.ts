import type { ClusterStatus } from '../../api-types/cluster.ts'
import { describeFailingLink } from '../../api-types/cluster-strength.ts'
import type { Link } from '../../api-types/links.ts'
import { shellWord } from '../../base/shell-word.ts'

/** A problem with one or more links, and its fix. */
export type LinkFault = { readonly summary: string; readonly next: string }

/** Returns a status line for each link problem, or one summary line if there are no problems. */
export function describeLinks({ links = [] }: ClusterStatus): string[] {
  if (links.length === 0) return []
  const faults = [
    ...failingLinks(links).map(({ summary }) => `FAILING, ${summary}`),
    ...unencryptedLinks(links).map(({ summary, next }) => `${summary}; ${next}`),
  ]
  if (faults.length > 0) return faults.map((fault) => `links: ${fault}`)
  const unchecked = links.filter(({ state }) => state === 'unchecked').length
  const uncheckedNote = unchecked === 0 ? '' : `, ${unchecked} not checked`
  return [`links: ${links.length - unchecked} up${uncheckedNote}, all encrypted`]
}

export function failingLinks(links: readonly Link[]): LinkFault[] {
  return links
    .filter(({ state }) => state === 'failing')
    .map((link) => {
      const { from, address, failure, effect } = link
      const summary = describeFailingLink(link, failure)
      return {
        summary: effect === undefined ? summary : `${summary}: ${effect}`,
        next: `check that the host of ${from} can connect to ${address}, and that large packets get through (MTU)`,
      }
    })
}

/** Reports unencrypted links: one entry per service, and one for the links between nodes. */
export function unencryptedLinks(links: readonly Link[]): LinkFault[] {
  const unencrypted = links.filter(({ isEncrypted }) => !isEncrypted)
  return [...Map.groupBy(unencrypted, ({ service }) => service)].map(([service, serviceLinks]) => {
    const pairs = new Set(serviceLinks.map(({ from, to }) => [from, to].sort().join(' and ')))
    return {
      summary: `${service ?? 'node traffic'} UNENCRYPTED between ${[...pairs].join(', ')}`,
      next:
        service === undefined
          ? 'install this version on all nodes, then: aether cluster rolling-restart'
          : `once all nodes run this version: aether infra upgrade ${shellWord(service)}`,
    }
  })
}
