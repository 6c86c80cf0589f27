import { beforeAll, expect, test } from 'vitest'
import { type Actor, addLocalUser, startCompany } from './fixture.ts'

let admin: Actor
let ann: Actor
let nightly: Actor
let laptop: Actor

beforeAll(async () => {
  ;({ admin } = await startCompany())
  ann = await addLocalUser(admin, 'ann')
  nightly = await admin.createToken('nightly --expires 3d')
  laptop = await ann.createToken('laptop --expires 10d')
  const later = await admin.createToken('later --expires 15d')
  await admin.createToken('unused --expires 1d')
  for (const each of [nightly, laptop, later]) await each.get('/api/v1/me')
})

test('doctor names the tokens in use that expire within two weeks', async () => {
  const { findings } = JSON.parse((await admin.run('doctor --json')).stdout)
  expect(findings.filter(({ check }) => check === 'token-expiry')).toMatchObject([
    {
      status: 'warning',
      summary: expect.stringMatching(/^the token nightly expires in [23] d$/),
      next: 'aether token rotate nightly --overlap 1d',
    },
    { status: 'warning', summary: expect.stringContaining("ann's laptop expires in") },
  ])
})

test('the metric has the same tokens', async () => {
  const labels = async () =>
    (await admin.get('/metrics')).text.match(/(?<=^aether_token_expiry\w+)\{.*\}/gm)
  await expect.poll(labels).toEqual(['{token="nightly",user=""}', '{token="laptop",user="ann"}'])
})

test("whoami names the caller's own tokens, and no others", async () => {
  expect(await nightly.ok('whoami')).toContain('warning: the token nightly expires in')
  for (const each of [ann, laptop]) {
    const warnings = [expect.stringContaining('aether token rotate laptop --overlap 1d --personal')]
    expect(await each.json('whoami')).toMatchObject({ warnings })
  }
  expect(await admin.ok('whoami')).not.toContain('warning')
})
