/** The node of `npm run dev`, as a child process. */
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { EXIT_RESTART } from '../../src/base/exit-code.ts'
import { parseJsonObject } from '../../src/base/json.ts'
import { terminalLine } from '../../src/cli/output/log-line.ts'
import { taskDirectory, usedRunnerHomes } from '../../src/platform/runner/paths.disk.ts'
import { killRunner } from '../../src/platform/runner/start.process.ts'
import { WITHOUT_TOKENS, withoutSettings } from '../support/fixture/environment.ts'

export class DevNode {
  readonly directory: string
  readonly url: string
  readonly routerUrl: string
  /** The administrator's token, known after the first start. */
  token = ''
  readonly #launcher: string
  readonly #env: NodeJS.ProcessEnv
  readonly #closing = new AbortController()
  #child: ChildProcess | undefined

  constructor(directory: string, launcher: string, port: number) {
    this.directory = directory
    this.url = `http://127.0.0.1:${port}`
    this.routerUrl = `http://127.0.0.1:${port + 1}`
    this.#launcher = launcher
    this.#env = {
      ...withoutSettings(),
      ...WITHOUT_TOKENS,
      AETHER_DEBUG: '1',
      AETHER_ENCRYPTION_KEY: randomUUID(),
      // The node saves its token there, instead of among the developer's tokens.
      XDG_CONFIG_HOME: join(directory, 'config'),
    }
    writeFileSync(join(directory, 'aether.toml'), `port = ${port}\n[routing]\nport = ${port + 1}\n`)
  }

  /** Resolves with true when the node serves requests, or with false if it exits before. */
  start(): Promise<boolean> {
    this.#closing.signal.throwIfAborted()
    const started = Promise.withResolvers<boolean>()
    const child = spawn(process.execPath, [this.#launcher, 'start', '--json'], {
      cwd: this.directory,
      env: this.#env,
      // The IPC channel stops the node if this process is killed.
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    })
    this.#child = child
    createInterface(child.stderr!).on('line', printLogLine)
    createInterface(child.stdout!).on('line', (line) => {
      const announcement = parseJsonObject(line)
      if (announcement?.['url'] !== this.url) return console.log(line)
      this.token ||= `${announcement['token']}`
      started.resolve(true)
    })
    child.once('close', (code, signal) => {
      started.resolve(false)
      if (this.#child !== child) return
      this.#child = undefined
      if (code === EXIT_RESTART) void this.start()
      else console.error(`The node exited with ${signal ?? `code ${code}`}.`)
    })
    return started.promise
  }

  /**
   * Kills the node and its instances. An orderly stop would wait for requests and for a debugger,
   * and every acknowledged write is already on disk.
   */
  async kill(): Promise<void> {
    const child = this.#child
    this.#child = undefined
    if (child?.kill('SIGKILL')) await once(child, 'exit')
    const data = join(this.directory, 'data')
    for (const home of [data, taskDirectory(data)].flatMap(usedRunnerHomes)) await killRunner(home)
  }

  async close(): Promise<void> {
    this.#closing.abort()
    await this.kill()
  }

  /** Sends a GET, or a POST of `json`, as the administrator. */
  async request(path: string, json?: object): Promise<void> {
    const headers = { Authorization: `Bearer ${this.token}`, 'Content-Type': 'application/json' }
    const post = json && { method: 'POST', body: JSON.stringify(json) }
    const response = await fetch(this.url + path, { headers, ...post })
    const text = await response.text()
    if (!response.ok) throw new Error(`${path}: ${text}`)
  }

  /** Runs an `aether` command as the administrator. */
  async run(...args: readonly string[]): Promise<void> {
    await promisify(execFile)(process.execPath, [this.#launcher, ...args], {
      cwd: this.directory,
      env: { ...this.#env, AETHER_SERVER: this.url, AETHER_TOKEN: this.token },
      signal: this.#closing.signal,
    })
  }
}

/** Prints a line as `aether start` does in a terminal, followed by its stack trace. */
function printLogLine(line: string): void {
  const entry = parseJsonObject(line) as { msg?: string; err?: { stack?: string } } | undefined
  process.stderr.write(entry?.msg === undefined ? `${line}\n` : terminalLine(line, false))
  if (entry?.err?.stack !== undefined) console.error(entry.err.stack)
}
