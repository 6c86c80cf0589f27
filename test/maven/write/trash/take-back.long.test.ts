import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { Actor, pomPath } from '../../../node/access/fixture.ts'
import { ClusterFixture } from '../../../support/fixture/cluster.ts'
import { PREVIOUS_RELEASE, unpackReleasedProgram } from '../../../support/fixture/released.ts'
import { temporaryDirectory } from '../../../support/fixture/server.ts'

const IDS = ['n1', 'n2', 'n3']
const ROUNDS = 60

let cluster: ClusterFixture
/** The job with a deploy token, on each node. */
let jobs: Actor[]

async function start(launcher?: (id: string) => string | undefined) {
  cluster = await ClusterFixture.found(IDS, { directory: temporaryDirectory(), launcher })
  await Promise.all(IDS.map((id) => cluster.node(id).start()))
  await cluster.authorize()
  const token = cluster.credentials.Authorization.replace('Bearer ', '')
  const job = await new Actor(cluster.node('n1').origin, token).createToken('ci --role deploy')
  jobs = IDS.map((id) => job.at(cluster.node(id).origin))
}

const namesOf = (version) => ['api', 'core'].map((module) => `com.acme:${module}:${version}`)

/** Deploys two modules through different nodes, with the metadata that makes them final. */
async function deploy(version: string) {
  for (const [at, name] of namesOf(version).entries()) {
    expect(await jobs[at].deploy(name)).toBe(201)
    const path = `releases/com/acme/${name.split(':')[1]}/maven-metadata.xml`
    const list = `<versioning><versions><version>${version}</version></versions></versioning>`
    await jobs[at].send('PUT', path, `<metadata>${list}</metadata>`)
  }
}

async function takeBack(version: string, job = jobs[0]): Promise<number> {
  const input = { target: namesOf(version)[0], modules: true, repository: 'releases' }
  return (await job.send('POST', '/api/v1/services/artifact-repo/delete', JSON.stringify(input)))
    .status
}

describe('on three nodes', { shuffle: false }, () => {
  beforeAll(() => start())
  afterAll(() => cluster.close())

  test('a take-back and a download never both succeed', async () => {
    await deploy('0')
    const beganMs = performance.now()
    expect(await takeBack('0')).toBe(200)
    // The delay follows the moment at which the winner changes, so that most rounds are close.
    const stepMs = (performance.now() - beganMs) / 10
    let delayMs = 0
    const wins = { download: 0, takeBack: 0 }
    for (let round = 1; round <= ROUNDS; round++) {
      const version = String(round)
      await deploy(version)
      const paths = namesOf(version).map((name) => `releases/${pomPath(name)}`)
      const downloads = jobs.map((job, at) =>
        sleep(delayMs + at).then(() => job.status(paths[(round + at) % paths.length])),
      )
      const status = await takeBack(version, jobs[round % jobs.length])
      const isServed = (await Promise.all(downloads)).includes(200)
      expect(status, `round ${round}`).toBeOneOf(isServed ? [403] : [200, 403])
      for (const [at, job] of jobs.entries()) {
        expect(await job.status(paths[at % paths.length])).toBe(status === 200 ? 404 : 200)
      }
      wins[status === 200 ? 'takeBack' : 'download']++
      delayMs = Math.max(0, delayMs + (status === 200 ? -stepMs : stepMs))
    }
    expect(Math.min(wins.download, wins.takeBack), JSON.stringify(wins)).toBeGreaterThan(0)
  })

  test('it is refused while a node is down, and after its restart', async () => {
    await deploy('lost')
    await cluster.node('n3').kill()
    expect(await takeBack('lost')).toBe(503)
    await cluster.node('n3').start()
    await expect.poll(() => takeBack('lost'), { timeout: 30_000 }).toBe(403)
    await deploy('later')
    await expect.poll(() => takeBack('later'), { timeout: 30_000 }).toBe(200)
  })
})

test('with a node of the previous release, every node refuses it', async () => {
  const old = join(unpackReleasedProgram(PREVIOUS_RELEASE, temporaryDirectory()), 'bin/aether.mjs')
  await start((id) => (id === 'n3' ? old : undefined))
  onTestFinished(() => cluster.close())
  await deploy('1')
  for (const job of jobs) expect(await takeBack('1', job)).toBe(403)
  for (const job of jobs) expect(await job.status(`releases/${pomPath(namesOf('1')[0])}`)).toBe(200)
})
