/**
 * `npm run bench -- access`: the rate of GETs with a token that has 1,000 grants, beside that with
 * a token for everything on a node without grants. Exit code 1 when it is more than 5% lower.
 */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { utf8 } from '../../../src/base/bytes.ts'
import { savedToken } from '../../../src/cli/session/kept-tokens.ts'
import { metadataNaming } from '../../maven/protocol/client.ts'
import { startAether } from './aether.ts'
import { alternate, FLAGS, type Outcome, runBench } from './bench.ts'
import { pomOf } from './deploy.ts'
import { describeMachine } from './machine.ts'
import { store } from './server.ts'
import { measureLoad } from './wrk.ts'

const FULL = { grants: 1_000, warmRuns: 4, pairs: 9, durationS: 3 }
const QUICK = { grants: 50, warmRuns: 1, pairs: 1, durationS: 1 }
const BAR = 0.95

/** The deciding grant is two groups above that of the file. */
const GROUP = 'com.acme.team0.shop.web'
const HOME = `${GROUP.replaceAll('.', '/')}/app`
const POM = `${HOME}/1.0/app-1.0.pom`

const { values: flags } = parseArgs({ options: FLAGS })
const size = flags.quick ? QUICK : FULL

process.exitCode = await runBench({
  flags,
  packages: { wrk: 'wrk', taskset: 'util-linux' },
  machine: describeMachine,
  measure,
})

async function measure(scratch: string): Promise<Outcome> {
  const plain = await prepare(join(scratch, 'plain'), 0)
  const granted = await prepare(join(scratch, 'granted'), size.grants)
  await alternate(size.warmRuns, granted, plain)
  const pairs = await alternate(size.pairs, granted, plain)
  const ratios = pairs.map(({ ours, theirs }) => ours / theirs).sort((a, b) => a - b)
  const ratio = ratios[ratios.length >> 1]
  const lines = pairs.map(({ ours, theirs }) => `${ours.toFixed(0)} / ${theirs.toFixed(0)} req/s`)
  const summary = `GET a pom from a group with ${size.grants} grants / with none: ${ratio.toFixed(3)}`
  const text = [...lines, `${summary} (median; the bar is ${BAR})`].join('\n')
  return { passed: flags.quick || ratio >= BAR, text, report: { ...size, pairs, ratio } }
}

/** Starts a node, and returns a function that measures its requests a second. */
async function prepare(directory: string, grants: number): Promise<() => Promise<number>> {
  mkdirSync(directory)
  // The node keeps the administrator's token there.
  process.env.XDG_CONFIG_HOME = directory
  const server = await startAether({ directory })
  await store(server, `/repository/releases/${POM}`, utf8(pomOf(GROUP, 'app', '1.0')))
  await store(
    server,
    `/repository/releases/${HOME}/maven-metadata.xml`,
    utf8(metadataNaming('1.0')),
  )
  const post = async (path: string, body: object) => {
    const headers = { Authorization: `Bearer ${savedToken(server.origin, process.env)}` }
    const options = { method: 'POST', headers, body: JSON.stringify(body) }
    const response = await fetch(`${server.origin}/api/v1/${path}`, options)
    if (!response.ok) throw new Error(`${path}: ${await response.text()}`)
    return response.json()
  }
  const limit = grants === 0 ? {} : { groupIds: ['org.other'] }
  const { token } = await post('tokens', { name: 'ci', role: 'read', ...limit })
  for (let team = 0; team < grants; team++) {
    const target = { repository: 'releases', groupId: `com.acme.team${team}` }
    await post('grants', { subject: 'token:ci', action: 'read', ...target })
  }
  const headers = { Authorization: `Basic ${btoa(`ci:${token}`)}` }
  const load = { script: 'get', path: `/repository/public/${POM}`, headers }
  return async () => (await measureLoad(server, load, size.durationS)).requestsPerSecond
}
