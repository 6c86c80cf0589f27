/**
 * Runs three nodes of a release, and saves their data as `released-<version>/cluster.tar.xz`.
 *
 *   node test/support/make-cluster-sample.ts <version>
 */
import { deepStrictEqual } from 'node:assert'
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterEveryFile, runAll } from './fixture/cleanup.ts'
import { ClusterSample, NODES } from './fixture/cluster-sample.ts'
import { jarOf } from './fixture/jar.ts'
import { releasedFile, unpackReleasedProgram } from './fixture/released.ts'
import { temporaryDirectory } from './fixture/server.ts'

/** What a node fetches or creates again. */
const REBUILT = ['jars', 'runner', 'instance-tmp', 'node-process.json', 'slices']

const [version] = process.argv.slice(2)
const directory = temporaryDirectory()
const launcher = join(unpackReleasedProgram(version, directory), 'bin/aether.mjs')
const sample = await ClusterSample.create(version, { directory, launcher: () => launcher })

async function retry(work: () => Promise<unknown>): Promise<unknown> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await work()
    } catch (cause) {
      if (attempt === 30) throw cause
      await sleep(1_000)
    }
  }
}

function command(text: string): Promise<unknown> {
  return retry(async () => {
    const { code, output } = await sample.run(launcher, ...text.split(' '))
    if (code !== 0) throw new Error(output)
  })
}

async function deployShop(): Promise<void> {
  const services = ['caching', ...(sample.hasAllServices ? ['messaging', 'files'] : [])]
  for (const service of services) await command(`infra install ${service}`)
  const main = `import { createServer } from 'node:http'
    createServer((_, response) => response.end('${sample.content.route}')).listen(process.env.PORT, process.env.HOST)`
  const manifest = ['Slice-Artifact: com.acme:shop:1', 'Slice-Main: main.mjs']
  writeFileSync(join(directory, 'shop.jar'), await jarOf(manifest, [['main.mjs', main]]))
  await command('deploy shop.jar --group com.acme --artifact shop --version 1')
  const blueprint = `[blueprint]
    name = "shop"
    requires = ${JSON.stringify(['http-routing', ...services])}
    [slices."com.acme:shop:1"]
    instances = 1
    memory = "128MB"
    [routing]
    "/shop/*" = "shop"`
  writeFileSync(join(directory, 'shop.toml'), blueprint)
  await command('blueprint apply shop.toml')
}

try {
  await sample.start()
  await sample.cluster.authorize()
  sample.token = sample.cluster.credentials['Authorization'].replace('Bearer ', '')
  writeFileSync(join(directory, 'admin.token'), sample.token)
  await deployShop()
  for (const write of sample.writes(launcher)) await retry(write)
  await retry(async () => deepStrictEqual(await sample.read(launcher, 'n3'), sample.content))
  // Persistent caches write their files every second.
  await sleep(3_000)
  await Promise.all(NODES.map((id) => sample.cluster.node(id).stop()))
  await sample.close()
  const excluded = REBUILT.map((name) => `--exclude=n?/data/${name}`)
  const files = ['admin.token', ...NODES.map((id) => `${id}/data`)]
  const archive = releasedFile(version, 'cluster.tar.xz')
  const owner = ['--owner=0', '--group=0']
  execFileSync('tar', ['-cJf', archive, '-C', directory, ...owner, ...excluded, ...files])
} finally {
  await sample.close()
  await runAll(afterEveryFile)
}
