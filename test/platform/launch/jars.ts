import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  type LaunchOptions,
  type PreparedLaunch,
  prepareLaunch,
} from '../../../src/platform/launch/launch.driver.ts'
import { type Files, jarOf, moduleJarOf } from '../../support/fixture/jar.ts'
import { freePort } from '../../support/fixture/port.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

/** Writes a jar, and gives its path. */
export async function writeJar(
  lines: readonly string[] | undefined,
  files: Files,
): Promise<string> {
  return write(await jarOf(lines, files))
}

export async function moduleJar(source: string, files: Files = []): Promise<string> {
  return write(await moduleJarOf(source, files))
}

function write(jar: Buffer): string {
  const path = join(temporaryDirectory(), 'program.jar')
  writeFileSync(path, jar)
  return path
}

/** The first bytes of a class that needs this Java. */
export function classFor(java: number): Buffer {
  const bytes = Buffer.alloc(64)
  bytes.writeUInt32BE(0xcafebabe)
  bytes.writeUInt16BE(java + 44, 6)
  return bytes
}

export function optionsFor(jar: string, options: Partial<LaunchOptions> = {}): LaunchOptions {
  return {
    jar,
    digest: 'd1',
    directory: temporaryDirectory(),
    data: undefined,
    memoryBytes: 512 * 1_024 ** 2,
    java: undefined,
    args: [],
    env: {},
    config: {},
    platform: { url: 'http://127.0.0.1:1', token: 'token' },
    ...options,
  }
}

export async function prepared(
  jar: string,
  options: Partial<LaunchOptions> = {},
): Promise<PreparedLaunch> {
  const launch = await prepareLaunch(optionsFor(jar, options))
  if (!launch.ok) throw new Error(launch.error.detail)
  return launch.value
}

/** An instance as the runner starts it, once it listens. */
export class Instance {
  readonly url: string
  readonly #child: ChildProcess
  #output = ''

  private constructor(child: ChildProcess, port: number) {
    this.#child = child
    this.url = `http://127.0.0.1:${port}`
    for (const stream of [child.stdout, child.stderr]) {
      stream?.on('data', (chunk) => {
        this.#output += chunk
      })
    }
  }

  static async start({ command, args, env, cwd }: PreparedLaunch): Promise<Instance> {
    const port = await freePort()
    const withPort = (text: string) => text.replaceAll('{port}', `${port}`)
    const variables = Object.entries(env).map(([name, value]) => [name, withPort(value)])
    const child = spawn(command, args.map(withPort), { cwd, env: Object.fromEntries(variables) })
    const instance = new Instance(child, port)
    while (!(await fetch(instance.url, { method: 'HEAD' }).catch(() => undefined))) {
      if (child.exitCode !== null) throw new Error(`it ended: ${instance.output}`)
    }
    return instance
  }

  get output(): string {
    return this.#output
  }

  get pid(): number {
    return this.#child.pid ?? 0
  }

  /** Resolves with the exit code. */
  async stop(): Promise<number | null> {
    if (this.#child.exitCode !== null) return this.#child.exitCode
    const exited = once(this.#child, 'close')
    this.#child.kill('SIGTERM')
    const [code] = await exited
    return code
  }
}
