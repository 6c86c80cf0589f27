import { expect, onTestFinished, test, vi } from 'vitest'
import { freePort } from '../../../support/fixture/port.ts'
import { aether, problem, startServer } from '../../fixture.ts'

const NOW_MS = Date.UTC(2026, 0, 2, 3, 4, 5)

const vitals = (more: object) => ({
  boot: 'b1',
  startedMs: NOW_MS - 1_000,
  isReady: true,
  diskTotalBytes: 100 * 2 ** 30,
  diskFreeBytes: 40 * 2 ** 30,
  missingChunks: 0,
  hasAllChunks: true,
  ...more,
})

const STATUS = {
  cluster: 'builds',
  self: 'n1',
  epoch: 4,
  slot: 1_234,
  hasQuorum: true,
  members: [
    {
      id: 'n1',
      address: '10.0.0.1:8090',
      role: 'voter',
      state: 'up',
      isConnected: true,
      behindSlots: 0,
      replicas: 1_024,
      replicasBehind: 0,
      vitals: vitals({ startedMs: NOW_MS - 3 * 3_600_000 }),
    },
    {
      id: 'n2',
      address: '10.0.0.2:8090',
      role: 'voter',
      state: 'up',
      isConnected: true,
      behindSlots: 12,
      replicas: 1_024,
      replicasBehind: 7,
      vitals: vitals({ isReady: false, diskFreeBytes: 8.12 * 2 ** 30, version: '0.4.0' }),
    },
    {
      id: 'node-3',
      address: '',
      role: 'learner',
      state: 'down',
      isConnected: false,
      behindSlots: undefined,
      replicas: 0,
      replicasBehind: 0,
      vitals: undefined,
    },
  ],
  waiting: [] as { id: string; address: string }[],
  partitions: {
    tableVersion: 7,
    total: 1_024,
    underReplicated: 0,
    led: [
      { node: 'n1', partitions: 500 },
      { node: 'n2', partitions: 524 },
    ],
  },
}

test.each([
  [
    { withoutMajority: 9 },
    '9 of 1024 WITHOUT A MAJORITY, table version 7; requests for these partitions get',
  ],
  [
    { withoutMajority: 9, stranded: 9 },
    'after a node was removed; the data still exists on a member)',
  ],
])('status --check fails for the partitions %j, and calls none lost', async (counts, words) => {
  const { run } = await answering(200, {
    ...STATUS,
    partitions: { ...STATUS.partitions, ...counts },
  })
  const { exitCode, stdout } = await run(['status', '--check'])
  expect(exitCode).toBe(1)
  expect(stdout).toContain(words)
  expect(stdout).not.toContain('LOST')
})

test('status shows the members in a table', async () => {
  vi.useFakeTimers({ toFake: ['Date'], now: NOW_MS })
  onTestFinished(() => void vi.useRealTimers())
  const { server, run } = await answering(200, STATUS)
  const ran = await run(['status'])
  expect(ran).toEqual({
    exitCode: 0,
    stderr: '',
    stdout: `cluster builds as seen by n1: membership version 4, control log position 1234
quorum: 2 of 2 voters
partitions: 1024, none under-replicated, table version 7
strength: NOT FULL, node-3 is down

node    role     state      address        connected  slots behind  leads  holds  lacks  disk free         up for  version
n1      voter    up         10.0.0.1:8090  yes        0             500    1024   0      40 GB of 100 GB   3 h     ?
n2      voter    not ready  10.0.0.2:8090  yes        12            524    1024   7      8.1 GB of 100 GB  1 s     0.4.0
node-3  learner  down       -              no         ?             0      0      0      ?                 -       ?

Start node-3 again. In Kubernetes, scale the StatefulSet back up.
A node must be running to hand over its data. To shrink the cluster, start node-3 first, then drain it: aether cluster drain node-3
Remove the node only if its disk is lost: aether cluster remove node-3
`,
  })
  expect(server.requests.map(({ line }) => line)).toEqual(['GET /api/v1/cluster'])
})

test('status does not offer to add a node that has the id of a member', async () => {
  const { run } = await answering(200, { ...STATUS, waiting: [{ id: 'node-3', address: 'a:1' }] })
  const { stdout } = await run(['status'])
  expect(stdout).toContain(
    'node-3 at a:1 is trying to join, but the cluster already has a member node-3 with a different data directory',
  )
  expect(stdout).not.toMatch(/cluster add|Start node-3/)
})

test('status says whether any node may be taken away', async () => {
  const members = STATUS.members.slice(0, 1)
  const { run } = await answering(200, { ...STATUS, members })
  expect((await run(['status'])).stdout).toContain('\nstrength: full, ')
})

