/** Backups between three real nodes and one, taken while files are deployed and deleted. */
import { dirname } from 'node:path/posix'
import { expect, onTestFinished, test } from 'vitest'
import { ClusterFixture } from '../support/fixture/cluster.ts'
import { rounds } from '../support/fixture/seed.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { Admin, bytesOf, jarPath, MiB, sha256, startNode, through } from './fixture.ts'

const FILES_BEFORE = rounds(24, 300)

/** How far the load goes on while the next group of sections is read. */
const DELETIONS_AHEAD = rounds(6, 100)

/** Inside the record, one chunk, and now and then two. */
const SIZES = [300, 70_000, 5_000, 150_000, 60_000, 80_000, 0, 90_000, 2_000, 66_000, 4 * MiB + 9]

async function startCluster(home: string, size = 3) {
  const ids = Array.from({ length: size }, (_, at) => `n${at + 1}`)
  const cluster = await ClusterFixture.found(ids, { directory: temporaryDirectory() })
  onTestFinished(() => cluster.close())
  const nodes = [...cluster.nodes.values()]
  await Promise.all(nodes.map((node) => node.start()))
  await Promise.all(nodes.map((node) => node.ready()))
  await cluster.authorize()
  const token = cluster.credentials['Authorization']!.replace('Bearer ', '')
  const admins = nodes.map(({ origin }) => new Admin(origin, token, home))
  for (const admin of admins) await admin.untilBackupsWork()
  return { cluster, admins }
}

/** Clients that deploy new artifacts and delete older ones, and remember what they were told. */
class Load {
  /** The digest of everything that was ever sent. */
  readonly sent = new Map<string, string>()
  /** Acknowledged, and no deletion was asked for. */
  readonly present = new Set<string>()
  /** Their deletion was acknowledged. */
  readonly deleted = new Set<string>()
  readonly #clients: Promise<void>[]
  #isStopped = false
  /** The clients rest at this many deletions, so that a slow machine has no more to check. */
  #deletedMax = 0
  #more = Promise.withResolvers<void>()

  constructor(admins: readonly Admin[]) {
    this.#clients = admins.map((admin) => this.#run(admin))
    onTestFinished(() => this.stop())
  }

  async stop() {
    this.#isStopped = true
    this.#more.resolve()
    await Promise.all(this.#clients)
  }

  /** Resolves when `count` more files were deleted, and so three times as many deployed. */
  async progress(count: number) {
    const wanted = this.deleted.size + count
    this.#deletedMax = wanted + DELETIONS_AHEAD
    this.#more.resolve()
    this.#more = Promise.withResolvers()
    for (let done = this.deleted.size; done < wanted; done = this.deleted.size) {
      await expect.poll(() => this.deleted.size, { timeout: 120_000 }).toBeGreaterThan(done)
    }
  }

  async #run(admin: Admin) {
    while (!this.#isStopped) {
      if (this.deleted.size >= this.#deletedMax) {
        await this.#more.promise
        continue
      }
      const number = this.sent.size
      // Each has a new directory, which lies in another partition than its record.
      const path = jarPath(`app${number}`, '1', `org/g${number}`)
      const bytes = bytesOf(path, SIZES[number % SIZES.length]!)
      this.sent.set(path, sha256(bytes))
      const jar = await statusOf(admin.send('PUT', path, bytes))
      const pom = await statusOf(admin.send('PUT', pomOf(path), '<project/>'))
      if (jar === 201 && pom === 201) this.present.add(path)
      const victim = [...this.present][this.present.size >> 1]
      if (number % 3 !== 0 || victim === undefined) continue
      this.present.delete(victim)
      if ((await statusOf(admin.send('DELETE', dirname(victim)))) === 204) this.deleted.add(victim)
      // Only then are its bytes released.
      await statusOf(admin.send('POST', '/api/v1/services/artifact-repo/purge', '{"all":true}'))
    }
  }
}

function pomOf(jar: string) {
  return jar.replace(/jar$/, 'pom')
}

async function statusOf(answering: Promise<Response>) {
  const answer = await answering
  await answer.bytes()
  return answer.status
}

/**
 * Takes a backup while the load runs, and has it make progress between the groups of sections.
 * Returns a check of a server that was restored from it.
 */
async function backUpUnderLoad(admin: Admin, load: Load, meanwhile = async () => {}) {
  await load.progress(FILES_BEFORE / 3)
  const acknowledged = [...load.present]
  const deleted = [...load.deleted]
  let groups = 0
  const slow = await through(admin, async (line) => {
    if (!line.includes('/cursors')) return
    if (++groups === 3) await meanwhile()
    await load.progress(2)
  })
  await slow.json('backup', 'create', 'out')
  const required = acknowledged.filter((path) => load.present.has(path))
  expect(required.length).toBeGreaterThan(5)
  const sent = new Map(load.sent)
  return async (restored: Admin) => {
    for (const [path, digest] of sent) {
      const found = await restored.digest(path)
      if (required.includes(path)) expect(found, path).toBe(digest)
      else if (deleted.includes(path)) expect(found, path).toBe(404)
      else expect([digest, 404], path).toContain(found)
      // Metadata and listings name exactly the files that are there.
      const [, group, artifact] = /^(.*)\/(app\d+)\/1\//.exec(path)!
      const metadata = await restored.text(`${group}/${artifact}/maven-metadata.xml`)
      const isComplete = found === digest && (await restored.text(pomOf(path))) === '<project/>'
      expect(metadata.includes('<version>1</version>'), path).toBe(isComplete)
      if (required.includes(path)) expect(isComplete, path).toBe(true)
      if (found === digest)
        expect(await restored.text(`${group}/`), path).toContain(`"${artifact}/"`)
    }
  }
}

test('a backup of one node under load restores into three, of which one may then die', async () => {
  const single = await startNode()
  const load = new Load([single, single, single])
  await load.progress(2)
  await single.json('backup', 'create', 'out')
  const check = await backUpUnderLoad(single, load)
  await load.stop()
  const { cluster, admins } = await startCluster(single.home)
  await admins[0]!.json('backup', 'restore', 'out')
  await check(admins[0]!)
  await cluster.node('n1').kill()
  for (const admin of admins.slice(1)) await check(new Admin(admin.url, single.token, ''))
})

test('an incremental backup of three nodes goes on when one of them dies', async () => {
  const home = temporaryDirectory()
  const { cluster, admins } = await startCluster(home)
  const load = new Load(admins.slice(0, 2))
  await load.progress(2)
  await admins[2]!.json('backup', 'create', 'out')
  const check = await backUpUnderLoad(admins[0]!, load, () => cluster.node('n3').kill())
  await load.stop()
  await expect.poll(() => admins[1]!.text('/metrics')).toMatch(/^aether_backup_age_seconds \d/m)
  const single = await startNode(home)
  await single.json('backup', 'restore', 'out')
  await check(single)
})

test('a backup of five nodes has what lies on other nodes than the one that is asked', async () => {
  const home = temporaryDirectory()
  const { admins } = await startCluster(home, 5)
  const load = new Load(admins.slice(0, 3))
  const check = await backUpUnderLoad(admins[4]!, load)
  await load.stop()
  const single = await startNode(home)
  await single.json('backup', 'verify', 'out')
  await single.json('backup', 'restore', 'out')
  await check(single)
})
