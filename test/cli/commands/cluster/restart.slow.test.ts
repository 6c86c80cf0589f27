import { expect, test } from 'vitest'
import { PREVIOUS_RELEASE } from '../../../../src/base/previous-release.ts'
import { aether, problem, startServer } from '../../fixture.ts'

const IDS = ['n1', 'n2', 'n3']
const STORAGE = { isCatchingUp: false, lostChunks: 0 }

type Member = {
  id: string
  state: string
  isConnected: boolean
  behindSlots?: number
  replicasBehind: number
  vitals: { boot: string; isReady: boolean; missingChunks: number; hasAllChunks: boolean }
}

/** A cluster that restarts its nodes when it is asked to, unless the test says otherwise. */
class Cluster {
  readonly members: Member[] = IDS.map((id) => ({
    id,
    state: 'up',
    isConnected: true,
    behindSlots: 0,
    replicasBehind: 0,
    vitals: {
      boot: `${id}-0`,
      version: PREVIOUS_RELEASE,
      isReady: true,
      missingChunks: 0,
      hasAllChunks: true,
      storage: STORAGE,
    },
  }))
  underReplicated = 0
  removed: string[] = []
  lackingChunks = 0
  isCounted = true
  serviceOutages: object[] | undefined = []
  links: object[] = []
  /** The node whose check fails. */
  unfit: string | undefined
  /** The HTTP status of the service list. The first release has no such route. */
  servicesStatus = 404
  readonly asked: string[] = []
  /** Called with each request; true when it has been answered. */
  intercept: (line: string) => number | undefined = () => undefined
  restart = (member: Member): void => {
    member.vitals = { ...member.vitals, boot: `${member.id}-${this.asked.length}` }
  }

  async run(...flags: string[]) {
    const server = await startServer((request, response) => {
      if (request.url === '/api/v1/services') {
        return problem(response, this.servicesStatus, 'No', 'No.')
      }
      const [, checked] = /members\/(\w+)\/restart-check/.exec(request.url) ?? []
      if (checked !== undefined) return this.#check(checked, response)
      const status = this.intercept(`${request.method} ${request.url}`)
      if (status !== undefined) return problem(response, status, 'No', 'It is not to be.')
      const chunks: Buffer[] = []
      request.on('data', (chunk) => chunks.push(chunk))
      request.on('end', () => {
        const body = Buffer.concat(chunks).toString()
        if (request.method === 'POST') this.#take(body)
        response.writeHead(200).end(body || JSON.stringify(this.#status()))
      })
      return true
    })
    return aether(['cluster', 'rolling-restart', ...flags, '--server', server.url])
  }

  #check(id: string, response) {
    if (id === this.unfit) return problem(response, 422, 'No', `${id} would not start again`)
    response.writeHead(200).end('{"isChecked":true}')
    return true
  }

  #take(body: string): void {
    const { node, boot } = JSON.parse(body)
    const member = this.members.find(({ id }) => id === node)
    this.asked.push(`${node} ${boot}`)
    if (member !== undefined && member.vitals.boot === boot) this.restart(member)
  }

  #status(): object {
    const partitions = {
      tableVersion: 1,
      total: 1_024,
      underReplicated: this.underReplicated,
      removed: this.removed,
    }
    const log = { cluster: 'builds', epoch: 1, slot: 1 }
    const chunks = this.lackingChunks > 0 ? [{ copies: 2, count: this.lackingChunks }] : []
    const copies = { isCounted: this.isCounted, partitions: [], chunks, chunksAgeMs: 2_400 }
    const { members, serviceOutages, links } = this
    const data = { partitions, copies, serviceOutages, links }
    return { ...log, ...data, self: 'n1', hasQuorum: true, members, waiting: [] }
  }
}

test('one node after the other is asked to restart, by the name of its process', async () => {
  const cluster = new Cluster()
  const { exitCode, stdout } = await cluster.run()
  expect(exitCode).toBe(0)
  expect(stdout.replace(/\d+(\.\d+)? s/g, 'T s')).toBe(`n1 is restarting
n1 is back after T s
n2 is restarting
n2 is back after T s
n3 is restarting
n3 is back after T s
3 nodes restarted; all are healthy, and every partition has all its replicas
${IDS.map((id) => `${id} runs ${PREVIOUS_RELEASE}`).join('\n')}
`)
  expect(cluster.asked).toEqual(['n1 n1-0', 'n2 n2-0', 'n3 n3-0'])
})

