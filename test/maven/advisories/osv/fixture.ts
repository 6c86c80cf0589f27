import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pino } from 'pino'
import { vi } from 'vitest'
import { readConfig } from '../../../../src/node/config/config.ts'
import { openNode } from '../../../../src/node/node.ts'
import { aether, pomOf } from '../../../cli/fixture.ts'
import { jarOf } from '../../../support/fixture/jar.ts'
import { temporaryDirectory } from '../../../support/fixture/server.ts'
import { propertiesOf } from '../contents/fixture.ts'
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
    urlOf,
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

/** A slice `g:a:v` that can run, and into which the libraries are shaded. */
export function sliceWith(name: string, ...libraries: readonly string[]): Promise<Buffer> {
  const files = [name, ...libraries].flatMap((each) => Object.entries(propertiesOf(each)))
  const main = ['main.mjs', 'export const slice = {}'] as const
  return jarOf([`Slice-Artifact: ${name}`, 'Slice-Main: main.mjs'], [main, ...files])
}

/** Deploys such a slice with its POM. */
export async function deploySlice(client, repository: string, name: string, ...libraries) {
  const files = { '.jar': await sliceWith(name, ...libraries), '.pom': pomOf(...name.split(':')) }
  for (const [ending, body] of Object.entries(files)) {
    const sent = await client.send('PUT', fileOf(repository, name, ending), body)
    if (sent.status !== 201) throw new Error(sent.text)
  }
}

/** Waits until every hosted version is indexed. */
export async function indexed(client): Promise<void> {
  const isIndexed = async () => {
    const { isIndexing, coverage } = await client.json('affected', 'g:a')
    return !isIndexing && coverage.notIndexed === 0
  }
  await vi.waitUntil(isIndexed, { timeout: 60_000 })
}

export function blueprintOf(name: string, artifact: string, instances: number): string {
  return `[blueprint]\nname = "${name}"\n[slices]\n"${artifact}" = { instances = ${instances} }\n`
}
