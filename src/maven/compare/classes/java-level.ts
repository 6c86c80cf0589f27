/** Finds the Java version that a jar needs. Many jars have optional classes for newer versions. */

type Levels<Key> = ReadonlyMap<Key, { readonly java: number }>

export type JavaRise = { readonly from: number; readonly to: number }

/** Tomcat's optional classes are an eighth of its jar. */
const OPTIONAL_SHARE_MAX = 0.2

/** Returns the lower median, or 0 without classes. */
export function javaLevelOf(classes: Iterable<{ readonly java: number }>): number {
  const levels = Int32Array.from(classes, ({ java }) => java).sort()
  return levels[(levels.length - 1) >> 1] ?? 0
}

/**
 * Compares the classes that both versions have, if there are any. A minority counts too, because
 * shaded classes, which keep their level, may outnumber the library's own.
 */
export function findJavaRise<Key>(before: Levels<Key>, after: Levels<Key>): JavaRise | undefined {
  if (before.size === 0) return undefined
  const usual = javaLevelOf(before.values())
  const shared = [...before].flatMap(([key, old]) => {
    const now = after.get(key)
    return now ? { old, now } : []
  })
  const raised = shared.filter(({ old, now }) => now.java > Math.max(old.java, usual))
  if (raised.length > Math.max(1, shared.length * OPTIONAL_SHARE_MAX)) {
    const from = javaLevelOf(raised.map(({ old }) => old))
    return { from, to: javaLevelOf(raised.map(({ now }) => now)) }
  }
  const to = javaLevelOf(after.values())
  return raised.length === shared.length && to > usual ? { from: usual, to } : undefined
}
