/**
 * Detects proxy loops. Two servers may proxy each other, so each upstream request lists all servers
 * that it has passed. A server that finds itself in the list reports a loop instead of forwarding
 * the request again.
 */
import type { ProxyRepository, Repository } from '../repositories/repository.ts'

const VIA = 'aether-via'

/**
 * Returns the servers that a request has passed, or undefined if it came directly from a client.
 */
export function viaOf(headers: Readonly<Record<string, unknown>>): string | undefined {
  const via = headers[VIA]
  return typeof via === 'string' && via !== '' ? via : undefined
}

export function hasPassed(via: string, server: string): boolean {
  return via.split(',').some((each) => each.trim() === server)
}

/**
 * Returns the repository with `via` set on its proxies, for a request that passed those servers.
 */
export function withVia(repository: Repository, via: string): Repository {
  if (repository.type === 'hosted') return repository
  if (repository.type === 'proxy') return { ...repository, via }
  const members = repository.members.map((member) =>
    member.type === 'proxy' ? { ...member, via } : member,
  )
  return { ...repository, members }
}

/** Returns the header for an upstream request, with this server appended to the list. */
export function viaHeader(
  { via }: ProxyRepository,
  server: string,
): Readonly<Record<string, string>> {
  return { [VIA]: via === undefined ? server : `${via}, ${server}` }
}
