/** A pipeline uses a new node, while an older node leads and rewrites the blueprint's record. */
import { chmodSync, symlinkSync, unlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Actor } from '../../node/access/fixture.ts'
import { unpackReleasedProgram } from '../../support/fixture/released.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { NODES, Site } from './site.ts'

const THIS_VERSION = join(import.meta.dirname, '../../..')

/** It shares its name with the router, whose log every node has. */
const NAME = 'http-routing'

function apply(actor, timeout) {
  const text = `[blueprint]
    name = "${NAME}"
    requires = ["http-routing"]
    [slices."com.acme:web:1"]
    instances = 0
    memory = "128MB"
    [before_rollout]
    timeout = "${timeout}"`
  writeFileSync(join(actor.home, 'blueprint.toml'), text)
  return actor.json('blueprint apply blueprint.toml')
}

test('a release token has the same rights beside a node of 0.8.0', async () => {
  const programs = temporaryDirectory()
  chmodSync(programs, 0o755)
  const released = unpackReleasedProgram('0.8.0', programs)
  const site = new Site()
  await site.start(NODES, (id) => join(id === 'n1' ? released : THIS_VERSION, 'bin/aether.mjs'))
  onTestFinished(() => site.close())
  await site.store('web', '1', `process.exit(console.log('migrated'))`)
  const token = site.arena.cluster.credentials['Authorization'].replace('Bearer ', '')
  const [oldAdmin, admin] = NODES.map((id) => new Actor(site.arena.node(id).origin, token))
  const ci = await admin.createToken(`ci --role release --blueprint ${NAME} --all-groups`)

  await apply(admin, '1m')
  await apply(admin, '2m')
  await ci.ok(`blueprint rollback ${NAME}`)
  await expect(apply(ci, '1m')).rejects.toThrow('[before_rollout]')
  await apply(ci, '2m')

  const { revision } = await apply(oldAdmin, '3m')
  await expect(apply(ci, '2m')).rejects.toThrow('[before_rollout]')
  expect(await apply(ci, '3m')).toMatchObject({ revision })

  await expect.poll(() => admin.ok(`logs ${NAME}`)).toContain(`${NAME}.n1`)
  const log = await ci.ok(`logs ${NAME}`)
  expect(log).toContain('migrated')
  expect(log).not.toContain(`${NAME}.n`)
})

test('beside 0.9.0 a token gains nothing, and after the upgrade it can undo its release', async () => {
  const programs = temporaryDirectory()
  chmodSync(programs, 0o755)
  const leaderProgram = join(programs, 'n1')
  symlinkSync(unpackReleasedProgram('0.9.0', programs), leaderProgram)
  const site = new Site()
  await site.start(NODES, (id) =>
    join(id === 'n1' ? leaderProgram : THIS_VERSION, 'bin/aether.mjs'),
  )
  onTestFinished(() => site.close())
  await site.store('web', '1', 'export default () => new Response()')
  const token = site.arena.cluster.credentials['Authorization'].replace('Bearer ', '')
  const [oldAdmin, admin] = NODES.map((id) => new Actor(site.arena.node(id).origin, token))
  const ci = await admin.createToken('ci --role release --blueprint shop --all-groups')
  const oldCi = ci.at(oldAdmin.url)
  for (const secret of ['a', 'b']) await admin.ok(`secret set ${secret}`, 'value')

  function applyWith(actor, secrets, flags = '') {
    const text = `[blueprint]
      name = "shop"
      [slices."com.acme:web:1"]
      instances = 0
      env = { ${secrets.map((name) => `${name} = "secret:${name}"`)} }`
    writeFileSync(join(actor.home, 'shop.toml'), text)
    return actor.json(`blueprint apply shop.toml${flags}`)
  }

  async function expectOutOfReach(revision) {
    for (const actor of [ci, oldCi]) {
      await expect(applyWith(actor, ['a', 'b'])).rejects.toThrow('403')
      await expect(actor.ok(`blueprint rollback shop --revision ${revision}`)).rejects.toThrow(
        '403',
      )
    }
  }

  /** The ways in which an administrator can remove the secret `b` on the older node. */
  const removals = [
    () => applyWith(oldAdmin, ['a']),
    () => applyWith(ci, ['a']).then(() => applyWith(oldAdmin, ['a'])),
    () => applyWith(ci, ['a'], ' --canary 10%').then(() => oldAdmin.ok('blueprint promote shop')),
    () => oldAdmin.ok('blueprint rollback shop'),
  ]
  let wider = 0
  for (const remove of removals) {
    wider = (await applyWith(admin, ['a', 'b'])).revision
    await remove()
    await expectOutOfReach(wider)
  }

  await site.switchOff('n1')
  unlinkSync(leaderProgram)
  symlinkSync(THIS_VERSION, leaderProgram)
  await site.restore()
  await expectOutOfReach(wider)
  await applyWith(ci, [])
  await oldCi.ok('blueprint rollback shop')
  await expectOutOfReach(wider)
})