test.each([
  [2, 'strength: NOT FULL, new is not a voter yet', 1],
  [5, 'strength: full', 0],
])('with %i voters and a learner that has all its data, status says "%s"', async (...row) => {
  const [count, strength, exitCode] = row
  const [healthy] = STATUS.members
  const voters = Array.from({ length: count }, (_, index) => ({ ...healthy, id: `n${index + 1}` }))
  const members = [...voters, { ...healthy, id: 'new', role: 'learner' }]
  const { run } = await answering(200, { ...STATUS, members })
  const stdout = expect.stringContaining(strength)
  expect(await run(['status', '--check'])).toMatchObject({ exitCode, stdout })
})

test('status says what to do about nodes that wait and voters that are missing', async () => {
  const [n1, n2] = STATUS.members
  const { run } = await answering(200, {
    ...STATUS,
    hasQuorum: false,
    members: [n1, { ...n2, isConnected: false }],
    waiting: [{ id: 'n4', address: '10.0.0.4:8090' }],
  })
  const { exitCode, stdout } = await run(['status'])
  expect(exitCode).toBe(0)
  expect(stdout).toContain(
    'NO QUORUM: 1 of 2 voters reachable, so the cluster cannot agree on changes. Start n2. As a last resort, if',
  )
  expect(stdout).toContain('n4 at 10.0.0.4:8090 is waiting to join, which needs a quorum.\n')
  const whole = await answering(200, { ...STATUS, waiting: [{ id: 'n4', address: 'd:8090' }] })
  expect((await whole.run(['status'])).stdout).toContain(
    'n4 at d:8090 is waiting to be added: aether cluster add n4\n',
  )
})

test('status gives the cause for a member that runs and is not reached, and no advice to start it', async () => {
  const [n1, n2] = STATUS.members
  const members = [
    n1,
    { ...n2, isConnected: false, cause: 'its certificate has expired: renew it' },
  ]
  const { run } = await answering(200, { ...STATUS, hasQuorum: false, members })
  const { stdout } = await run(['status'])
  expect(stdout).toContain('\nn2 is running, but: its certificate has expired: renew it\n')
  expect(stdout).not.toMatch(/Start n2|cluster recover/)
})

test('status names a disk that is slow, one that has stalled, and a clone', async () => {
  const [n1] = STATUS.members
  const statusWith = async (more: object) => {
    const { run } = await answering(200, { ...STATUS, members: [{ ...n1, ...more }] })
    return (await run(['status'])).stdout
  }
  expect(await statusWith({ vitals: vitals({ diskWaitMs: 2_500 }) })).toContain(
    'disk: SLOW on n1, an fsync has taken 2.5 s',
  )
  expect(await statusWith({ isDiskStalled: true })).toContain('the disk of n1 has stalled')
  expect(await statusWith({ duplicateAt: '10.0.0.9' })).toContain('stop the clone at 10.0.0.9')
})

test('status counts the chunks that lack copies, and advises on a disk that was rolled back', async () => {
  const chunks = [
    { copies: 0, count: 1 },
    { copies: 2, count: 45 },
  ]
  const counts = { isCounted: true, partitions: [], damagedRecords: 0, unreferencedBytes: 0 }
  const degraded = await answering(200, {
    ...STATUS,
    copies: { ...counts, chunks, chunksAgeMs: 3_000 },
  })
  expect((await degraded.run(['status'])).stdout).toContain(
    '\nchunks: 45 chunks with two copies, 1 with NONE, counted 3 s ago\n',
  )

  const [n1, n2] = STATUS.members
  const members = [n1, { ...n2, conflict: 'rolled-back' }]
  const { run } = await answering(200, { ...STATUS, hasQuorum: false, members })
  const { stdout } = await run(['status'])
  expect(stdout).toContain('\nhistory: CONFLICT, the disk of n2 was rolled back')
  expect(stdout).toContain('"Restore all machines from snapshots"')
})

test('status says which partitions need accept-loss', async () => {
  const partitions = { ...STATUS.partitions, lost: 3, stranded: 5 }
  const { run } = await answering(200, { ...STATUS, partitions })
  expect((await run(['status'])).stdout).toMatch(
    / 3 of 1024 LOST, and 5 WITHOUT A MAJORITY .*aether cluster accept-loss\n/,
  )
})

test('status names a node that stalls, but not for one short stall', async () => {
  const statusWith = async (stalls: object) => {
    const members = [{ ...STATUS.members[0], vitals: vitals({ stalls }) }]
    const { run } = await answering(200, { ...STATUS, members })
    return (await run(['status'])).stdout
  }
  expect(await statusWith({ count: 4, totalMs: 6_000, longestMs: 3_140 })).toContain(
    'cpu: n1 has stalled 4 times in the last minute, for up to 3.1 s; give the node more CPU',
  )
  expect(await statusWith({ count: 1, totalMs: 700, longestMs: 700 })).not.toContain('cpu:')
})

