import { type Run, run } from './maven.ts'

/** A JVM that lives for seconds is faster without the optimising compiler. */
export const GRADLE_OPTS = '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx256m'

/** Runs a task with the Gradle of this machine, which keeps what it resolves in `home`. */
export function gradle(
  project: string,
  task: string,
  home: string,
  program = 'gradle',
): Promise<Run> {
  const flags = ['--no-daemon', '--stacktrace', '--gradle-user-home', home]
  return run(program, [...flags, task], { cwd: project, env: { GRADLE_OPTS, TERM: 'dumb' } })
}
