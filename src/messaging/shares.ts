/**
 * Permission for the blueprint `user` to use the topic `name` of the blueprint `owner`. The owner
 * declares it with a setting such as `share = "orders:billing, orders:audit"`.
 */

export type Share = { readonly owner: string; readonly name: string; readonly user: string }

/**
 * Parses the `share` settings of these blueprints into valid shares and malformed entries. Ignores
 * an entry whose user is the owner itself, or is not among these blueprints.
 */
export function parseShares(
  settings: ReadonlyMap<string, { readonly share?: string | undefined }>,
) {
  const shares: Share[] = []
  const malformed: { readonly blueprint: string; readonly entry: string }[] = []
  for (const [owner, { share = '' }] of settings) {
    for (const entry of share.split(',').filter((text) => text.trim() !== '')) {
      const [, name, user] = /^\s*([\w.-]+)\s*:\s*([\w.-]+)\s*$/.exec(entry) ?? []
      if (name === undefined || user === undefined) malformed.push({ blueprint: owner, entry })
      else if (user !== owner && settings.has(user)) shares.push({ owner, name, user })
    }
  }
  return { shares, malformed }
}

/**
 * Returns the key that decides where a blueprint's topics are placed. Blueprints connected by
 * shares get the same key, so a shared topic is always in the same process as its users' topics.
 */
export function placementKeyOf(blueprint: string, shares: readonly Share[]): string {
  const connected = new Set([blueprint])
  for (const member of connected) {
    for (const { owner, user } of shares) {
      if (owner === member || user === member) connected.add(owner).add(user)
    }
  }
  return [...connected].sort()[0] ?? blueprint
}
