/**
 * `npm run bench -- stages`: the time to upload 300 modules to a stage, one request after the other
 * like Maven, and the time to publish them. Each module needs the one before it, so they cannot
 * appear side by side. Exit code 1 unless publishing takes less time.
 */
import { mkdirSync } from 'node:fs'
import { Agent } from 'node:http'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { chainOf, uploadsOf } from '../../maven/stages/release.ts'
import { ClusterFixture, sendRequest } from '../../support/fixture/cluster.ts'
import { FLAGS, type Outcome, type Running, runBench } from './bench.ts'
import { describeMachine } from './machine.ts'
import { round, spreadOf, table, verdict } from './report.ts'

const { values: flags } = parseArgs({ options: FLAGS })
const MODULES = flags.quick ? 30 : 300
const VERSIONS = flags.quick ? ['1'] : ['1', '2', '3']

/** Half of the jars are stored with their records, and half as blobs. */
const jarOf = (name: string) => name.padEnd(/[02468]:[^:]*$/.test(name) ? 20_000 : 200_000)

process.exitCode = await runBench({ flags, packages: {}, machine: describeMachine, measure })

async function measure(scratch: string, running: Running): Promise<Outcome> {
  const results = []
  for (const ids of [['n1'], ['n1', 'n2', 'n3']]) {
    const directory = join(scratch, `${ids.length}`)
    mkdirSync(directory, { recursive: true })
    const cluster = await ClusterFixture.found(ids, { directory })
    running.push(cluster)
    if (ids.length === 1) cluster.node('n1').runAlone()
    for (const node of cluster.nodes.values()) node.launch()
    await Promise.all(cluster.running().map((node) => node.ready()))
    await cluster.authorize()
    const runs = []
    for (const version of VERSIONS) runs.push(await release(cluster, version))
    await cluster.close()
    const uploadMs = spreadOf(runs.map((run) => run.uploadMs)).median
    const publishMs = spreadOf(runs.map((run) => run.publishMs)).median
    results.push({ nodes: ids.length, uploadMs, publishMs, runs })
  }
  const passed = results.every(({ uploadMs, publishMs }) => publishMs < uploadMs)
  const rows = results.map((it) => [`${it.nodes}`, round(it.uploadMs), round(it.publishMs)])
  const text = [
    table(['nodes', `upload of ${MODULES} modules, ms`, 'publishing, ms'], rows),
    `Publishing takes less time than the upload: ${verdict(passed)}`,
  ].join('\n')
  return { passed, text, report: { modules: MODULES, results } }
}

async function release(cluster: ClusterFixture, version: string) {
  const agent = new Agent({ keepAlive: true })
  const send = async (method: string, path: string, body = '') => {
    const options = { method, body, agent, headers: cluster.credentials, timeoutMs: 120_000 }
    const answer = await sendRequest(cluster.node('n1').origin + path, options)
    if (answer.status >= 300) throw new Error(`${method} ${path}: ${answer.body}`)
    return answer.body
  }
  const uploads = uploadsOf(chainOf('com.acme', version, MODULES - 1), jarOf)
  const stage = JSON.parse(await send('POST', '/api/v1/stages'))
  const begunMs = performance.now()
  for (const [path, body] of uploads) await send('PUT', `${stage.path}/${path}`, body)
  const uploadedMs = performance.now()
  await send('POST', `/api/v1/stages/${stage.id}/publish`)
  const publishMs = performance.now() - uploadedMs
  agent.destroy()
  return { uploadMs: uploadedMs - begunMs, publishMs }
}