test('status of a node that does not have the member list yet says so', async () => {
  const { run } = await answering(200, { ...STATUS, epoch: 0, members: [], hasQuorum: false })
  expect((await run(['status'])).stdout).toContain('\nn1 does not have the member list yet\n')
})

test('status tells whose absence leaves partitions with fewer replicas', async () => {
  const partitions = { ...STATUS.partitions, underReplicated: 341 }
  const { run } = await answering(200, { ...STATUS, partitions })
  expect((await run(['status'])).stdout).toContain(
    'partitions: 341 of 1024 UNDER-REPLICATED while node-3 is down, table version 7\n',
  )
  const members = STATUS.members.slice(0, 2)
  const growing = await answering(200, { ...STATUS, members, partitions })
  expect((await growing.run(['status'])).stdout).toContain(
    'partitions: 341 of 1024 UNDER-REPLICATED until n2 has caught up, table version 7\n',
  )
  const replaced = await answering(200, {
    ...STATUS,
    partitions: { ...partitions, removed: ['n3'] },
  })
  expect((await replaced.run(['status'])).stdout).toContain(
    'partitions: 341 of 1024 UNDER-REPLICATED since n3 was removed: add a node with the id n3, table version 7\n',
  )
  const cutOff = await answering(200, { ...STATUS, hasQuorum: false })
  expect((await cutOff.run(['status'])).stdout).toContain(
    'partitions: 1024, replica status currently unknown, table version 7\n',
  )
  const young = await answering(200, { ...STATUS, partitions: undefined })
  expect((await young.run(['status'])).stdout).toContain(
    'partitions: not assigned to members yet\n',
  )
})

const MOVES = {
  partitions: 612,
  copying: 128,
  bytesLeft: 3.1 * 2 ** 30,
  bytesPerSecond: 85 * 2 ** 20,
  secondsLeft: 600,
  nodes: [
    { node: 'n1', incoming: 2, outgoing: 204 },
    { node: 'n4', incoming: 612, outgoing: 0 },
  ],
}

test('status says what moves, how fast, for how long, and what a drain waits for', async () => {
  const [n1, n2, n3] = STATUS.members
  const members = [{ ...n1, isDraining: true, remaining: ['2 instances of shop'] }, n2, n3]
  const statusWith = async (moves: object) => {
    const partitions = { ...STATUS.partitions, moves }
    const { run } = await answering(200, { ...STATUS, members, partitions })
    return (await run(['status'])).stdout
  }
  expect(await statusWith(MOVES)).toContain(`
moves: 612 partitions, 3.1 GB to copy at 85 MB/s, about 10 min left
  n1 receives 2 and hands over 204, n4 receives 612
draining n1: it still has 1024 partitions, 2 instances of shop
`)
  expect(await statusWith({ ...MOVES, bytesPerSecond: 0, secondsLeft: undefined })).toContain(
    'at 0 B/s, waiting for node-3 to be started or removed\n',
  )
})

test('status says that moves wait until a loss is accepted', async () => {
  const moves = { ...MOVES, bytesPerSecond: 0, secondsLeft: undefined }
  const partitions = { ...STATUS.partitions, lost: 400, moves }
  const { run } = await answering(200, { ...STATUS, partitions })
  expect((await run(['status'])).stdout).toContain(
    '3.1 GB to copy, waiting until you accept the loss: aether cluster accept-loss\n',
  )
})

test('drain fails when the member is not draining, and --cancel ends a drain', async () => {
  const { server, run } = await answering(200, STATUS)
  const drained = await run(['drain', 'n2'])
  expect([drained.exitCode, drained.stdout]).toEqual([1, ''])
  expect(drained.stderr).toMatch(/warning: node-3 is down.*the drain of n2 was cancelled/s)
  expect((await run(['drain', 'n2', '--cancel'])).stdout).toMatch(/^n2 remains a member/)
  expect(server.requests.map(({ line }) => line)).toEqual([
    'GET /api/v1/cluster',
    'PUT /api/v1/cluster/members/n2/drain',
    'DELETE /api/v1/cluster/members/n2/drain',
  ])
})

test('drain exits when a load balancer switches from the drained node to another', async () => {
  const members = STATUS.members.filter(({ id }) => id !== 'n2')
  const server = await startServer((request, response) => {
    const self = request.method === 'PUT' ? 'n2' : 'n1'
    response.end(JSON.stringify({ ...STATUS, self, members }))
    return true
  })
  const drained = await aether(['cluster', 'drain', 'n2', '--server', server.url])
  expect(drained).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('n2 was drained') })
})

