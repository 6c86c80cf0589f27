/** Which blueprint shares what with which: `share = "orders:billing, orders:audit"`. */

export type Share = { readonly owner: string; readonly name: string; readonly user: string }

/** The shares among these blueprints, and the entries of their settings that are malformed. */
export function sharesOf(settings: ReadonlyMap<string, { readonly share?: string | undefined }>) {
  const shares: Share[] = []
  const malformed: { readonly blueprint: string; readonly entry: string }[] = []
  for (const [owner, { share = '' }] of settings) {
    for (const entry of share.split(',').filter((it) => it.trim() !== '')) {
      const [, name, user] = /^\s*([\w.-]+)\s*:\s*([\w.-]+)\s*$/.exec(entry) ?? []
      if (name === undefined || user === undefined) malformed.push({ blueprint: owner, entry })
      else if (user !== owner && settings.has(user)) shares.push({ owner, name, user })
    }
  }
  return { shares, malformed }
}

/**
 * The name by which a blueprint's topics are placed. It is the same for all blueprints that shares
 * connect, so a shared topic is always in the process of those that use it.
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
