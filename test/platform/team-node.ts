/** A single node, as an application team uses it through the command line. */
import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { aether } from '../cli/fixture.ts'
import { sendRequest } from '../support/fixture/cluster.ts'
import { jarOf } from '../support/fixture/jar.ts'
import { freePort } from '../support/fixture/port.ts'
import { startServer, temporaryDirectory } from '../support/fixture/server.ts'
import { bundledSlice } from '../support/fixture/slice.ts'

export class TeamNode {
  directory = temporaryDirectory()
  server
  router

  async start(launcher, internalPort) {
    const { directory } = this
    // Slices run as users of their own if those can reach the data directory.
    chmodSync(directory, 0o755)
    const port = await freePort()
    const settings = [
      `[routing]\nport = ${port}`,
      // Released versions reject this setting.
      launcher ? '' : `internal_port = ${internalPort ?? (await freePort())}`,
      `[caching]\nport = ${await freePort()}`,
      `[services.messaging]\nport = ${await freePort()}`,
    ]
    writeFileSync(join(directory, 'aether.toml'), settings.join('\n'))
    this.router = `http://127.0.0.1:${port}`
    this.server = await startServer({
      data: join(directory, 'data'),
      cwd: directory,
      launcher,
      port: await freePort(),
    })
  }

  /** Runs a command, with `words` split at spaces and `more` as they are. */
  run(words, ...more) {
    const env = { AETHER_SERVER: this.server.url, AETHER_TOKEN: this.server.token }
    return aether([...words.split(' '), ...more], { env, cwd: this.directory })
  }

  async ok(words, ...more) {
    const ran = await this.run(words, ...more)
    expect(ran.exitCode, ran.stderr).toBe(0)
    return ran
  }

  async json(words) {
    return JSON.parse((await this.ok(words, '--json')).stdout)
  }

  /** Returns the `error` in the JSON of a command that has to fail. */
  async error(words) {
    const { exitCode, stdout } = await this.run(words, '--json')
    expect(exitCode, stdout).not.toBe(0)
    return JSON.parse(stdout).error
  }

  /** Calls `<service> <method>`, and returns the result or the error text. */
  async call(target, input = {}) {
    const { exitCode, stdout, stderr } = await this.run(`call ${target}`, JSON.stringify(input))
    if (exitCode !== 0) return stderr
    return stdout.trim() === '' ? undefined : JSON.parse(stdout)
  }

  /** Bundles and deploys a slice in TypeScript. */
  async deploy(artifact, source) {
    const manifest = [`Slice-Artifact: ${artifact}`, 'Slice-Main: main.mjs']
    const jar = await jarOf(manifest, [['main.mjs', await bundledSlice(source)]])
    await this.ok('deploy', this.write('my-app.jar', jar))
  }

  apply(name, rest, ...flags) {
    const text = `[blueprint]\nname = "${name}"\nmin_healthy_time = 0\n${rest}`
    return this.ok('blueprint apply', this.write(`${name}.toml`, text), ...flags)
  }

  write(name, contents) {
    writeFileSync(join(this.directory, name), contents)
    return name
  }

  async get(path, headers = {}) {
    return `${(await sendRequest(this.router + path, { headers })).body}`
  }
}
