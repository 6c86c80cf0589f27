import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { expect } from 'vitest'
import { aether } from '../../cli/fixture.ts'
import { startServer, temporaryDirectory } from '../../support/fixture/server.ts'

/** Someone who uses a server by the command line and by HTTP, with a home directory of their own. */
export class Actor {
  readonly url: string
  readonly token: string | undefined
  readonly home: string

  constructor(url: string, token?: string, home = temporaryDirectory()) {
    this.url = url
    this.token = token
    this.home = home
  }

  get env() {
    return { HOME: this.home, AETHER_SERVER: this.url, AETHER_TOKEN: this.token ?? '' }
  }

  /** Runs a command, whose words are separated by spaces. */
  run(command: string, stdin?: string) {
    return aether(command.split(' '), { env: this.env, cwd: this.home, stdin })
  }

  /** Runs a command on a terminal. Each question waits for the next of the `answers`. */
  answer(command: string, ...answers: (() => Promise<string>)[]) {
    const stdin = new PassThrough()
    const onStderr = async (text: string) => {
      if (text.endsWith('[y/N] ')) stdin.write(`${(await answers.shift()?.()) ?? 'n'}\n`)
    }
    const options = { env: this.env, cwd: this.home, stdin, isTyped: true, onStderr }
    return aether(command.split(' '), options)
  }

  /** The output of a command that has to succeed. */
  async ok(command: string, stdin?: string): Promise<string> {
    const { exitCode, stdout, stderr } = await this.run(command, stdin)
    expect(exitCode, `${command}: ${stdout}${stderr}`).toBe(0)
    return stdout.trimEnd()
  }

  async json(command: string) {
    return JSON.parse(await this.ok(`${command} --json`))
  }

  /** The holder of a new token. */
  async createToken(nameAndFlags: string): Promise<Actor> {
    return new Actor(this.url, await this.ok(`token create ${nameAndFlags}`))
  }

  at(url: string): Actor {
    return new Actor(url, this.token, this.home)
  }

  /** A path without a slash in front is below `/repository/`. The token is the password. */
  async send(method: string, path: string, body?, headers = {}) {
    const basic = this.token && { Authorization: `Basic ${btoa(`any:${this.token}`)}` }
    const url = this.url + (path.startsWith('/') ? path : `/repository/${path}`)
    const options = { method, body, headers: { ...basic, ...headers }, redirect: 'manual' }
    const response = await fetch(url, options)
    return { status: response.status, headers: response.headers, text: await response.text() }
  }

  get(path: string, headers = {}) {
    return this.send('GET', path, undefined, headers)
  }

  async status(path: string): Promise<number> {
    return (await this.get(path)).status
  }

  /** The status of an upload of the POM of `groupId:artifactId:version`. */
  async deploy(coordinates: string, repository = 'releases'): Promise<number> {
    const [groupId, artifactId, version] = coordinates.split(':')
    const fields = Object.entries({
      modelVersion: '4.0.0',
      groupId,
      artifactId,
      version,
      packaging: 'pom',
    })
    const pom = `<project>${fields.map(([name, text]) => `<${name}>${text}</${name}>`).join('')}</project>`
    return (await this.send('PUT', `${repository}/${pomPath(coordinates)}`, pom)).status
  }

  /** The entries of the audit log as `by action subject`. */
  async audit(): Promise<string[]> {
    const { entries } = await this.json('audit')
    return entries.map(({ by, action, subject }) => `${by} ${action} ${subject}`)
  }
}

export function pomPath(coordinates: string): string {
  const [groupId, artifactId, version] = coordinates.split(':')
  return `${groupId.replaceAll('.', '/')}/${artifactId}/${version}/${artifactId}-${version}.pom`
}

/** A node that needs a token for every request, as in a company. `toml` are further settings. */
export async function startCompany(toml = '', options = {}) {
  const cwd = temporaryDirectory()
  writeFileSync(join(cwd, 'aether.toml'), `hosts = ["repo.test"]\nrequest_log = false\n${toml}`)
  const server = await startServer({ cwd, ...options })
  return { server, admin: new Actor(server.url, server.token), anonymous: new Actor(server.url) }
}

/** A new local user, who has set their password and is signed in. */
export async function addLocalUser(admin: Actor, nameAndFlags: string, password = 'a password') {
  const user = new Actor(admin.url)
  await user.ok(`login --link ${await admin.ok(`user add ${nameAndFlags}`)}`, password)
  return user
}
