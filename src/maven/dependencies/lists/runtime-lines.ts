/**
 * Gradle's configuration for the main program. The names of other source sets' configurations end
 * with `RuntimeClasspath`.
 */
const RUNTIME = 'runtimeClasspath'

/** A line of `gradle.lockfile`. Captures the configurations that contain the artifact. */
const LOCKED = /^(?:empty|[^\s=#]+:[^\s=]+)\s*=\s*([\w,\s-]*)$/

/** The heading that `gradle dependencies` prints above a configuration's tree. */
const CONFIGURATION = /^([a-z]\w*)(?: - .*| \([n*]\))?$/

/** Maven's scopes that are not on the runtime class path. */
const NON_RUNTIME_SCOPE = /:(?:provided|test|system)(?:-only|-runtime)?(?=$|[\s:])/

/**
 * Reports for each line whether it may name a jar on the runtime class path. Returns undefined if
 * the list has Gradle configurations, but no `runtimeClasspath`.
 */
export function runtimeLines(
  lines: readonly string[],
  isBranch: (line: string) => boolean,
): readonly boolean[] | undefined {
  const configurations = new Set<string>()
  let currentConfiguration: string | undefined
  const kept: boolean[] = []
  for (const [index, line] of lines.entries()) {
    const lockedConfigurations = LOCKED.exec(line)?.[1]
      ?.split(',')
      .map((name) => name.trim())
    if (lockedConfigurations !== undefined) {
      for (const name of lockedConfigurations) configurations.add(name)
      kept.push(lockedConfigurations.includes(RUNTIME))
    } else if (isBranch(line)) {
      const isRuntimeTree = currentConfiguration === undefined || currentConfiguration === RUNTIME
      kept.push(isRuntimeTree && !hasNonRuntimeScope(line))
    } else {
      const next = lines[index + 1] ?? ''
      const isHeading = isBranch(next) || next === 'No dependencies'
      currentConfiguration = isHeading ? CONFIGURATION.exec(line)?.[1] : undefined
      if (currentConfiguration !== undefined) configurations.add(currentConfiguration)
      kept.push(!hasNonRuntimeScope(line))
    }
  }
  if (configurations.size > 0 && !configurations.has(RUNTIME)) return undefined
  return kept
}

/**
 * Reports whether the line has a non-runtime scope. Skips the group, name, type and version first,
 * because any of them may also be `test`.
 */
function hasNonRuntimeScope(line: string): boolean {
  const [, afterVersion = ''] = /[\w.-]+(?::[\w.+-]+){3}(:\S+)/.exec(line) ?? []
  return NON_RUNTIME_SCOPE.test(afterVersion)
}
