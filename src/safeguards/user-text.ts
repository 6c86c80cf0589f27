export function describeGroups(groups: readonly string[]): string {
  return groups.length === 0 ? 'in no group' : `in the groups ${groups.join(', ')}`
}

/** Administrators often work on the server itself, at an address that nobody else can open. */
export function remarksOnAddress(serverUrl: string): readonly string[] {
  return isLoopbackUrl(serverUrl)
    ? [
        `For people on other machines, replace ${serverUrl} with the address that they use to reach this server.`,
      ]
    : []
}

export function isLoopbackUrl(url: string): boolean {
  return /^https?:\/\/(?:localhost|127(?:\.\d+){3}|\[::1\])(?:[:/]|$)/.test(url)
}
