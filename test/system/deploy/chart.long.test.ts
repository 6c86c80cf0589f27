/** What Helm renders from values, and which values it refuses. */
import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { readConfig } from '../../../src/node/config/config.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { CHART, lacks } from './tools.ts'

describe.skipIf(lacks('helm'))('the chart', () => {
  test('passes the strict lint', () => {
    expect(spawnSync('helm', ['lint', '--strict', CHART]).status).toBe(0)
  })

  test.each([
    [{ replica: 3 }, "'replica' not allowed"],
    [{ replicas: 'three' }, '/replicas'],
    [{ persistence: { size: '50GB' } }, '/persistence/size'],
    [{ hosts: ['https://repo.example.com'] }, '/hosts/0'],
    [{ storage: { cache: '1GB' } }, '/storage'],
    [{ signIn: { oidc: { issuer: 'https://login.example.com' } } }, 'client_id'],
    [{ signIn: { existingSecret: 'login' } }, 'has no effect'],
    [{ ingress: { enabled: true } }, 'needs ingress.host'],
    [
      { httpRoute: { enabled: true, hostnames: ['repo.example.com'] } },
      'needs httpRoute.parentRefs',
    ],
    [{ httpRoute: { hostnames: ['*.example.com'] } }, '/httpRoute/hostnames/0'],
    [{ httpRoute: { timeout: '1 hour' } }, '/httpRoute/timeout'],
    [{ enabled: false }, 'condition: aether.enabled'],
    [{ backup: { directory: 's3://bucket' } }, 'need backup.existingSecret'],
    [{ backup: { directory: '/tmp', existingSecret: 'key' } }, '/backup/directory'],
    [{ monitoring: { podMonitor: true } }, 'aether token create'],
    [
      { monitoring: { podMonitor: true }, settings: { anonymous_read: true } },
      'aether token create',
    ],
    [{ settings: { port: 80 } }, 'settings.port is set by the chart'],
    [{ settings: { cluster: { peers: {} } } }, 'settings.cluster.peers is set by the chart'],
  ])('refuses %j', (values, reason) => {
    expect(render(values)).toMatchObject({ status: 1, stderr: expect.stringContaining(reason) })
  })

  test('renders settings that a node accepts, with numbers and quotes as they were given', () => {
    const base = 'ou="R&D",dc=example'
    const config = configOf({
      settings: { upload_bytes_max: 2 ** 35, idle_seconds: 700, cluster: { replace_after: '1h' } },
      signIn: { existingSecret: 'login', ldap: { url: 'ldaps://ldap', base, bind_dn: 'cn=a' } },
      storage: { s3: 's3://bucket/files', cache: '1GB' },
      backup: { directory: 's3://bucket/backups', existingSecret: 'key', keep: 30 },
      ingress: { enabled: true, host: 'repo.example.com' },
    })
    expect(config).toMatchObject({
      idleSeconds: 700,
      hosts: expect.arrayContaining(['repo.example.com', 'aether', 'aether.default.svc']),
      signIn: { ldap: { base, bindPasswordFile: expect.stringMatching(/sign-in.bind-password$/) } },
      storage: { s3: { bucket: 'bucket' } },
      backup: { directory: 's3://bucket/backups', keep: 30 },
      cluster: { autoJoin: true, replaceAfterMs: 3_600_000 },
    })
    const oidc = { issuer: 'https://login.example.com', client_id: 'aether' }
    expect(configOf({ signIn: { existingSecret: 'login', oidc } }).signIn.oidc).toMatchObject({
      clientSecretFile: expect.stringMatching(/sign-in.client-secret$/),
    })
  })

  test('makes no Secret when one is named, and no Job without pods', () => {
    expect(render({}).stdout).toMatch(/^kind: Secret$.*^kind: Job$/ms)
    expect(render({ existingSecret: 'keys', replicas: 0 }).stdout).not.toMatch(/kind: (Secret|Job)/)
  })

  test('has the Ingress wait longer than a download can queue for an upstream', () => {
    const { stdout } = render({ ingress: { enabled: true, host: 'repo.example.com' } })
    expect(stdout).toContain('nginx.ingress.kubernetes.io/proxy-read-timeout: "180"')
    expect(stdout).toContain('proxy-next-upstream: error timeout http_503')
  })

  test('keeps a client on one pod, unless a cloud may refuse that', () => {
    const { stdout } = render({ ingress: { enabled: true, host: 'repo.example.com' } })
    expect(stdout).toContain('sessionAffinity: ClientIP')
    expect(stdout).toContain('upstream-hash-by: $remote_addr$upstream_addr')
    expect(render({ service: { type: 'LoadBalancer' } }).stdout).not.toContain('sessionAffinity')
  })

  test('omits an empty hash annotation, which a strict controller refuses by its name', () => {
    const annotations = { 'nginx.ingress.kubernetes.io/upstream-hash-by': '' }
    const { stdout } = render({ ingress: { enabled: true, host: 'repo.example.com', annotations } })
    expect(stdout).toContain('proxy-body-size: "0"')
    expect(stdout).not.toContain('upstream-hash-by')
  })

  test('renders an HTTPRoute, whose host names the nodes accept', () => {
    const route = {
      enabled: true,
      parentRefs: [{ name: 'public' }],
      hostnames: ['repo.example.com'],
    }
    const values = { httpRoute: route, service: { port: 80 }, settings: { path_prefix: '/maven' } }
    expect(render(values, '--show-only', 'templates/httproute.yaml').stdout).toMatch(
      /kind: HTTPRoute.*name: public.*repo.example.com.*"\/maven".*port: 80\n.*request: "1h"/s,
    )
    expect(configOf(values).hosts).toContain('repo.example.com')
    expect(render({ httpRoute: { ...route, timeout: '' } }).stdout).not.toContain('timeouts')
  })

  test('works as a subchart with a condition', () => {
    const parent = temporaryDirectory()
    cpSync(CHART, join(parent, 'charts/aether'), { recursive: true })
    const dependencies = [{ name: 'aether', version: '*', condition: 'aether.enabled' }]
    const manifest = { apiVersion: 'v2', name: 'tools', version: '1.0.0', dependencies }
    writeFileSync(join(parent, 'Chart.yaml'), JSON.stringify(manifest))
    const renderParent = (values: string) =>
      execFileSync('helm', ['template', 'ci', parent, '--set', values], { encoding: 'utf8' })
    expect(renderParent('aether.enabled=true,global.team=a')).toContain('name: ci-aether\n')
    expect(renderParent('aether.enabled=false').trim()).toBe('')
  })

  test('renders with the values of 0.6.0, as `helm upgrade --reuse-values` does', () => {
    expect(render({ httpRoute: null, checkSettings: null })).toMatchObject({ status: 0 })
  })

  test('checks the settings before an upgrade only if told to, when no release is running', () => {
    expect(render({}).stdout).not.toContain('pre-upgrade')
    const values = { checkSettings: true, settings: { anonymous_read: true } }
    expect(render(values, '--show-only', 'templates/check-job.yaml').stdout).toMatch(
      /hook: pre-upgrade.*anonymous_read = true.*args: \[start, --check]/s,
    )
  })

  test('renders the alerts with links to the given copy of the manual', () => {
    const monitoring = { alerts: true, podMonitor: true, existingSecret: 'reader' }
    const { stdout } = render({ monitoring: { ...monitoring, docsUrl: 'https://example.com/m/' } })
    expect(stdout).toContain('kind: PodMonitor')
    expect(stdout).toContain('runbook_url: https://example.com/m/operate/alerts.md#aetherdown')
  })
})

function render(values: object, ...flags: string[]) {
  const args = ['template', 'aether', CHART, '--values', '-', ...flags]
  return spawnSync('helm', args, { input: JSON.stringify(values), encoding: 'utf8' })
}

/** As the first pod reads it, with made-up files in the place of the Secrets. */
function configOf(values: object) {
  const { stdout, stderr } = render(values, '--show-only', 'templates/configmap.yaml')
  expect(stderr).toBe('')
  const [, settings, peers] = /aether\.toml: \|\n(.*)\n {2}#.*peers: "(.*)"/s.exec(stdout)
  const directory = temporaryDirectory()
  for (const [, path] of settings.matchAll(/"\/run\/aether\/(.*)"/g)) {
    mkdirSync(dirname(join(directory, path)), { recursive: true })
    writeFileSync(join(directory, path), 's'.repeat(32))
  }
  const config = join(directory, 'aether.toml')
  writeFileSync(config, settings.replaceAll('/run/aether', directory))
  const read = readConfig(
    { config },
    { AETHER_CLUSTER_ID: 'aether-0', AETHER_CLUSTER_PEERS: peers },
  )
  expect(read.error).toBeUndefined()
  return read.value
}
