/** Gradle's configuration for the main program; others end with `RuntimeClasspath`. */
const RUNTIME = 'runtimeClasspath'

/** A line of `gradle.lockfile`, with the configurations that have its artifact. */
const LOCKED = /^(?:empty|[^\s=#]+:[^\s=]+)\s*=\s*([\w,\s-]*)$/

/** What `gradle dependencies` prints above the tree of a configuration. */
const CONFIGURATION = /^([a-z]\w*)(?: - .*| \([n*]\))?$/

/** Maven's scopes that are not on the runtime class path. */
const OTHER_SCOPE = /:(?:provided|test|system)(?:-only|-runtime)?(?=$|[\s:])/

/**
 * For each line of a list, whether it may name a jar of the runtime class path. Undefined when the
 * list has Gradle's configurations, and that one is not among them.
 */
export function runtimeLines(
  lines: readonly string[],
  isBranch: (line: string) => boolean,
): readonly boolean[] | undefined {
  const configurations = new Set<string>()
  let tree: string | undefined
  const kept = lines.map((line, index) => {
    const locked = LOCKED.exec(line)?.[1]
      ?.split(',')
      .map((name) => name.trim())
    if (locked !== undefined) {
      for (const name of locked) configurations.add(name)
      return locked.includes(RUNTIME)
    }
    if (isBranch(line)) return (tree ?? RUNTIME) === RUNTIME && !hasOtherScope(line)
    const next = lines[index + 1] ?? ''
    tree = isBranch(next) || next === 'No dependencies' ? CONFIGURATION.exec(line)?.[1] : undefined
    if (tree !== undefined) configurations.add(tree)
    return !hasOtherScope(line)
  })
  return configurations.size === 0 || configurations.has(RUNTIME) ? kept : undefined
}

/** The scope follows group, name, type and version, any of which may be `test` too. */
function hasOtherScope(line: string): boolean {
  const [, afterVersion = ''] = /[\w.-]+(?::[\w.+-]+){3}(:\S+)/.exec(line) ?? []
  return OTHER_SCOPE.test(afterVersion)
}
