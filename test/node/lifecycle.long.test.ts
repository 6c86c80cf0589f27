/** Clean-ups and promotions on three real nodes, which are killed meanwhile, beside deploys. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { concurrently } from '../../src/base/concurrently.ts'
import { Admin, bytesOf, sha256 } from '../backup/fixture.ts'
import { metadataNaming } from '../maven/protocol/client.ts'
import { rounds, SEED } from '../support/fixture/seed.ts'
import { NODES, sharedCluster } from '../support/fixture/shared-cluster.ts'
import { seededRandom } from '../support/twin/random.ts'

const cluster = await sharedCluster()
const random = seededRandom(SEED)
const ENDINGS = ['.jar', '.pom', '-sources.jar']

function adminOf(id: string) {
  const token = Object.values(cluster.credentials)[0]!.replace('Bearer ', '')
  return new Admin(cluster.node(id).origin, token, '')
}

/** `name` is `artifact/version` in the group `g`. */
function filesOf(name: string) {
  const stem = `g/${name}/${name.replace('/', '-')}`
  return ENDINGS.map((ending) => {
    const jar = bytesOf(stem + ending, ending === '.jar' ? 70_000 : 500)
    return { path: stem + ending, bytes: ending === '.pom' ? Buffer.from('<project/>') : jar }
  })
}

/** Repeats a request until a node answers it, as a build that is run again. */
async function settled(send: () => Promise<Response>) {
  for (;;) {
    const answer = await send().catch(() => undefined)
    const bytes = await answer?.bytes().catch(() => undefined)
    if (answer && bytes && answer.status !== 503) return { status: answer.status, bytes }
    await sleep(100)
  }
}

async function deploy(admin: Admin, repository: string, name: string) {
  const [artifact, version] = name.split('/')
  const metadata = { path: `g/${artifact}/maven-metadata.xml`, bytes: metadataNaming(version!) }
  for (const { path, bytes } of [...filesOf(name), metadata]) {
    const { status } = await settled(() =>
      admin.send('PUT', `/repository/${repository}/${path}`, bytes),
    )
    expect(status, path).toBeLessThan(300)
  }
}

/** Whether each file of the version is there, which it must be with its own bytes. */
async function presence(admin: Admin, repository: string, name: string) {
  const found = []
  for (const { path, bytes } of filesOf(name)) {
    const answer = await settled(() => admin.send('GET', `/repository/${repository}/${path}`))
    if (answer.status !== 404) expect(sha256(answer.bytes), path).toBe(sha256(bytes))
    found.push(answer.status === 200)
  }
  return found
}

async function wholeOnes(admin: Admin, repository: string, names: readonly string[]) {
  const whole = new Set<string>()
  await concurrently(names, 8, async (name) => {
    const found = await presence(admin, repository, name)
    expect(new Set(found).size, `${name} has ${found}`).toBe(1)
    if (found[0]) whole.add(name)
  })
  return names.filter((name) => whole.has(name))
}

/** Runs a command on one node, kills that once `hasBegun`, and deploys through another meanwhile. */
async function interrupt(args: string[], hasBegun: (admin: Admin) => Promise<boolean>, deployNext) {
  const at = Math.floor(random() * NODES.length)
  const victim = cluster.node(NODES[at]!)
  const other = adminOf(NODES[(at + 1) % NODES.length]!)
  let isKilled = false
  const deploying = (async () => {
    do await deployNext(other)
    while (!isKilled)
  })()
  const running = adminOf(victim.id).run(...args)
  await expect.poll(() => hasBegun(other), { interval: 5, timeout: 60_000 }).toBe(true)
  await victim.kill()
  isKilled = true
  await Promise.all([running, deploying])
  return { other, victim }
}

async function untilDone(admin: Admin, ...args: string[]) {
  const failure = async () => {
    const { exitCode, stderr } = await admin.run(...args)
    return exitCode === 0 ? undefined : stderr
  }
  await expect.poll(failure, { timeout: 120_000, interval: 200 }).toBeUndefined()
}

/** Restores until the trash is empty. While primaries change, a restore may ask for a retry. */
async function restoreAll(admin: Admin, repository: string) {
  const restoreListed = async () => {
    const { items } = await admin.json('trash', '--repository', repository, '--limit', '1000')
    const outputs = []
    for (const deletion of new Set(items.map((item) => item.deletion))) {
      outputs.push(await admin.run('trash', 'restore', '--deletion', deletion))
    }
    return outputs
  }
  await expect.poll(restoreListed, { timeout: 120_000, interval: 200 }).toEqual([])
}

