import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pino } from 'pino'
import { readConfig } from '../../../src/node/config/config.ts'
import { openNode } from '../../../src/node/node.ts'
import { aether } from '../../cli/fixture.ts'
import { temporaryDirectory } from '../../fixture/server.ts'
import { exportOf } from './osv.ts'

/** The command line and HTTP of an administrator, against the server at `urlOf()`. */
export function clientOf(urlOf: () => string, token: string) {
  const directory = temporaryDirectory()
  const runAs = (as, ...args) =>
    aether(args, { env: { AETHER_SERVER: urlOf(), AETHER_TOKEN: as }, cwd: directory })
  const run = (...args) => runAs(token, ...args)
  const write = (name: string, bytes: Buffer | string) => {
    writeFileSync(join(directory, name), bytes)
    return join(directory, name)
  }
  async function json(...args) {
    const { exitCode, stdout, stderr } = await run('--json', ...args)
    if (exitCode !== 0) throw new Error(`${args.join(' ')}: ${stdout}${stderr}`)
    return JSON.parse(stdout)
  }
  return {
    directory,
    token,
    run,
    runAs,
    json,
    write,
    /** Replaces the advisories with these records. */
    load: async (...records) =>
      json('advisories', 'update', write('all.zip', await exportOf(records)), '--force'),
    async send(method: string, path: string, body?: Buffer | string, as = token) {
      const headers = { Authorization: `Bearer ${as}` }
      const response = await fetch(urlOf() + path, { method, headers, body })
      const { status, statusText } = response
      return { status, statusText, text: await response.text() }
    },
  }
}

/** A node in this process. Only one can be open at a time. */
export async function openTestNode() {
  const data = temporaryDirectory()
  const open = () => {
    const config = readConfig({ data, port: 0, host: '127.0.0.1' }, {})
    return openNode({ config: config.value, logger: pino({ level: 'silent' }) })
  }
  let node = await open()
  const { freshToken } = await node.ready
  return {
    ...clientOf(() => node.url, freshToken),
    async restart() {
      await node.close(true)
      node = await open()
      await node.ready
    },
    close: () => node.close(true),
  }
}

/** The path of a file of `g:a:v` in a repository. */
export function fileOf(repository: string, name: string, ending = '.jar'): string {
  const [groupId, artifactId, version] = name.split(':')
  const directory = `${groupId.replaceAll('.', '/')}/${artifactId}/${version}`
  return `/repository/${repository}/${directory}/${artifactId}-${version}${ending}`
}
