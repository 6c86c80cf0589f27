/**
 * Helm installs the chart into a real API server with its controllers. No kubelet runs: `Machine`
 * starts the pods as processes in network namespaces, which takes root.
 */
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFailed, onTestFinished, test } from 'vitest'
import { FULL, summarize } from '../../cluster/status-summary.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { writeServiceJar } from '../../support/fixture/service-jar.ts'
import { Builds } from './kubernetes/builds.ts'
import { ControlPlane } from './kubernetes/control-plane.ts'
import { Machine } from './kubernetes/machine.ts'
import { CHART, lacks, ROOT } from './tools.ts'

const MINUTE = 60_000
const PATIENCE = { timeout: 5 * MINUTE, interval: 2_000 }
const NEXT = '99.0.0'

const isSkipped = lacks('helm', 'etcd', 'kube-apiserver', 'bwrap', 'ip') || process.getuid() !== 0

describe.skipIf(isSkipped)('the chart in Kubernetes', { timeout: 25 * MINUTE }, () => {
  let plane: ControlPlane
  let images: Record<string, string>

  beforeAll(async () => {
    plane = new ControlPlane(temporaryDirectory())
    await plane.start()
    images = await makeImages()
  }, 5 * MINUTE)

  afterAll(() => plane.close())

  async function inNamespace(namespace: string) {
    await plane.createNamespace(namespace)
    const directory = temporaryDirectory()
    const machine = new Machine(plane, { namespace, directory, images })
    onTestFinished(() => machine.close())
    onTestFailed(() => {
      for (const pod of podsOf(5)) console.log(`${pod}:\n${machine.log(pod).slice(-2_000)}`)
    })
    await machine.start()
    const secrets = `/api/v1/namespaces/${namespace}/secrets`
    const helm = (command: string, values: string, ...flags: string[]) => {
      const kept = command === 'upgrade' ? ['--reset-then-reuse-values'] : []
      const where = ['--namespace', namespace, '--timeout', '15m']
      return plane.helm([command, 'aether', CHART, '--set', values, ...where, ...kept, ...flags])
    }
    const status = (pod = 'aether-0') => machine.exec(pod, 'cluster', 'status').catch(String)
    const summary = async (pod = 'aether-0') =>
      summarize(JSON.parse(await machine.exec(pod, 'cluster', 'status', '--json')))
    return {
      machine,
      directory,
      helm,
      status,
      summary,
      readSecret: async (name: string) => (await plane.call('GET', `${secrets}/${name}`)).data,
      createSecret: (name: string, stringData: object) =>
        plane.call('POST', secrets, { metadata: { name }, stringData }),
      async untilFull(count: number): Promise<void> {
        await expect
          .poll(() => Object.keys(machine.ready()).sort(), PATIENCE)
          .toEqual(podsOf(count))
        const full = { ...FULL, quorum: `${count} of ${count}`, isMoving: false }
        await expect.poll(() => summary(), PATIENCE).toMatchObject(full)
      },
    }
  }

  test('one pod grows to five, outlives a lost volume, and shrinks without a loss', async () => {
    const { machine, helm, status, summary, readSecret, untilFull } = await inNamespace('growing')
    await helm('install', 'settings.request_log=false', '--wait')
    const secret = await readSecret('aether')
    const builds = new Builds({ host: machine.network.gateway, token: atob(secret['admin-token']) })
    await builds.build()
    const first = machine.ready()['aether-0']

    await builds.during(helm('upgrade', 'replicas=3').then(() => untilFull(3)))
    expect(machine.ready()['aether-0']).toBe(first)
    expect(await readSecret('aether')).toEqual(secret)

    // Without a quorum the Job would wait until it fails.
    await helm('upgrade', 'replicas=1', '--no-hooks')
    await expect.poll(() => summary(), PATIENCE).toMatchObject({ hasQuorum: false })
    await expect.poll(() => status(), PATIENCE).toMatch(/aether-1 .*aether-2 .*StatefulSet/)
    await helm('upgrade', 'replicas=3')
    await untilFull(3)

    // The founder loses its volume while nobody is there to tell it of the cluster.
    for (const pod of ['aether-1', 'aether-2']) machine.pending.add(pod)
    await Promise.all([
      machine.deletePod('aether-0', { withVolume: true }),
      machine.deletePod('aether-1'),
      machine.deletePod('aether-2'),
    ])
    await expect
      .poll(() => machine.log('aether-0'), PATIENCE)
      .toMatch(/empty.*aether-2.*unreachable/s)
    expect(machine.ready()).toEqual({})
    machine.pending.clear()
    await expect
      .poll(() => summary('aether-1'), PATIENCE)
      .toMatchObject({ quorum: '2 of 3', waiting: [{ id: 'aether-0' }] })
    expect(await status('aether-1')).toContain('aether cluster remove aether-0')
    await expect.poll(() => Object.keys(machine.ready()), PATIENCE).toHaveLength(2)
    expect(machine.ready()).not.toHaveProperty('aether-0')
    await builds.checkAll()
    await machine.exec('aether-1', 'cluster', 'remove', 'aether-0')
    await untilFull(3)

    await builds.during(helm('upgrade', 'replicas=5').then(() => untilFull(5)))

    await helm('upgrade', 'replicas=3')
    await expect.poll(() => status(), PATIENCE).toMatch(/aether-3 .*aether-4 .*StatefulSet/)
    await helm('upgrade', 'replicas=5')
    await untilFull(5)
    await builds.checkAll()
    expect(machine.crashes).toEqual([])

    await builds.during(machine.exec('aether-0', 'cluster', 'drain', 'aether-4'))
    await helm('upgrade', 'replicas=4')
    await untilFull(4)
    await builds.checkAll()
    console.log(`${builds.requests} requests\n${await status()}`)
    expect(builds.failures).toEqual([])
    expect(machine.log('aether-0')).not.toContain(atob(secret['admin-token']))
  })

  test('three pods with TLS take new images and keys under builds, and lose no request', async () => {
    const { machine, directory, helm, status, summary, createSecret, untilFull } =
      await inNamespace('three')
    const servername = 'aether.three.svc'
    const tls = makeCertificate(servername)
    const token = randomKey()
    for (const name of ['keys', 'new-keys']) {
      const keys = { 'cluster-secret': randomKey(), 'encryption-key': randomKey() }
      await createSecret(name, { ...keys, 'admin-token': token })
    }
    await createSecret('tls', tls)
    await createSecret('backup', { 'backup-key': randomKey() })
    const values = [
      'replicas=3,existingSecret=keys,settings.request_log=false',
      'tls.existingSecret=tls,tls.clusterSecret=tls',
      'backup.existingClaim=backups,backup.existingSecret=backup',
      'ingress.enabled=true,ingress.host=repo.example.com,ingress.tlsSecret=tls',
      'monitoring.dashboard=true',
    ]
    await helm('install', values.join(), '--wait')
    await expect.poll(() => summary(), PATIENCE).toMatchObject({ isReplicated: true })
    const before = Object.values(machine.ready())
    const host = machine.network.gateway
    const builds = new Builds({ host, token, tls: { ca: tls['ca.crt'], servername } })

    // Without --wait, so that the Job begins while the old pods still run.
    await builds.during(helm('upgrade', `image.tag=${NEXT}`))
    await untilFull(3)
    expect((await status()).match(new RegExp(` ${NEXT}$`, 'gm'))).toHaveLength(3)
    expect(await machine.exec('aether-1', 'infra', 'list')).toMatch(`artifact-repo  ${NEXT}`)
    expect(Object.values(machine.ready()).filter((it) => before.includes(it))).toEqual([])

    await builds.during(helm('upgrade', 'existingSecret=new-keys,previousSecret=keys', '--wait'))
    await untilFull(3)
    await expect
      .poll(() => summary(), PATIENCE)
      .toMatchObject({ keys: { encryption: { waitingFor: [], withPreviousKey: podsOf(3) } } })
    await builds.during(helm('upgrade', 'previousSecret=', '--wait'))
    await untilFull(3)

    await Promise.all(podsOf(3).map((pod) => machine.deletePod(pod)))
    await untilFull(3)
    await builds.checkAll()
    console.log(`${builds.requests} requests\n${await status()}`)
    expect(builds.failures).toEqual([])
    expect(machine.crashes).toEqual([])
    expect(readdirSync(join(directory, 'volumes/backups'))).not.toEqual([])
  })
})