test('with --json there is one document, and the steps are on stderr', async () => {
  const { exitCode, stdout, stderr } = await new Cluster().run('--json')
  expect(exitCode).toBe(0)
  expect(JSON.parse(stdout)).toEqual({
    restarted: IDS.map((node) => ({
      node,
      seconds: expect.any(Number),
      version: PREVIOUS_RELEASE,
    })),
  })
  expect(stderr).toMatch(/^n1 is restarting\n/)
})

test('a wait that times out names the nodes that stall', async () => {
  const cluster = new Cluster()
  cluster.members[2].replicasBehind = 7
  cluster.members[2].vitals.stalls = { count: 9, totalMs: 9_000, longestMs: 1_500 }
  const { stderr } = await cluster.run('--timeout', '1')
  expect(stderr).toContain('n3 is still catching up on 7 partitions; n3 has stalled 9 times')
})

test('a service list that is unavailable fails the command', async () => {
  const cluster = new Cluster()
  cluster.servicesStatus = 500
  const { exitCode, stderr } = await cluster.run()
  expect(exitCode).toBe(1)
  expect(stderr).toContain('no service is upgraded, because the services could not be listed')
})

test('no node restarts when the last one would not come back', async () => {
  const cluster = new Cluster()
  cluster.unfit = 'n3'
  const { exitCode, stderr } = await cluster.run()
  expect([exitCode, cluster.asked]).toEqual([1, []])
  expect(stderr).toContain('n3 would not start again')
})

test.each(['0.8.0', undefined])(
  'no node restarts while one runs the version %s',
  async (version) => {
    const cluster = new Cluster()
    cluster.members[1].vitals.version = version
    const { exitCode, stderr } = await cluster.run()
    expect([exitCode, cluster.asked]).toEqual([1, []])
    expect(stderr).toMatch(/an older release runs on n2.*Stop all nodes/s)
  },
)

test('the version of each node is printed, and a forgotten host is named', async () => {
  const cluster = new Cluster()
  cluster.restart = (member) => {
    member.address = `${member.id}.test:8090`
    member.vitals.boot = 'next'
    member.vitals.version = member.id === 'n2' ? '0.9.0' : '0.10.0'
  }
  const { stdout, stderr } = await cluster.run()
  expect(stdout).toContain('n1 runs 0.10.0\nn2 runs 0.9.0\nn3 runs 0.10.0\n')
  expect(stderr).toContain('n2 at n2.test:8090 still runs 0.9.0: install 0.10.0 on that node')
})

const LACKING = { missingChunks: 4, hasAllChunks: false }
const FETCHING = { ...LACKING, storage: { isCatchingUp: true, lostChunks: 0 } }

const WEAKNESSES: readonly [string, (cluster: Cluster, member: Member) => void][] = [
  ['n2 is down', (_, member) => Object.assign(member, { state: 'down' })],
  ['n1 cannot reach n2', (_, member) => Object.assign(member, { isConnected: false })],
  ['n2 is not ready', (_, { vitals }) => Object.assign(vitals, { isReady: false })],
  [
    'n2 has not caught up with the control state',
    (_, member) => Object.assign(member, { behindSlots: 101 }),
  ],
  [
    'n2 is still catching up on 7 parti',
    (_, member) => Object.assign(member, { replicasBehind: 7 }),
  ],
  ['n2 is missing 4 chunks', (_, { vitals }) => Object.assign(vitals, FETCHING)],
  ['n2 is checking its chunks', (_, { vitals }) => Object.assign(vitals, { hasAllChunks: false })],
  ['9 of 1024 partitions', (cluster) => Object.assign(cluster, { underReplicated: 9 })],
  [
    '2 chunks are under-replicated, counted 2 s ago',
    (cluster) => Object.assign(cluster, { lackingChunks: 2 }),
  ],
]

