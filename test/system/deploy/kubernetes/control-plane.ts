/** The real control plane of Kubernetes on loopback: etcd, the API server and the controllers. */
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { openSync, writeFileSync } from 'node:fs'
import { Agent, request } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { vi } from 'vitest'
import { freePort } from '../../../support/fixture/port.ts'

const CONTROLLERS = 'statefulset,job,serviceaccount,disruption,garbagecollector,pvc-protection'

export class ControlPlane {
  readonly #directory: string
  readonly #token = randomUUID()
  /** The API server makes its own certificate, and only this test listens at its port. */
  readonly #agent = new Agent({ keepAlive: true, rejectUnauthorized: false })
  readonly #children: ChildProcess[] = []
  #url = ''

  constructor(directory: string) {
    this.#directory = directory
  }

  async start(): Promise<void> {
    const port = await freePort(3)
    const [store, storePeers] = [1, 2].map((at) => `http://127.0.0.1:${port + at}`)
    this.#url = `https://127.0.0.1:${port}`
    this.#writeCredentials()
    this.#run('etcd', [
      '--data-dir=etcd',
      `--listen-client-urls=${store}`,
      `--advertise-client-urls=${store}`,
      `--listen-peer-urls=${storePeers}`,
    ])
    this.#run('kube-apiserver', [
      `--etcd-servers=${store}`,
      '--cert-dir=certificates',
      '--bind-address=127.0.0.1',
      '--advertise-address=127.0.0.1',
      `--secure-port=${port}`,
      '--endpoint-reconciler-type=none',
      '--service-account-key-file=accounts.key',
      '--service-account-signing-key-file=accounts.key',
      `--service-account-issuer=${this.#url}`,
      '--token-auth-file=tokens.csv',
      '--authorization-mode=RBAC',
      '--service-cluster-ip-range=10.96.0.0/24',
    ])
    // The controller manager exits if the API server is not healthy yet.
    for (const path of ['/healthz', '/api/v1/namespaces/default']) {
      await vi.waitFor(() => this.#request('GET', path), { timeout: 180_000, interval: 500 })
    }
    this.#run('kube-controller-manager', [
      '--kubeconfig=kubeconfig',
      `--controllers=${CONTROLLERS}`,
      '--leader-elect=false',
      '--secure-port=0',
    ])
  }

  /** A namespace whose pods have to meet the strictest of the Pod Security Standards. */
  async createNamespace(name: string): Promise<void> {
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' }
    await this.call('POST', '/api/v1/namespaces', { metadata: { name, labels } })
  }

  /** Rejects unless the answer is a success. */
  async call(method: string, path: string, body?: object) {
    return JSON.parse(await this.#request(method, path, body))
  }

  async #request(method: string, path: string, body?: object): Promise<string> {
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
    const content = body === undefined ? '' : JSON.stringify(body)
    const headers = {
      Authorization: `Bearer ${this.#token}`,
      'Content-Type': type,
      'Content-Length': Buffer.byteLength(content),
    }
    const asked = request(this.#url + path, { method, headers, agent: this.#agent }).end(content)
    const [response] = await once(asked, 'response')
    const answer = await text(response)
    if (response.statusCode >= 300) throw new Error(`${method} ${path}: ${answer}`)
    return answer
  }

  /** Rejects with what Helm has said, if it fails. */
  async helm(args: readonly string[]): Promise<string> {
    const home = this.#directory
    const env = { PATH: process.env['PATH'], HOME: home, KUBECONFIG: join(home, 'kubeconfig') }
    return (await promisify(execFile)('helm', args, { env })).stdout
  }

  async close(): Promise<void> {
    this.#agent.destroy()
    const running = this.#children.filter((child) => child.kill('SIGKILL'))
    await Promise.all(running.map((child) => once(child, 'exit')))
  }

  #writeCredentials(): void {
    const write = (name: string, content: string | Buffer) =>
      writeFileSync(join(this.#directory, name), content, { mode: 0o600 })
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
    write('accounts.key', privateKey.export({ type: 'sec1', format: 'pem' }))
    write('tokens.csv', `${this.#token},admin,admin,system:masters\n`)
    const cluster = { server: this.#url, 'insecure-skip-tls-verify': true }
    const config = {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name: 'test', cluster }],
      users: [{ name: 'test', user: { token: this.#token } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
      'current-context': 'test',
    }
    write('kubeconfig', JSON.stringify(config))
  }

  #run(command: string, args: readonly string[]): void {
    const cwd = this.#directory
    const log = openSync(join(cwd, `${command}.log`), 'a')
    const env = { PATH: process.env['PATH'] }
    this.#children.push(spawn(command, args, { cwd, env, stdio: ['ignore', log, log] }))
  }
}
