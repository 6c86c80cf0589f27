import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { describeGroups } from '../../../src/safeguards/user-text.ts'
import { SHORT_LIVED } from '../../support/fixture/jvm.ts'
import { freePort } from '../../support/fixture/port.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { Actor, startCompany } from './fixture.ts'
import { login } from './openid-provider.ts'

const VERSION = '26.7.3'
const SECRET = 'a-b_c.d'

const isMavenMissing = spawnSync('mvn', ['--version']).error !== undefined

/** Kept from run to run, because the first start spends most of its time on a build step. */
const HOME = join(tmpdir(), `aether-test-keycloak-${VERSION}`)
const HAS_STARTED = join(HOME, 'has-started')

function unpackKeycloak() {
  rmSync(HOME, { recursive: true, force: true })
  mkdirSync(HOME)
  const cwd = temporaryDirectory()
  const artifact = `-Dartifact=org.keycloak:keycloak-quarkus-dist:${VERSION}:tar.gz`
  execFileSync('mvn', ['-B', '-q', 'dependency:copy', artifact, `-DoutputDirectory=${cwd}`], {
    cwd,
  })
  const archive = join(cwd, `keycloak-quarkus-dist-${VERSION}.tar.gz`)
  execFileSync('tar', ['xzf', archive, '--strip-components=1'], { cwd: HOME })
}

/** Keycloak from Maven's repository, on loopback. It returns the URL and a client of its API. */
async function startKeycloak() {
  if (!existsSync(HAS_STARTED)) unpackKeycloak()
  const port = await freePort()
  const flags = ['start-dev', '--http-host=127.0.0.1', `--http-port=${port}`, '--db=dev-mem']
  const child = spawn(join(HOME, 'bin/kc.sh'), flags, {
    env: {
      ...process.env,
      JAVA_OPTS: `${SHORT_LIVED.join(' ')} -Xms256m -Xmx512m`,
      KC_BOOTSTRAP_ADMIN_USERNAME: 'admin',
      KC_BOOTSTRAP_ADMIN_PASSWORD: 'admin',
    },
    stdio: 'ignore',
    detached: true,
  })
  const exited = once(child, 'exit')
  onTestFinished(async () => {
    // The script runs one JVM to configure the server, and then another.
    process.kill(-child.pid, 'SIGKILL')
    await exited
  })
  const url = `http://127.0.0.1:${port}`
  const adminToken = async () => {
    const form = {
      grant_type: 'password',
      client_id: 'admin-cli',
      username: 'admin',
      password: 'admin',
    }
    const options = { method: 'POST', body: new URLSearchParams(form) }
    const response = await fetch(`${url}/realms/master/protocol/openid-connect/token`, options)
    expect(response.status).toBe(200)
    return (await response.json()).access_token
  }
  await vi.waitFor(adminToken, { timeout: 8 * 60_000, interval: 1_000 })
  writeFileSync(HAS_STARTED, '')
  const send = async (method: string, path: string, body: object) => {
    const headers = {
      Authorization: `Bearer ${await adminToken()}`,
      'Content-Type': 'application/json',
    }
    const options = { method, headers, body: JSON.stringify(body) }
    const response = await fetch(`${url}/admin/realms${path}`, options)
    expect(response.ok, await response.text()).toBe(true)
  }
  return { url, send }
}

function realmFor(serverUrl: string) {
  const person = (name: string, roles: string[]) => ({
    id: `id-${name}`,
    username: name,
    email: `${name}@acme.test`,
    firstName: name,
    lastName: name,
    enabled: true,
    realmRoles: ['offline_access', ...roles],
    credentials: [{ type: 'password', value: 'any' }],
  })
  const rolesInIdToken = {
    name: 'roles',
    protocol: 'openid-connect',
    protocolMapper: 'oidc-usermodel-realm-role-mapper',
    config: { 'claim.name': 'realm_access.roles', multivalued: 'true', 'id.token.claim': 'true' },
  }
  return {
    realm: 'acme',
    enabled: true,
    revokeRefreshToken: true,
    roles: { realm: [{ name: 'developer' }] },
    users: [person('alice', ['developer']), person('guest', [])],
    clients: [
      {
        clientId: 'aether',
        secret: SECRET,
        redirectUris: [`${serverUrl}/api/v1/sign-in/callback`],
        protocolMappers: [rolesInIdToken],
      },
    ],
  }
}

test.skipIf(isMavenMissing)(
  'people sign in at Keycloak by a role, and are suspended while it refuses them',
  { timeout: 12 * 60_000 },
  async () => {
    const [keycloak, port] = [await startKeycloak(), await freePort()]
    await keycloak.send('POST', '', realmFor(`http://127.0.0.1:${port}`))
    const secretFile = join(temporaryDirectory(), 'secret')
    writeFileSync(secretFile, SECRET)
    const toml = `[sign_in]
      recheck = "1s"
      [sign_in.oidc]
      issuer = "${keycloak.url}/realms/acme"
      client_id = "aether"
      client_secret_file = "${secretFile}"
      groups_claim = "realm_access.roles"
      required_groups = ["developer"]`
    const { admin, server } = await startCompany(toml, { port })
    onTestFinished(() => server.stop())
    await admin.ok('grant group:developer deploy --group com.acme')

    expect((await login(new Actor(admin.url), 'guest')).output).toContain('required_groups')
    const alice = new Actor(admin.url)
    expect((await login(alice, 'alice')).output).toContain(
      `alice, ${describeGroups(['developer'])}`,
    )
    const builds = await alice.createToken('builds --role deploy')
    expect(await builds.deploy('com.acme:app:1.0')).toBe(201)

    await keycloak.send('PUT', '/acme/users/id-alice', { enabled: false })
    await expect.poll(() => builds.status('')).toBe(401)
    expect((await admin.json('user list')).users).toContainEqual(
      expect.objectContaining({
        name: 'alice',
        suspendedBecause: expect.stringContaining('invalid_grant'),
      }),
    )
    await keycloak.send('PUT', '/acme/users/id-alice', { enabled: true })
    await expect.poll(() => builds.status('')).toBe(200)

    await keycloak.send('DELETE', '/acme/users/id-alice/consents/aether', {})
    await expect.poll(() => builds.status('')).toBe(401)
    await login(alice, 'alice')
    expect(await builds.deploy('com.acme:app:2.0')).toBe(201)
  },
)