test('no node is asked while anything is missing', async () => {
  const trials = WEAKNESSES.map(async ([reason, weaken]) => {
    const cluster = new Cluster()
    weaken(cluster, cluster.members[1] as Member)
    const { exitCode, stdout, stderr } = await cluster.run('--timeout', '1')
    expect(exitCode).toBe(1)
    expect(stdout).toContain(reason)
    expect(stderr).toContain(reason)
    expect(stderr).toContain('already restarted: none')
    expect(cluster.asked).toEqual([])
  })
  await Promise.all(trials)
})

test('chunks that were missing before only cause a warning', async () => {
  const cluster = new Cluster()
  Object.assign(cluster.members[1].vitals, LACKING)
  cluster.lackingChunks = 4
  const { exitCode, stdout } = await cluster.run('--timeout', '1')
  expect([exitCode, cluster.asked.length]).toEqual([0, 3])
  expect(stdout.match(/^warning: .*/gm)).toEqual([
    'warning: n2 is missing 4 chunks; continuing, because this problem existed before the restart',
  ])
  expect(stdout).not.toContain('all are healthy')
})

test('chunks that lack copies after the last restart are waited for', async () => {
  const cluster = Object.assign(new Cluster(), { isCounted: false })
  const { restart } = cluster
  cluster.restart = (member) => {
    restart(member)
    if (member.id === 'n3') Object.assign(cluster, { isCounted: true, lackingChunks: 2 })
  }
  const { exitCode, stdout } = await cluster.run('--timeout', '1')
  expect([exitCode, cluster.asked.length]).toEqual([1, 3])
  expect(stdout).toContain('2 chunks are under-replicated')
})

const OUTAGE = { service: 'caching', node: 'n1', reason: 'it keeps failing' }

test('a service that did not serve before only causes a warning', async () => {
  const cluster = Object.assign(new Cluster(), { serviceOutages: [OUTAGE] })
  const { exitCode, stdout } = await cluster.run('--timeout', '1')
  expect([exitCode, cluster.asked.length]).toEqual([0, 3])
  expect(stdout).toContain('warning: caching is unavailable on n1: it keeps failing; continuing')
})

test('a service that does not serve after a restart ends it', async () => {
  const cluster = new Cluster()
  const { restart } = cluster
  cluster.restart = (member) => {
    restart(member)
    cluster.serviceOutages = [OUTAGE]
  }
  const { exitCode, stderr } = await cluster.run('--timeout', '1')
  expect([exitCode, cluster.asked.length]).toEqual([1, 1])
  expect(stderr).toContain('caching is unavailable on n1: it keeps failing')
})

test('a link that fails after a restart ends it, and one that failed before does not', async () => {
  const link = { service: 'caching', from: 'n2', to: 'n1', address: 'n1:18080', isEncrypted: true }
  const cluster = new Cluster()
  const { restart } = cluster
  cluster.restart = (member) => {
    restart(member)
    cluster.links = [{ ...link, state: 'failing' }]
  }
  const ended = await cluster.run('--timeout', '1')
  expect([ended.exitCode, cluster.asked.length]).toEqual([1, 1])
  expect(ended.stderr).toContain('caching on n2 cannot reach n1 at n1:18080')
  const { exitCode, stdout } = await cluster.run('--timeout', '1')
  expect(exitCode).toBe(0)
  expect(stdout).toContain('warning: caching on n2 cannot reach n1 at n1:18080; continuing')
})

test('no node of three is restarted while one relays for the others', async () => {
  const link = { from: 'n2', to: 'n1', address: 'n1:8090', isEncrypted: true, through: 'n3' }
  const cluster = Object.assign(new Cluster(), { links: [{ ...link, state: 'failing' }] })
  const { exitCode, stderr } = await cluster.run('--timeout', '1')
  expect([exitCode, cluster.asked.length]).toEqual([1, 0])
  expect(stderr).toContain('n2 cannot reach n1 at n1:8090, so its traffic goes through n3')
})

test('the replicas of a removed member only cause a warning', async () => {
  const cluster = Object.assign(new Cluster(), { underReplicated: 600, removed: ['n4'] })
  const { exitCode, stdout } = await cluster.run('--timeout', '1')
  expect([exitCode, cluster.asked.length]).toEqual([0, 3])
  expect(stdout).toContain('warning: 600 of 1024 partitions are under-replicated')
})

