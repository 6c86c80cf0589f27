/** Runs a sequence against Nexus or Aether, and returns what a build would see at each step. */

import { aether } from '../../cli/fixture.ts'
import { basic, NEXUS_ADMIN } from '../../support/fixture/nexus.ts'
import { startServer } from '../../support/fixture/server.ts'
import { bytesOf, metadataOf, pathOf, sha1Of, snapshotPathOf, versionsPathOf } from './content.ts'
import { PROXIES } from './steps.ts'
import { PARTNER_ACCOUNT, serve, Upstreams } from './upstreams.ts'

const MEMBERS = ['releases', 'snapshots', ...PROXIES.map(({ name }) => name)]
const SOURCES = ['hosted', 'rebuilt', ...PROXIES.map(({ name }) => name)]

/** Uses new repositories whose names start with `prefix`, without auto-block and negative cache. */
export function runOnNexus(nexus, prefix: string, steps) {
  return run(steps, async (urlOf) => {
    await nexus.addHosted(`${prefix}releases`)
    await nexus.addHosted(`${prefix}snapshots`, {
      maven: { versionPolicy: 'SNAPSHOT' },
      storage: { writePolicy: 'ALLOW' },
    })
    for (const { name, hasSnapshots, hasCredentials } of PROXIES) {
      const { name: username, password } = PARTNER_ACCOUNT
      await nexus.addProxy(prefix + name, urlOf(name), {
        maven: { versionPolicy: hasSnapshots ? 'MIXED' : 'RELEASE' },
        proxy: { metadataMaxAge: 0 },
        negativeCache: { enabled: false },
        httpClient: hasCredentials
          ? { authentication: { type: 'username', username, password } }
          : {},
      })
    }
    await nexus.addGroup(
      `${prefix}public`,
      MEMBERS.map((name) => prefix + name),
    )
    const headers = { authorization: basic(NEXUS_ADMIN) }
    return { url: `${nexus.url}/repository/${prefix}`, headers }
  })
}

/** Uses a new node, since claims apply to all repositories of a server. */
export async function runOnAether(steps, launcher?: string) {
  const server = await startServer({ launcher })
  const command = async (line: string) => {
    const env = { AETHER_SERVER: server.url, AETHER_TOKEN: server.token }
    const options = { env, stdin: PARTNER_ACCOUNT.password }
    const { exitCode, stderr } = await aether(line.split(' '), options)
    if (exitCode !== 0) throw new Error(`aether ${line}: ${stderr}`)
  }
  const seen = await run(steps, async (urlOf) => {
    for (const { name, hasSnapshots, hasCredentials } of PROXIES) {
      const flags = `--url ${urlOf(name)} --versions ${hasSnapshots ? 'any' : 'release'}`
      // The others stand for public upstreams, although they are on loopback.
      const login = hasCredentials
        ? ` --username ${PARTNER_ACCOUNT.name} --password`
        : ' --exclusive='
      await command(`repo add ${name} ${flags} --metadata-max-age-minutes 0${login}`)
    }
    await command(`repo set public --members ${MEMBERS.join(',')}`)
    // The circuit breaker and the negative cache have no switch.
    const forgetFailures = async () => {
      for (const { name } of PROXIES) await command(`repo reset ${name}`)
    }
    const setExclusive = () => command('repo set partner --exclusive=')
    return { url: `${server.url}/repository/`, forgetFailures, setExclusive }
  })
  await server.stop()
  return seen
}

async function run(steps, configure) {
  const upstreams = new Upstreams()
  const served = await serve(upstreams)
  try {
    const server = await configure(served.urlOf)
    const client = new Client(server)
    const seen = []
    let hasChanged = false
    for (const step of steps) {
      const isRequest = step.kind in client
      if (isRequest && hasChanged) await server.forgetFailures?.()
      hasChanged = !isRequest
      upstreams.apply(step)
      if (step.kind === 'set-exclusive') await server.setExclusive?.()
      seen.push(isRequest ? await client[step.kind](step) : null)
    }
    return seen
  } finally {
    served.close()
  }
}

/** Sends Maven's requests. Each public method handles the steps of its name. */
class Client {
  readonly #server
  readonly #deployed = { releases: [], snapshots: [] }

  constructor(server) {
    this.#server = server
  }

  async deploy(step) {
    const repository = step.build === undefined ? 'releases' : 'snapshots'
    const source = step.isRebuilt ? 'rebuilt' : 'hosted'
    const files = ['jar', 'pom'].map((file) => [pathOf(step, file), bytesOf(step, file, source)])
    for (const [path, body] of [...files, ...metadataOf([...this.#deployed[repository], step])]) {
      const { status } = await this.#send(`${repository}/${path}`, 'PUT', body)
      if (status >= 300) return { status }
      await this.#send(`${repository}/${path}.sha1`, 'PUT', sha1Of(body))
    }
    this.#deployed[repository].push(step)
    return { status: 201 }
  }

  async download(step) {
    const path = `public/${pathOf(step, step.file)}`
    const { status, body } = await this.#send(path)
    if (status !== 200) return { status }
    const source = SOURCES.find((name) => bytesOf(step, step.file, name).equals(body))
    return { status, source: source ?? `unknown bytes: ${body}` }
  }

  async versions(step) {
    const { status, body } = await this.#send(`public/${versionsPathOf(step)}`)
    if (status !== 200) return { status }
    const list = /<versions>(.*)<\/versions>/s.exec(body)?.[1] ?? ''
    return { status, versions: [...list.matchAll(/<version>(.*?)</g)].map((it) => it[1]).sort() }
  }

  async snapshot(step) {
    const { status, body } = await this.#send(`public/${snapshotPathOf(step)}`)
    if (status !== 200) return { status }
    const jar = /<extension>jar<\/extension>\s*<value>[^<]*-(\d+)</.exec(body)
    return { status, build: Number(jar?.[1]) }
  }

  async #send(path, method = 'GET', body = undefined) {
    const { url, headers } = this.#server
    const response = await fetch(url + path, { method, headers, body })
    return { status: response.status, body: Buffer.from(await response.arrayBuffer()) }
  }
}
