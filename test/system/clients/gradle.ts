import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect } from 'vitest'
import { temporaryDirectory } from '../../support/fixture/server.ts'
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

/**
 * Returns a program that runs the current Gradle in one daemon for all user homes. The daemon is
 * stopped after the enclosing suite.
 */
export function useGradleDaemon(): string {
  const directory = temporaryDirectory()
  const program = join(directory, 'gradle')
  const options = [
    JVM_OPTS,
    `'-Dorg.gradle.jvmargs=${JVM_OPTS} -Xmx1g'`,
    `-Dorg.gradle.daemon.registry.base=${directory}`,
    '-Dorg.gradle.daemon.idletimeout=300000',
    '-Dorg.gradle.vfs.watch=false',
  ]
  const script = `GRADLE_OPTS="$GRADLE_OPTS ${options.join(' ')}" exec gradle-current --daemon "$@"`
  writeFileSync(program, `#!/bin/sh\n${script}\n`, { mode: 0o755 })
  afterAll(() => run(program, ['--stop', '--gradle-user-home', directory], { cwd: directory }))
  return program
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