test('replicas takes 3 or 5, and says when there are too few members', async () => {
  const { server, run } = await answering(200, STATUS)
  for (const count of ['1', '4', 'five']) expect((await run(['replicas', count])).exitCode).toBe(2)
  const { stdout } = await run(['replicas', '5'])
  expect(stdout).toMatch(/^All data gets 5 copies once there are 5 members/)
  expect(server.requests.map(({ body }) => `${body}`)).toEqual(['{"count":5}'])
})

test('add and remove ask for the change with the token, and show what came of it', async () => {
  const { server, run } = await answering(200, STATUS)
  const added = await run(['add', 'node-3', '--token', 'secret'])
  expect(added.stdout).toMatch(/^node-3 is now a member\. .*\n\ncluster builds as seen by n1/)
  const removed = await run(['remove', 'n7', '--token', 'secret'])
  expect(removed.stdout).toMatch(/^n7 was removed.*\n\ncluster builds as seen by n1/)
  expect(server.requests.map(({ line, headers }) => [line, headers.authorization])).toEqual([
    ['POST /api/v1/cluster/members', 'Bearer secret'],
    ['GET /api/v1/cluster', 'Bearer secret'],
    ['GET /api/v1/data-directories', 'Bearer secret'],
    ['DELETE /api/v1/cluster/members/n7', 'Bearer secret'],
  ])
  expect(server.requests[0]?.body.toString()).toBe('{"id":"node-3"}')
})

test.each([['status'], ['add', 'node-3'], ['remove', 'node-3']])(
  '%s prints one JSON document with --json',
  async (...args) => {
    const { run } = await answering(200, STATUS)
    expect(JSON.parse((await run([...args, '--json'])).stdout)).toEqual(
      JSON.parse(JSON.stringify(STATUS)),
    )
  },
)

test('a refusal comes with the command that the server names', async () => {
  const server = await startServer((_request, response) => {
    response.writeHead(409, { 'content-type': 'application/problem+json' })
    response.end(JSON.stringify({ detail: 'n2 is a member already.', next: 'Remove it first.' }))
    return true
  })
  const ran = await aether(['cluster', 'add', 'n2', '--server', server.url])
  expect(ran).toMatchObject({ exitCode: 1, stdout: '' })
  expect(ran.stderr).toMatch(
    /^aether: n2 is a member already\. \(409.*\)\n {2}Remove it first\.\n$/,
  )
})

test('a change of which the outcome is unknown is not tried again by itself', async () => {
  const server = await startServer((_request, response) =>
    problem(response, 504, 'Outcome unknown', 'It is not known whether this was done.'),
  )
  for (const command of ['add', 'remove']) {
    expect((await aether(['cluster', command, 'n2', '--server', server.url])).exitCode).toBe(1)
  }
  expect(server.requests.filter(({ line }) => !line.startsWith('GET'))).toHaveLength(2)
})

test.each(['', 'N4', 'n4/..', 'a b', '-n4'])('the name %j is bad usage', async (id) => {
  for (const command of ['add', 'remove']) {
    const ran = await aether(['cluster', command, '--', id])
    expect(ran).toMatchObject({ exitCode: 2, stdout: '' })
  }
})

test.each(['<html></html>', '{}', 'null', '{"members":[]}'])(
  'an answer that is not of Aether is a refusal: %s',
  async (body) => {
    const server = await startServer((_request, response) => Boolean(response.end(body)))
    const ran = await aether(['cluster', 'status', '--server', server.url])
    expect(ran).toMatchObject({ exitCode: 1, stdout: '' })
    expect(ran.stderr).toContain('--server <url>')
  },
)

test('words of the server cannot steer the terminal', async () => {
  const { run } = await answering(200, { ...STATUS, cluster: '\u001b[2Jx\n\u0007' })
  expect((await run(['status'])).stdout).toContain('cluster  [2Jx   as seen by n1')
})

test('without a server it cannot connect, and without a command it shows the commands', async () => {
  const port = await freePort()
  const ran = await aether(['cluster', 'status', '--server', `http://127.0.0.1:${port}`])
  expect(ran.exitCode).toBe(3)
  const help = await aether(['cluster'])
  expect(help.exitCode).toBe(2)
  for (const command of ['start', 'status', 'rolling-restart', 'add', 'remove']) {
    expect(help.stderr).toMatch(new RegExp(`^ +${command}\\b`, 'm'))
  }
})

/** A server that gives every request the same answer, and the command line that asks it. */
async function answering(status: number, body: object) {
  const server = await startServer((request, response) => {
    request.on('end', () => response.writeHead(status).end(JSON.stringify(body)))
    return true
  })
  const run = (args: readonly string[]) =>
    aether(['cluster', ...args, '--server', server.url], { env: {} })
  return { server, run }
}
