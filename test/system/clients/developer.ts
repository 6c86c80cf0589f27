import { appendFileSync, mkdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect } from 'vitest'
import type { Actor } from '../../node/access/fixture.ts'
import { MAVEN_OPTS } from '../../support/fixture/jvm.ts'
import { JVM_OPTS } from './gradle.ts'
import { type Run, run } from './maven.ts'

/** Whatever a build would send to another machine fails on this one. */
const NO_WAY_OUT = '-Dhttps.proxyHost=127.0.0.1 -Dhttps.proxyPort=1'

/** Someone with a token, whose builds have no settings but those of `aether setup`. */
export class Developer {
  readonly actor: Actor
  /** The lines for the shell that were printed. */
  readonly shell: string[] = []
  /** The files of a project that were printed. */
  readonly files: Record<string, string> = {}
  #isTokenStored = false

  constructor(actor: Actor) {
    this.actor = actor
  }

  /** Runs `aether setup`, and puts each text that it prints where it says. */
  async setUp(words: string): Promise<this> {
    const { snippets } = await this.actor.json(`setup ${words}`)
    this.#isTokenStored = words.includes('--write')
    for (const { file, text } of snippets) {
      if (file.startsWith('Shell')) this.shell.push(text)
      else if (!file.startsWith('~/')) this.files[file] = `${this.files[file] ?? ''}${text}\n`
      else {
        const path = join(this.actor.home, file.slice(2))
        mkdirSync(dirname(path), { recursive: true })
        appendFileSync(path, `${text}\n`)
      }
    }
    return this
  }

  get env(): Record<string, string> {
    const { home, token = '', env } = this.actor
    const own = `${NO_WAY_OUT} -Duser.home=${home}`
    const java = `${JVM_OPTS} ${own}`
    return {
      ...env,
      AETHER_TOKEN: this.#isTokenStored ? '' : token,
      MAVEN_OPTS: `${MAVEN_OPTS} ${own}`,
      GRADLE_OPTS: `${java} "-Dorg.gradle.jvmargs=${JVM_OPTS}"`,
      SBT_OPTS: `${java} -Xmx768m`,
      GRADLE_USER_HOME: join(home, '.gradle'),
      XDG_CACHE_HOME: join(home, '.cache'),
      TERM: 'dumb',
    }
  }

  bash(cwd: string, script: string, env = {}): Promise<Run> {
    return run('bash', ['-ec', script], { cwd, env: { ...this.env, ...env } })
  }

  /** The output of a script that has to succeed. */
  async succeed(cwd: string, script: string, env = {}): Promise<string> {
    const { code, output } = await this.bash(cwd, script, env)
    expect(code, output.slice(-4_000)).toBe(0)
    return output
  }
}
