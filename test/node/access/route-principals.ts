/** A node with a token of every kind of principal, for the tests of `route-rights.ts`. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pino } from 'pino'
import { expect } from 'vitest'
import { savedLogin } from '../../../src/cli/session/kept-tokens.ts'
import { readConfig } from '../../../src/node/config/config.ts'
import { openNode } from '../../../src/node/node.ts'
import { makeInstanceToken } from '../../../src/platform/agent/instance-token.ts'
import { writeJar } from '../../cli/fixture.ts'
import { freePort } from '../../support/fixture/port.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { DocumentedApi } from '../api/documented-api.ts'
import { startIssuer } from './ci-issuer.ts'
import { Actor } from './fixture.ts'
import { login, startProvider } from './openid-provider.ts'

const LIMIT = '--group com.acme.shop'

export async function openNodeWithPrincipals(settings: string, directory = temporaryDirectory()) {
  const port = await freePort()
  const provider = await startProvider([`http://127.0.0.1:${port}`])
  const issuer = await startIssuer()
  const file = join(directory, 'aether.toml')
  writeFileSync(file, `${settings}\nstop_delay_seconds = 0\n${provider.settings}`)
  const env = { AETHER_TRUST_RELEASE_TOKENS: 'true' }
  const config = readConfig({ data: join(directory, 'data'), port, config: file }, env).value
  // Without a listener for it, a request to stop does nothing.
  const node = await openNode({ config, logger: pino({ level: 'silent' }) })
  const admin = new Actor(node.url, (await node.ready).freshToken)
  const tokens = {
    ...(await clusterTokens(admin)),
    ...(await peopleTokens(admin, provider)),
    instance: await instanceToken(admin),
    'CI job': await issuer.sign({ aud: node.url, sub: 'shop' }),
    'untrusted CI job': await issuer.sign({ aud: node.url, sub: 'other' }),
    'unknown token': 'aether_unknown',
    anonymous: undefined,
  }
  await admin.ok(`trust add ci --issuer ${issuer.url} --claim sub=shop --role deploy ${LIMIT}`)
  const { operations } = await DocumentedApi.open(node.url, admin.token)

  /**
   * The principals that are not refused with 401 or 403. The request names nothing that exists and
   * its body is no JSON, so that an allowed one changes nothing either.
   */
  async function admittedTo(client, method: string, target: string): Promise<string[]> {
    const answers = Object.entries(tokens).map(async ([kind, token]) => {
      const headers = token === undefined ? {} : { Authorization: `Bearer ${token}` }
      const body = method === 'GET' || method === 'DELETE' ? undefined : '?'
      const { status } = await client.send(method, target, { headers, body })
      expect(status, `${method} ${target} by ${kind}`).not.toBe(500)
      return status === 401 || status === 403 ? [] : [kind]
    })
    return (await Promise.all(answers)).flat().sort()
  }

  /** Returns the method and the target of a request for each operation of a row. */
  const requestsOf = (row: string) =>
    operations
      .filter((operation) => rowOf(operation) === row)
      .map(({ method, path }) => {
        const target = path.replace(/\{(\w+)\}/g, (_, name) => PARAMETERS[name] ?? 'absent')
        return [method, `/api/v1${target}`]
      })

  async function close(): Promise<void> {
    for (const server of [provider, issuer]) server.close()
    await node.close(true)
  }

  return { url: node.url, port, tokens, rows: operations.map(rowOf), requestsOf, admittedTo, close }
}

async function clusterTokens(admin: Actor) {
  const made = {
    'admin token': admin.token,
    'read token': await admin.ok('token create reader'),
    'deploy token': await admin.ok('token create deployer --role deploy'),
    'release token': await admin.ok(
      'token create releaser --role release --blueprint absent --all-groups',
    ),
    'limited reader': await admin.ok(`token create shop-reader ${LIMIT}`),
    'limited deployer': await admin.ok(`token create shop-deployer --role deploy ${LIMIT}`),
    'limited deleter': await admin.ok(`token create shop-deleter ${LIMIT}`),
    'expired token': await admin.ok('token create expired --role admin --expires 1ms'),
    'revoked token': await admin.ok('token create revoked --role admin'),
  }
  await admin.ok(`grant token:shop-deleter delete ${LIMIT}`)
  await admin.ok('token revoke revoked')
  return made
}

async function peopleTokens(admin: Actor, provider) {
  await admin.ok('grant group:ops admin')
  await admin.ok(`grant group:shop deploy ${LIMIT}`)
  await admin.ok('grant group:viewers view --blueprint absent')
  const signIn = async (group: string) => {
    const person = new Actor(admin.url)
    provider.accounts.set(group, { preferred_username: `of-${group}`, groups: [group] })
    await login(person, group)
    return new Actor(admin.url, savedLogin(admin.url, person.env))
  }
  const user = await signIn('shop')
  return {
    'admin user': (await signIn('ops')).token,
    user: user.token,
    viewer: (await signIn('viewers')).token,
    'user without grants': (await signIn('guests')).token,
    'personal token': await user.ok('token create own --role admin'),
  }
}

/** The first blueprint makes the key from which instances get their tokens. */
async function instanceToken(admin: Actor): Promise<string> {
  const manifest = 'Manifest-Version: 1.0\nSlice-Artifact: g:web:1\nSlice-Main: main.mjs\n\n'
  const files = { 'META-INF/MANIFEST.MF': manifest, 'main.mjs': 'export default {}' }
  const jar = readFileSync(await writeJar(temporaryDirectory(), 'web.jar', files))
  await admin.send('PUT', 'releases/g/web/1/web-1.jar', jar)
  const blueprint = '[blueprint]\nname = "web"\n[slices]\n"g:web:1" = { instances = 0 }'
  await admin.send('POST', '/api/v1/blueprints', blueprint)
  const { control } = JSON.parse((await admin.get('/api/v1/backup/control')).text)
  const { value } = control.find(({ key }) => key === 'platform/key')
  return makeInstanceToken(Buffer.from(value, 'hex'), 'web')
}

/** The row of an operation of the OpenAPI document. */
function rowOf({ method, path }): string {
  return /^\/services\/([\w-]+\/[\w-]+)$/.exec(path)?.[1] ?? `${method} ${path}`
}

/** For the parameters whose value decides about rights too. */
const PARAMETERS = {
  method: 'artifact-repo/absent',
  key: 'user/absent',
  artifact: 'com.acme.shop:absent',
}