test('a node that lacks more chunks after its restart ends it, unless nobody has them', async () => {
  for (const [lostChunks, asked] of [
    [0, 1],
    [4, 3],
  ]) {
    const cluster = new Cluster()
    const { restart } = cluster
    cluster.restart = (member) => {
      restart(member)
      Object.assign(member.vitals, LACKING, { storage: { isCatchingUp: false, lostChunks } })
    }
    await cluster.run('--timeout', '1')
    expect(cluster.asked).toHaveLength(asked)
  }
})

test('a node that does not come back ends it, and says who was restarted', async () => {
  const cluster = new Cluster()
  const { restart } = cluster
  cluster.restart = (member) => {
    if (member.id === 'n2') Object.assign(member, { state: 'down' })
    else restart(member)
  }
  const { exitCode, stderr } = await cluster.run('--timeout', '1')
  expect(exitCode).toBe(1)
  expect(stderr).toMatch(
    /^aether: n2 did not come back: n2 has not restarted yet \(after 1 s\); already restarted: n1\n {2}See the log of n2 for the cause\./,
  )
  expect(cluster.asked).toEqual(['n1 n1-0', 'n2 n2-0'])
})

test('a server that is away for a moment is asked again', async () => {
  const cluster = new Cluster()
  let refusals = 0
  cluster.intercept = (line) => (line.startsWith('POST') && refusals++ % 2 === 0 ? 503 : undefined)
  expect((await cluster.run()).exitCode).toBe(0)
  expect(cluster.asked).toEqual(['n1 n1-0', 'n2 n2-0', 'n3 n3-0'])
})

test('before it is asked again, all have to be well again', async () => {
  const cluster = new Cluster()
  const seen: string[] = []
  cluster.intercept = (line) => {
    const [method] = line.split(' ')
    if (seen.filter((each) => each === 'GET 9').length === 2) cluster.underReplicated = 0
    seen.push(`${method} ${cluster.underReplicated}`)
    if (method !== 'POST' || seen.includes('GET 9')) return undefined
    cluster.underReplicated = 9
    return 503
  }
  const { exitCode, stdout } = await cluster.run()
  expect(exitCode).toBe(0)
  expect(seen.slice(2, 7)).toEqual(['POST 0', 'GET 9', 'GET 9', 'GET 0', 'POST 0'])
  expect(stdout).toContain('9 of 1024 partitions are under-replicated; waiting\nn1 is restarting\n')
})

test('a node that has restarted though the answer was lost is not asked again', async () => {
  const cluster = new Cluster()
  const [first] = cluster.members as [Member]
  cluster.intercept = (line) => {
    if (!line.startsWith('POST') || first.vitals.boot !== 'n1-0') return undefined
    cluster.restart(first)
    first.vitals.boot = 'n1-1'
    return 504
  }
  const { exitCode, stdout } = await cluster.run()
  expect(exitCode).toBe(0)
  expect(stdout).toContain('n1 is restarting\nn1 is back')
  expect(cluster.asked).toEqual(['n2 n2-0', 'n3 n3-0'])
})

test('while another node restarts it waits, says so once, and not for ever', async () => {
  const cluster = new Cluster()
  let refusals = 0
  cluster.intercept = (line) => (line.startsWith('POST') && refusals++ < 3 ? 409 : undefined)
  const { exitCode, stdout } = await cluster.run()
  expect(exitCode).toBe(0)
  expect(stdout).toMatch(/^It is not to be\. \(409 for .*\); waiting\nn1 is restarting\n/)

  cluster.intercept = (line) => (line.startsWith('POST') ? 409 : undefined)
  const { exitCode: late, stderr } = await cluster.run('--timeout', '1')
  expect(late).toBe(1)
  expect(stderr).toMatch(/^aether: It is not to be\. \(409 for .*\); already restarted: none\n/)
})

test('who may not ask is told so at once', async () => {
  const cluster = new Cluster()
  cluster.intercept = (line) => (line.startsWith('POST') ? 403 : undefined)
  const { exitCode, stderr } = await cluster.run()
  expect(exitCode).toBe(1)
  expect(stderr).toContain('It is not to be. (403')
})
