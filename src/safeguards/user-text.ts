export function describeGroups(groups: readonly string[]): string {
  return groups.length === 0 ? 'in no group' : `in the groups ${groups.join(', ')}`
}

/** Administrators often work on the server itself, at an address that nobody else can open. */
export function remarksOnAddress(serverUrl: string): readonly string[] {
  return isLoopbackUrl(serverUrl)
    ? [
        `If the user is on another machine, replace ${serverUrl} with an address that the user can reach.`,
      ]
    : []
}

export function isLoopbackUrl(url: string): boolean {
  return /^https?:\/\/(?:localhost|127(?:\.\d+){3}|\[::1\])(?:[:/]|$)/.test(url)
}
