/**
 * `node test/system/bench/replay-record.ts`: records `recorded-builds.tsv` anew. Maven and Gradle build
 * `examples/bookstore` through a node that proxies what Maven uses on this machine.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { LAUNCHER, startAether } from './aether.ts'
import { Project } from './builds-project.ts'
import { RECORDING } from './replay-requests.ts'

const PUBLIC = '/repository/public/'

const HEAD = `# The requests of four builds of examples/bookstore, as replay-record.ts has recorded them: Maven and
# Gradle on a new machine, Maven again for sources and updates as an IDE asks, and Gradle with
# --refresh-dependencies. Columns: method, status, the file's bytes, path.
`

const UPDATES = ['versions:display-dependency-updates', '-DprocessDependencyManagement=false']

const scratch = mkdtempSync(join(tmpdir(), 'aether-record-'))
const node = await startAether({ directory: scratch, core: 'any' })
try {
  execFileSync(process.execPath, [LAUNCHER, '--server', node.origin, 'repo', 'add', 'central'])
  const project = new Project(scratch)
  await project.build('Maven', node.origin)
  await project.buildAgain('Maven', node.origin, ['dependency:sources', ...UPDATES])
  await project.build('Gradle', node.origin)
  await project.buildAgain('Gradle', node.origin, ['--refresh-dependencies'])
  const lines = []
  for (const { method, status, url: target } of loggedRequests(join(scratch, 'aether.log'))) {
    const { headers } = await fetch(node.origin + target, { method: 'HEAD' })
    const sizeBytes = status === 200 ? headers.get('content-length') : 0
    lines.push([method, status, sizeBytes, target.slice(PUBLIC.length)].join('\t'))
  }
  writeFileSync(RECORDING, `${HEAD}${lines.join('\n')}\n`)
} finally {
  await node.stop()
  rmSync(scratch, { recursive: true, force: true })
}

function loggedRequests(log: string) {
  return readFileSync(log, 'utf8')
    .split('\n')
    .filter((line) => line.includes(`"url":"${PUBLIC}`))
    .map((line) => JSON.parse(line))
}
