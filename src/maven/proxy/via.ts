/**
 * Two servers may proxy each other. Each request to a remote therefore names all servers that it
 * has passed, and one that gets back what it has asked for itself says so, instead of asking again.
 */
import type { ProxyRepository, Repository } from '../repositories/repository.ts'

const VIA = 'aether-via'

/** The servers that the request has passed; undefined for a client's own. */
export function viaOf(headers: Readonly<Record<string, unknown>>): string | undefined {
  const via = headers[VIA]
  return typeof via === 'string' && via !== '' ? via : undefined
}

export function hasPassed(via: string, server: string): boolean {
  return via.split(',').some((each) => each.trim() === server)
}

/** The repository for a request that has passed these servers. */
export function seenVia(repository: Repository, via: string): Repository {
  if (repository.type === 'hosted') return repository
  if (repository.type === 'proxy') return { ...repository, via }
  const members = repository.members.map((member) =>
    member.type === 'proxy' ? { ...member, via } : member,
  )
  return { ...repository, members }
}

/** The header for a request to a remote. */
export function viaHeader(
  { via }: ProxyRepository,
  server: string,
): Readonly<Record<string, string>> {
  return { [VIA]: via === undefined ? server : `${via}, ${server}` }
}
