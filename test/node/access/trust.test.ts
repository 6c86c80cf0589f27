import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { SignJWT, UnsecuredJWT } from 'jose'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import type { Server } from '../../support/fixture/server.ts'
import { startIssuer } from './ci-issuer.ts'
import { Actor, startCompany } from './fixture.ts'

let admin: Actor
let server: Server
let issuer: Awaited<ReturnType<typeof startIssuer>>

const SHOP = { project_path: 'acme/shop', ref_protected: 'true', sub: 'project_path:acme/shop' }

beforeAll(async () => {
  issuer = await startIssuer()
  ;({ admin, server } = await startCompany())
  const claims = '--claim project_path=acme/shop --claim ref_protected=true'
  await admin.ok(
    `trust add shop --issuer ${issuer.url} ${claims} --role deploy --group com.acme.shop`,
  )
})

afterAll(async () => {
  issuer.close()
  await server.stop()
})

async function job(claims: object, from = issuer): Promise<Actor> {
  return new Actor(admin.url, await from.sign({ aud: admin.url, ...claims }))
}

test('a job deploys with its own token, and only what its rule allows', async () => {
  const shop = await job(SHOP)
  expect(await shop.deploy('com.acme.shop:cart:1.0')).toBe(201)
  expect(await shop.deploy('com.acme.payments:ledger:1.0')).toBe(403)
  expect(await shop.ok('whoami')).toBe(
    'You are trust:shop, and may do the following:\n  deploy com.acme.shop',
  )
  expect((await admin.audit()).join('\n')).toContain('admin trust trust:shop (deploy com.acme.shop')
})

test.each([
  ['of another project', { project_path: 'acme/shop-evil' }, 'No trust rule'],
  ['of a branch that anyone may push', { ref_protected: 'false' }, 'No trust rule'],
  ['without a claim', { ref_protected: undefined }, 'No trust rule'],
  ['for another audience', { aud: 'https://other.test' }, 'No trust rule'],
  ['of another issuer', { iss: 'https://other.test' }, 'No trust rule'],
  ['that has expired', { exp: 1_000 }, 'Token expired'],
  ['that never expires', { exp: undefined }, 'Invalid job token'],
  ['that is not valid yet', { nbf: 4e9 }, 'Invalid job token'],
])('a token %s is refused', async (_, claims, title) => {
  const { status, text } = await (await job({ ...SHOP, ...claims })).get('/repository/')
  expect([status, JSON.parse(text).title]).toEqual([401, expect.stringContaining(title)])
})

test('a token that the issuer has not signed is refused', async () => {
  const stranger = await startIssuer()
  onTestFinished(stranger.close)
  const claims = { ...SHOP, iss: issuer.url, aud: admin.url, exp: 4e9 }
  const secret = Buffer.from(JSON.stringify(issuer.keys[0]))
  const tokens = [
    await stranger.sign(claims),
    new UnsecuredJWT(claims).encode(),
    await new SignJWT(claims).setProtectedHeader({ alg: 'HS256', kid: 'key-0' }).sign(secret),
    'eyJhbGciOi.broken.token',
  ]
  for (const token of tokens)
    expect(await new Actor(admin.url, token).status('/repository/')).toBe(401)
})

test('jobs go on while the issuer is down, and end with their rule', async () => {
  const github = await startIssuer()
  onTestFinished(github.close)
  await admin.ok(`trust add web --issuer ${github.url} --claim sub=repo:acme/web:ref:refs/tags/*`)
  const tag = (name: string) => job({ sub: `repo:acme/web:ref:refs/tags/${name}` }, github)
  const first = await tag('v1')
  await Promise.all([first, await tag('v2')].map((each) => each.status('/repository/')))
  expect(github.requests).toBe(2)
  github.close()
  expect(await (await tag('v3')).status('/repository/')).toBe(200)
  await admin.ok('trust remove web')
  expect(await first.status('/repository/')).toBe(401)
})

test('a job exchanges its token for one of an hour, which ends with its rule', async () => {
  await admin.ok(`trust add long --issuer ${issuer.url} --claim sub=long --role deploy`)
  const exchanged = await (await job({ sub: 'long' })).json('token exchange')
  expect(Math.round((exchanged.expiresMs - Date.now()) / 600_000)).toBe(6)
  const build = new Actor(admin.url, exchanged.token)
  expect(await build.deploy('com.acme.long:app:1.0')).toBe(201)
  expect(await build.ok('whoami')).toContain('trust:long')
  for (const other of [build, admin]) {
    expect((await other.run('token exchange')).stderr).toContain('Send the OIDC token')
  }
  await admin.ok('trust remove long')
  expect(await build.status('/repository/')).toBe(401)
})

test('an issuer that was never reached makes the answer 503', async () => {
  const down = await startIssuer()
  down.close()
  await admin.ok(`trust add down --issuer ${down.url} --claim sub=a`)
  expect(await (await job({ sub: 'a' }, down)).status('/repository/')).toBe(503)
})

test('a service account of Kubernetes is verified by the keys of its rule', async () => {
  const iss = 'kubernetes/serviceaccount'
  const sub = 'system:serviceaccount:ci:builder'
  writeFileSync(join(admin.home, 'keys.json'), JSON.stringify({ keys: issuer.keys }))
  await admin.ok(
    `trust add k8s --issuer ${iss} --audience aether --claim sub=${sub} --keys keys.json`,
  )
  const pod = await job({ iss, sub, aud: ['api', 'aether'] })
  expect(await pod.deploy('com.acme.k8s:app:1.0')).toBe(403)
  await admin.ok('grant trust:k8s deploy --group com.acme.k8s')
  expect(await pod.deploy('com.acme.k8s:app:1.0')).toBe(201)
})

test.each([
  ['a --issuer https://ci.test', 'every job whose token has the specified OIDC claims'],
  [
    'a --issuer https://ci.test --claim sub=*:*',
    'every job whose token has the specified OIDC claims',
  ],
  [
    'a --issuer https://ci.test --claim sub=repo:*:ref:refs/heads/main',
    'every job whose token has the specified OIDC claims',
  ],
  [
    'a --issuer https://ci.test --claim repository=*/shop',
    'every job whose token has the specified OIDC claims',
  ],
  [
    'a --issuer https://ci.test --claim ref=main --claim ref_protected=true',
    'every job whose token has the specified OIDC claims',
  ],
  ['a --issuer http://ci.test --claim sub=a', 'must be an https URL'],
  ['a --issuer https://ci.test --claim sub', 'is not name=value'],
  ['a --issuer https://ci.test --claim sub=a --claim sub=b', 'given twice'],
  ['shop --issuer https://ci.test --claim sub=a', 'already exists'],
])('trust add %s is refused', async (rest, message) => {
  expect((await admin.run(`trust add ${rest}`)).stderr).toContain(message)
})
