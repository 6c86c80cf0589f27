import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { type Maven, type Run, run } from './maven.ts'

/** A JVM that lives for seconds is faster without the optimising compiler. */
export const JVM_OPTS = '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx512m'

/** Even with `--no-daemon` a build runs in a second JVM, which has its own options. */
export const GRADLE_OPTS = `${JVM_OPTS} "-Dorg.gradle.jvmargs=${JVM_OPTS}"`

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

/** The zip of a distribution that only prints `downloaded Gradle`. */
export async function tinyDistribution(maven: Maven): Promise<Buffer> {
  const distribution = maven.project({
    'GradleMain.java': `package org.gradle.launcher;
          public class GradleMain {
            public static void main(String[] args) { System.out.println("downloaded Gradle"); }
          }`,
    'gradle-8.5/lib/README': '',
    'gradle-8.5/bin/gradle': '',
  })
  for (const line of [
    'javac -d . GradleMain.java',
    'jar cf gradle-8.5/lib/gradle-launcher-8.5.jar org',
    'jar cfM bin.zip gradle-8.5',
  ]) {
    const [program = '', ...args] = line.split(' ')
    expect(await run(program, args, { cwd: distribution })).toMatchObject({ code: 0 })
  }
  return readFileSync(join(distribution, 'bin.zip'))
}
