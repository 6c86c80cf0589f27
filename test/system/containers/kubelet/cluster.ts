/** A Kubernetes cluster with a real kubelet, kube-proxy and CoreDNS; see `run-cluster.sh`. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { temporaryDirectory } from '../../../support/fixture/server.ts'
import { writeServiceJar } from '../../../support/fixture/service-jar.ts'
import { ROOT } from '../../deploy/tools.ts'
import { IMAGE } from '../cluster.ts'
import { docker, run } from '../docker.ts'

/** The version of an image that is this program as a later release, with later services. */
export const NEXT = '99.0.0'

/** Holds the namespaces of a pod, as Kubernetes's own pause image does. */
const PAUSE = `FROM ${IMAGE}
ENTRYPOINT ["node", "--eval", "process.on('SIGTERM', () => process.exit()); setInterval(() => {}, 1e9)"]
`

const NEXT_RELEASE = `FROM ${IMAGE}
COPY package.json /opt/aether/
COPY infra /opt/aether/lib/next
USER 0
RUN ["node", "--eval", "process.chdir('/opt/aether/lib'); fs.rmSync('infra', { recursive: true }); fs.cpSync('next', 'infra', { recursive: true })"]
USER 10001:10001
`

export class KubeletCluster {
  readonly directory = temporaryDirectory()
  #script: ChildProcess | undefined
  #closed: Promise<unknown> | undefined

  async start(): Promise<void> {
    await saveImages(join(this.directory, 'images.tar'))
    const script = spawn(join(import.meta.dirname, 'run-cluster.sh'), [this.directory])
    this.#script = script
    this.#closed = once(script, 'close')
    const failure = await Promise.race([once(script.stdout, 'data'), text(script.stderr)])
    if (typeof failure === 'string') throw new Error(`Kubernetes did not start:\n${failure}`)
  }

  async close(): Promise<void> {
    this.#script?.stdin.end()
    await this.#closed
  }

  /** Runs a command, whose words are separated by spaces, on the cluster's machine. */
  run(command: string, ...more: string[]): Promise<string> {
    const env = { PATH: process.env['PATH'], HOME: this.directory, KUBECONFIG: 'kubeconfig' }
    const args = [...this.#network(), ...command.split(' '), ...more]
    return run('nsenter', args, { env, cwd: this.directory })
  }

  /** Deploys and resolves through the Service while `work` runs, and returns what failed. */
  async buildDuring(token: string, work: () => Promise<unknown>) {
    const host = await this.run('kubectl get service aether --output jsonpath={.spec.clusterIP}')
    const program = [process.execPath, join(import.meta.dirname, 'run-builds.ts'), host, token]
    const builds = spawn('nsenter', [...this.#network(), ...program], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    const report = text(builds.stdout)
    await work().finally(() => builds.stdin.end())
    return JSON.parse(await report)
  }

  #network(): string[] {
    return ['--net', '--target', readFileSync(join(this.directory, 'pid'), 'utf8').trim()]
  }
}

async function saveImages(file: string): Promise<void> {
  const cwd = temporaryDirectory()
  const manifest = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
  writeFileSync(join(cwd, 'package.json'), JSON.stringify({ ...manifest, version: NEXT }))
  mkdirSync(join(cwd, 'infra'))
  for (const jar of readdirSync(join(ROOT, 'lib/infra'))) {
    await writeServiceJar(join(cwd, 'infra'), jar.replace(/-\d.*/, ''), NEXT)
  }
  const images = { 'aether-kubelet:pause': PAUSE, [`aether:${NEXT}`]: NEXT_RELEASE }
  for (const [tag, dockerfile] of Object.entries(images)) {
    writeFileSync(join(cwd, 'Dockerfile'), dockerfile)
    await docker(`build --network none --tag ${tag} .`, { cwd })
  }
  const tags = Object.keys(images)
  await run('docker', ['save', '--output', file, IMAGE, ...tags])
  await run('docker', ['image', 'rm', ...tags])
}
