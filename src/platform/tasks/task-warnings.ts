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

/** Returns the arguments that `after` lacks. An option with another value counts as intended. */
function droppedNames(before: readonly string[], after: readonly string[]): readonly string[] {
  const kept = new Set(after.map(nameOf))
  const names = before.flatMap((arg) => nameOf(arg) ?? []).filter((name) => !kept.has(name))
  return [...names, ...positionalsOf(before).filter((arg) => !after.includes(arg))]
}

/** Returns an option without its value, or undefined if the argument is only a value. */
function nameOf(arg: string): string | undefined {
  if (!/^(-\D|[\w.-]+=)/.test(arg)) return undefined
  return JOINED_OPTION.exec(arg)?.[0] ?? arg.replace(/=.*/s, '').replace(/^-XX:[+-]/, '-XX:')
}

/** An option that is directly followed by its value, as in `-Xmx1g`, `-Xlog:gc` or `-p80`. */
const JOINED_OPTION = /^(-[A-Za-z]+(?=\d+[kmgKMG]?$)|-X[a-z]+(?=:))/

/** Returns the arguments that are neither an option, nor the value in `--profile staging`. */
function positionalsOf(args: readonly string[]): readonly string[] {
  const takesValue = (arg = '') => nameOf(arg) === arg
  return args.filter((arg, index) => nameOf(arg) === undefined && !takesValue(args[index - 1]))
}
