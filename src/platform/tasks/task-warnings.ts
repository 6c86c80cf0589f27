import type { Blueprint } from '../blueprint/index.ts'
import { userJvmOptions } from '../launch/index.ts'

/** The first Java version that reads all variables with JVM options. */
const JAVA_WITH_ALL_VARIABLES = 9

/**
 * Warns if `[before_rollout]` drops arguments or JVM options of its slice. Without its profile, for
 * example, a migration may use another database.
 */
export function taskWarnings({ slices, beforeRollout: task }: Blueprint): readonly string[] {
  const slice = slices.find(({ name }) => name === task?.slice)
  if (task === undefined || slice === undefined) return []
  const dropped = {
    args: droppedNames(slice.args, task.args),
    env: droppedNames(
      userJvmOptions(slice.env, JAVA_WITH_ALL_VARIABLES),
      userJvmOptions({ ...slice.env, ...task.env }, JAVA_WITH_ALL_VARIABLES),
    ),
  }
  return Object.entries(dropped)
    .filter(([, names]) => names.length > 0)
    .map(
      ([setting, names]) =>
        `the task runs without ${names.join(', ')} from the "${setting}" of ${slice.name}. If it needs them, repeat them in the "${setting}" of [before_rollout]`,
    )
}

/** Returns the options that `after` lacks. An option with another value counts as intended. */
function droppedNames(before: readonly string[], after: readonly string[]): readonly string[] {
  const nameOf = (option: string) => option.replace(/=.*/s, '')
  const kept = new Set(after.map(nameOf))
  return before.map(nameOf).filter((name) => !kept.has(name))
}
