export function describeGroups(groups: readonly string[]): string {
  return groups.length === 0 ? 'in no group' : `in the groups ${groups.join(', ')}`
}

/**
 * Warns if the URL is a loopback address. Administrators often work on the server itself, with a
 * URL that nobody else can open.
 */
export function loopbackWarnings(serverUrl: string): readonly string[] {
  return isLoopbackUrl(serverUrl)
    ? [
        `If the user is on another machine, replace ${serverUrl} with an address that the user can reach.`,
      ]
    : []
}

export function isLoopbackUrl(url: string): boolean {
  return /^https?:\/\/(?:localhost|127(?:\.\d+){3}|\[::1\])(?:[:/]|$)/.test(url)
}