function podsOf(count: number): string[] {
  return Array.from({ length: count }, (_, at) => `aether-${at}`)
}

function randomKey(): string {
  return randomBytes(32).toString('hex')
}

/** This program, and the same as a later release with later services. */
async function makeImages(): Promise<Record<string, string>> {
  const manifest = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
  const [current, next] = [manifest.version, NEXT].map((version) => {
    const directory = join(temporaryDirectory(), 'aether')
    for (const path of ['bin', 'dist', 'lib/maven']) {
      cpSync(join(ROOT, path), join(directory, path), { recursive: true })
    }
    writeFileSync(join(directory, 'package.json'), JSON.stringify({ ...manifest, version }))
    return directory
  })
  cpSync(join(ROOT, 'lib/infra'), join(current, 'lib/infra'), { recursive: true })
  mkdirSync(join(next, 'lib/infra'))
  for (const file of readdirSync(join(ROOT, 'lib/infra'))) {
    await writeServiceJar(join(next, 'lib/infra'), file.replace(/-\d.*/, ''), NEXT)
  }
  return { [`aether:${manifest.version}`]: current, [`aether:${NEXT}`]: next }
}

/** The keys of a Secret of cert-manager, with a certificate that is its own authority. */
function makeCertificate(name: string): Record<string, string> {
  const cwd = temporaryDirectory()
  const command = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 1 -subj /CN=aether -addext subjectAltName=DNS:${name} -keyout key -out certificate`
  execFileSync('openssl', command.split(' '), { cwd, stdio: 'ignore' })
  const read = (file: string) => readFileSync(join(cwd, file), 'utf8')
  return { 'tls.key': read('key'), 'tls.crt': read('certificate'), 'ca.crt': read('certificate') }
}