test('a promotion that is killed leaves each version whole or absent', async () => {
  await untilDone(adminOf('n1'), 'repo', 'add', 'staging', '--type', 'hosted')
  for (let round = 0; round < rounds(1, 4); round++) {
    const names = Array.from({ length: 24 }, (_, index) => `m${index + 10}/${round}`)
    await concurrently(names, 8, (name) => deploy(adminOf('n1'), 'staging', name))
    const deployed: string[] = []
    const promote = ['promote', `g:*:${round}`, '--from', 'staging', '--to', 'releases']
    const { other, victim } = await interrupt(
      promote,
      async (admin) => {
        // Read in this order, a part would show as a file that is missing after one that is there.
        const found = await presence(admin, 'releases', names[1]!)
        expect(found).toEqual(found.toSorted())
        return found[0]!
      },
      (admin) => {
        deployed.push(`m${(deployed.length % 24) + 10}/${round}.${deployed.length + 1}`)
        return deploy(admin, 'releases', deployed.at(-1)!)
      },
    )
    expect(await wholeOnes(other, 'releases', names)).toContain(names[1])
    await untilDone(other, ...promote)
    await untilDone(other, 'delete', 'g', '--repository', 'staging', '--purge')
    victim.launch()
    await victim.ready()
    const all = [...names, ...deployed]
    expect(await wholeOnes(adminOf(victim.id), 'releases', all)).toEqual(all)
  }
})

test('a clean-up that is killed loses nothing, and the next goes on', async () => {
  for (let round = 0; round < rounds(1, 4); round++) {
    const repository = `nightly${round}`
    await untilDone(
      adminOf('n1'),
      'repo',
      'add',
      repository,
      '--type',
      'hosted',
      '--keep-versions',
      '2',
    )
    const names = Array.from(
      { length: 48 },
      (_, index) => `a${index % 12}/${Math.floor(index / 12)}`,
    )
    await concurrently(names, 8, (name) => deploy(adminOf('n1'), repository, name))
    const { other, victim } = await interrupt(
      ['repo', 'cleanup', repository],
      async (admin) => (await admin.digest(`/repository/${repository}/g/a0/0/a0-0.jar`)) === 404,
      (admin) => {
        names.push(`a${names.length % 12}/${Math.floor(names.length / 12)}`)
        return deploy(admin, repository, names.at(-1)!)
      },
    )
    const newest = names.slice(-24)
    await untilDone(other, 'repo', 'cleanup', repository, '--dry-run')
    expect(await wholeOnes(other, repository, names)).toEqual(expect.arrayContaining(newest))
    await untilDone(other, 'repo', 'cleanup', repository)
    await expect.poll(() => wholeOnes(other, repository, names)).toEqual(newest)

    victim.launch()
    await victim.ready()
    const back = adminOf(victim.id)
    await restoreAll(back, repository)
    expect(await wholeOnes(back, repository, names)).toEqual(names)
  }
})

test('blocks and quotas hold on every node, and all nodes count', async () => {
  const admins = NODES.map(adminOf)
  await untilDone(admins[0]!, 'repo', 'add', 'limited', '--type', 'hosted', '--quota', '1000')
  const path = (version) => `/repository/limited/g/q/${version}/q-${version}.jar`
  const knows = (admin) => admin.text('/repository/').then((text) => text.includes('limited'))
  for (const admin of admins) await expect.poll(() => knows(admin)).toBe(true)
  const puts = Array.from({ length: 30 }, (_, at) =>
    settled(() => admins[at % 3]!.send('PUT', path(at), 'x'.repeat(100))),
  )
  const statuses = (await Promise.all(puts)).map(({ status }) => status)
  expect(statuses.toSorted()).toEqual([...Array(10).fill(201), ...Array(20).fill(507)])

  const version = statuses.indexOf(201)
  for (const admin of admins) await admin.digest(path(version))
  const counted = async () =>
    (await admins[0]!.json('usage', `g:q:${version}`)).entries[0].downloads
  await expect.poll(counted, { timeout: 60_000, interval: 500 }).toBe(3)
  await admins[1]!.json('block', 'g:q', '--reason', 'CVE-1')
  for (const admin of admins) await expect.poll(() => admin.digest(path(version))).toBe(403)
})
